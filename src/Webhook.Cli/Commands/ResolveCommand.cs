using System.CommandLine;
using System.Text.Json;
using Webhook.Messages;

namespace Webhook.Cli;

/// <summary>The <c>subscription resolve</c> command.</summary>
internal static class ResolveCommand
{
    public static Command Create()
    {
        var id = ApiPath.SubscriptionArgument();
        id.Arity = ArgumentArity.ZeroOrOne;
        var events = new Option<string[]>("--event") { Description = "Event id; can be repeated" }.Checked(Ids.CheckEventId);
        var all = new Option<bool>("--all") { Description = "All rejections of the subscription" };
        var everywhere = new Option<bool>("--all-subscriptions") { Description = "All rejections of every subscription" };
        var until = TimeOption.Create("--until", "Only rejections up to this time");
        var command = new Command("resolve", "Mark rejected events as resolved; this ends their warning, but delivers nothing")
        {
            id, events, all, everywhere, until, Confirmation.Yes,
        };
        command.Validators.Add(result =>
        {
            var selections = new Option[] { events, all, everywhere }.Count(IsGiven);
            if (selections != 1 || IsGiven(everywhere) == (result.GetResult(id)?.Tokens.Count > 0))
            {
                result.AddError("Give a subscription id with either --event or --all, or give only --all-subscriptions.");
            }

            bool IsGiven(Option option) => result.GetResult(option) is { Implicit: false };
        });
        command.SetAction(parsed => ApiConnection.RunAsync(
            parsed,
            api =>
            {
                var subscription = parsed.GetValue(id);
                var eventIds = parsed.GetValue(events) is { Length: > 0 } given ? given : null;
                if (eventIds is null)
                {
                    Confirmation.Ask(
                        parsed,
                        $"This resolves the rejections of {subscription ?? "every subscription"}, even if their events were "
                            + "never resent.");
                }

                var isAll = parsed.GetValue(all) || parsed.GetValue(everywhere) ? true : (bool?)null;
                return subscription is null
                    ? ResolveAllAsync(api, isAll, parsed.GetValue(until))
                    : api.PostAsync(
                        $"{ApiPath.ForSubscription(subscription)}/rejections/resolve",
                        new { events = eventIds, all = isAll, until = parsed.GetValue(until) });
            },
            ConsoleOutput.Fields,
            response => !response.TryGetProperty("not_found", out var missing) || missing.GetArrayLength() == 0));
        return command;
    }

    private static async Task<JsonElement> ResolveAllAsync(ApiConnection api, bool? all, string? until)
    {
        var (subscriptions, resolved, remaining) = (0, 0L, 0L);
        string? after = null;
        do
        {
            var page = await api.PostAsync("/v1/rejections/resolve", new { all, until, after });
            subscriptions += page.GetProperty("subscriptions").GetInt32();
            resolved += page.GetProperty("resolved").GetInt64();
            remaining += page.GetProperty("remaining").GetInt64();
            after = page.GetProperty("next").GetString();
        }
        while (after is not null);

        return JsonSerializer.SerializeToElement(new { subscriptions, resolved, remaining });
    }
}
