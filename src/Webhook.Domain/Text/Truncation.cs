namespace Webhook.Domain;

/// <summary>Truncates text without splitting a surrogate pair, which would be invalid in JSON.</summary>
public static class Truncation
{
    /// <summary>Returns at most the first <paramref name="length"/> UTF-16 code units.</summary>
    public static string Truncate(string text, int length)
    {
        ArgumentNullException.ThrowIfNull(text);
        return text.Length <= length ? text : text[..(char.IsHighSurrogate(text[length - 1]) ? length - 1 : length)];
    }

    /// <summary>Truncates like <see cref="Truncate"/>, and appends an ellipsis if text was removed.</summary>
    public static string Shorten(string text, int length) =>
        Truncate(text, length) is var start && start.Length < text.Length ? $"{start}…" : start;
}
