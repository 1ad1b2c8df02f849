namespace Webhook.Domain;

/// <summary>Cuts text without leaving half a character, which no JSON holds.</summary>
public static class WholeCharacters
{
    /// <summary>The begin of <paramref name="text"/>, at most <paramref name="length"/> UTF-16 units long.</summary>
    public static string Begin(string text, int length)
    {
        ArgumentNullException.ThrowIfNull(text);
        return text.Length <= length ? text : text[..(char.IsHighSurrogate(text[length - 1]) ? length - 1 : length)];
    }

    /// <summary>The same with an ellipsis where something is left out.</summary>
    public static string Shorten(string text, int length) =>
        Begin(text, length) is var begin && begin.Length < text.Length ? $"{begin}…" : begin;
}
