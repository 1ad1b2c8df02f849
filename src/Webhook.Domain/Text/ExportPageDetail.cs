using System.Globalization;

namespace Webhook.Domain;

/// <summary>The audit log's detail for one page of an export. A recovery reads it back, so the text must not change.</summary>
/// <remarks>The cursor <paramref name="After"/> is empty for the first page.</remarks>
internal sealed record ExportPageDetail(int Subscriptions, string After)
{
    private const string CountLabel = "subscriptions: ";
    private const string CursorLabel = ", after ";

    /// <summary>A page that failed has no detail, and counts as an empty first page.</summary>
    public static ExportPageDetail Parse(string? text)
    {
        var parts = (text ?? "").Split([CountLabel, CursorLabel], StringSplitOptions.RemoveEmptyEntries);
        return int.TryParse(parts.FirstOrDefault(), CultureInfo.InvariantCulture, out var count)
            ? new ExportPageDetail(count, parts.ElementAtOrDefault(1) ?? "")
            : new ExportPageDetail(0, "");
    }

    public string Format() => $"{CountLabel}{Subscriptions}{(After.Length > 0 ? CursorLabel + After : "")}";
}
