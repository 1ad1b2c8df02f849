using System.CommandLine;
using System.Text.Json;
using Webhook.Domain;

namespace Webhook.Cli;

/// <summary><c>subscription remove</c></summary>
internal static class RemoveCommand
{
    public static Command Create()
    {
        var id = ApiPath.SubscriptionArgument();
        var command = new Command(
            "remove",
            "Delete a cancelled subscription's settings, secrets, contact, attempts and events, including delivered ones. The id "
                + "stays taken, and outboxes keep their own copies of the events")
        {
            id,
            Confirmation.Yes,
        };
        command.SetAction(parsed => ApiConnection.RunAsync(
            parsed,
            api => RemoveAsync(parsed, api, parsed.GetRequiredValue(id)),
            _ => Console.WriteLine($"{TerminalText.Escape(parsed.GetRequiredValue(id))} was removed. Its id stays taken.")));
        return command;
    }

    private static async Task<JsonElement> RemoveAsync(ParseResult parsed, ApiConnection api, string id)
    {
        var path = ApiPath.ForSubscription(id);
        if (Confirmation.IsNeeded(parsed))
        {
            var current = await api.GetAsync(path);
            if (current.GetProperty("phase").GetString() != nameof(Phase.Cancelled))
            {
                throw new ApiException(RemovalRules.NotCancelled);
            }

            Confirmation.Ask(
                parsed,
                $"This permanently deletes the settings, secrets, contact, attempts, delivered events and delivery statements "
                    + $"of {id}, and its {current.GetProperty("undelivered")} queued and {current.GetProperty("parked")} "
                    + "parked events.");
        }

        return await api.PostAsync($"{path}/remove");
    }
}
