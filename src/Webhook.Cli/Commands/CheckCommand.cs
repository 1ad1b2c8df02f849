using System.CommandLine;
using System.Text.Json;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cli;

/// <summary>The <c>subscription check</c> command.</summary>
internal static class CheckCommand
{
    public static Command Create()
    {
        var id = ApiPath.SubscriptionArgument();
        var command = new Command(
            "check", "Send several valid and forged test events to check the endpoint; exits with 1 unless all checks pass")
        {
            id,
            Confirmation.Yes,
        };
        command.SetAction(parsed => ApiConnection.RunAsync(
            parsed,
            api =>
            {
                var notice = $"This sends several test events to the endpoint of {parsed.GetRequiredValue(id)}. "
                    + CheckRule.BanWarning;
                if (Confirmation.IsNeeded(parsed))
                {
                    Confirmation.Ask(parsed, $"{notice} A receiver that ignores the webhook-test header will process them.");
                }
                else if (!ApiConnection.PrintsJson(parsed))
                {
                    Console.Error.WriteLine(notice);
                }

                return api.PostAsync($"{ApiPath.ForSubscription(parsed.GetRequiredValue(id))}/check");
            },
            Print,
            response => response.GetProperty("passed").GetBoolean()));
        return command;
    }

    private static void Print(JsonElement response)
    {
        var checks = response.GetProperty("checks").EnumerateArray().ToList();
        var width = checks.Max(check => VerdictOf(check).Length);
        // One cause, such as a firewall, can decide many checks. They are listed together, above their common advice.
        foreach (var group in checks.GroupBy(check => AdviceOf(check) ?? NameOf(check)))
        {
            foreach (var check in group)
            {
                WriteLine($"{VerdictOf(check).PadRight(width)}  {NameOf(check),-21}  {check.GetProperty("description")}");
            }

            if (AdviceOf(group.First()) is { } advice)
            {
                var scope = group.Count() > 1 ? $"The {group.Count()} above: " : "";
                WriteLine($"{new string(' ', width)}  {scope}{advice}");
            }
        }

        if (response.TryGetProperty("unchecked_types", out var leftOut))
        {
            var types = leftOut.EnumerateArray()
                .Select(type => new UncheckedType($"{type.GetProperty("type")}", $"{type.GetProperty("reason")}"));
            foreach (var line in UncheckedType.Describe(types))
            {
                Console.WriteLine();
                WriteLine(line);
            }
        }

        if (response.GetProperty("warning").GetString() is { } warning)
        {
            Console.WriteLine();
            WriteLine($"Warning: {warning}");
        }
    }

    private static string? NameOf(JsonElement check) => check.GetProperty("name").GetString();

    private static string? AdviceOf(JsonElement check) => check.GetProperty("advice").GetString();

    private static string VerdictOf(JsonElement check) =>
        check.GetProperty("passed").GetBoolean() ? "PASS"
        : check.GetProperty("inconclusive").GetBoolean() ? "INCONCLUSIVE"
        : "FAIL";

    private static void WriteLine(string line) => Console.WriteLine(TerminalText.Escape(line));
}
