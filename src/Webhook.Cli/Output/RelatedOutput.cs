using System.Text.Json;
using Webhook.Domain.Commands;

namespace Webhook.Cli;

/// <summary>Lists the events that an erasure by email address leaves, and says how to erase them.</summary>
internal static class RelatedOutput
{
    /// <summary>The exit code of an erasure that has succeeded, but has left related events.</summary>
    public const int ExitCode = 3;

    /// <summary>Reads the related events of an erasure's page.</summary>
    public static List<RelatedEvent> Read(JsonElement page) =>
        // compat: 0.22
        page.TryGetProperty("related", out var related) ? related.Deserialize<List<RelatedEvent>>(LearnerFindCommand.Api)! : [];

    /// <summary>The lines to print after a command that works on the cluster.</summary>
    public static IEnumerable<string> Describe(IEnumerable<RelatedEvent> related) => Describe(
        related.Select(e => (e.Subscription, e.EventId, e.UserId)), "run 'outbox erase' and then 'learner erase'");

    /// <summary>Returns no line if there is no event. The lines are not escaped.</summary>
    /// <param name="related">The events. A mention has no user id.</param>
    /// <param name="action">Completes "To erase them, … with these options".</param>
    public static IEnumerable<string> Describe(
        IEnumerable<(string Subscription, string EventId, string? UserId)> related, string action)
    {
        var byIsMention = related.ToLookup(e => e.UserId is null);
        if (byIsMention.Contains(true))
        {
            yield return "An erasure leaves these events, which have the address in their data but may be another learner's:";
            foreach (var e in byIsMention[true])
            {
                yield return $"  {e.Subscription}  {e.EventId}";
            }

            yield return $"To erase them, {action} with the address and {LearnerOptions.WithMentionsName}.";
        }

        if (byIsMention.Contains(false))
        {
            yield return "An erasure leaves these events, which have the learner's user.id but no email address:";
            foreach (var e in byIsMention[false])
            {
                yield return $"  {e.Subscription}  {e.EventId}  (user.id {e.UserId})";
            }

            yield return $"If the id belongs only to this learner, {action} with these options:";
            foreach (var (subscription, userId) in byIsMention[false].Select(e => (e.Subscription, e.UserId!)).Distinct())
            {
                yield return $"  --id={Quote(userId)} --subscription={Quote(subscription)}";
            }
        }
    }

    /// <summary>Uses standard error if the output is redirected, because scripts parse the learner's own events.</summary>
    public static void Print(IEnumerable<string> lines)
    {
        var writer = TextLayout.IsRedirected ? Console.Error : Console.Out;
        foreach (var line in lines)
        {
            writer.WriteLine(TerminalText.Escape(line));
        }
    }

    /// <summary>Senders choose the text. No quoting is safe in both of Windows' shells, so there it gets a placeholder.</summary>
    private static string Quote(string text)
    {
        if (text.All(c => char.IsLetterOrDigit(c) || c is '-' or '_' or '.' or ':' or '@'))
        {
            return text;
        }

        return OperatingSystem.IsWindows() ? "…" : $"'{text.Replace("'", "'\\''", StringComparison.Ordinal)}'";
    }
}
