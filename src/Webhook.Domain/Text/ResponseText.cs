namespace Webhook.Domain;

/// <summary>Quotes an endpoint's response at the end of a text, in a form that pages can set apart.</summary>
internal static class ResponseText
{
    private const string Label = " Response: ";

    public static string Append(string text, string? response) => response is null ? text : text + Label + response;

    public static (string Text, string? Response) Split(string text) =>
        text.Split(Label, 2) is [var before, var response] ? (before, response) : (text, null);
}
