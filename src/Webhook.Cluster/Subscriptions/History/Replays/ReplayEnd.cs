using System.Globalization;
using System.Text.RegularExpressions;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>
/// The detail of the audit entry for a replay that has stopped early, or has finished in the background. Pages read it from
/// there, because the replay may run on another node.
/// </summary>
/// <param name="Queued">The final count.</param>
/// <param name="Note">Why the replay stopped, or what it left out, in full sentences.</param>
internal sealed partial record ReplayEnd(int Queued, string? Note)
{
    public const string Finished = "replay finished";
    public const string Stopped = "replay stopped";

    /// <summary>The detail of the request's own entry, while there is no final count.</summary>
    public const string Pending = "continues in the background";

    /// <summary>Leaves out what the audit log has appended, such as the name of the key that issued a portal link.</summary>
    public static ReplayEnd? Parse(string? detail)
    {
        var match = Pattern().Match(detail ?? "");
        if (!match.Success)
        {
            return null;
        }

        var note = match.Groups["note"];
        return new(int.Parse(match.Groups["queued"].Value, CultureInfo.InvariantCulture), note.Success ? note.Value : null);
    }

    public string Format() => Note is null ? $"events: {Queued}" : $"events: {Queued}; {Note}";

    [GeneratedRegex(@"^events: (?<queued>[0-9]{1,9})(; (?<note>.*?\.)(,|$))?")]
    private static partial Regex Pattern();
}
