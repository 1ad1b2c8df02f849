using System.Globalization;

namespace Webhook.Domain;

internal static class CountText
{
    /// <summary>Formats a count with its noun: <c>1 event</c>, <c>1,200 events</c>.</summary>
    public static string Count(long count, string noun, string? plural = null) =>
        string.Create(CultureInfo.InvariantCulture, $"{count:N0} {(count == 1 ? noun : plural ?? noun + "s")}");
}
