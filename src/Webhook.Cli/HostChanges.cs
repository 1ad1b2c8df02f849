using Webhook.Domain;

namespace Webhook.Cli;

/// <summary>The text of the question before a subscription's host changes, which is how a mistyped id shows itself.</summary>
internal static class HostChanges
{
    /// <summary>Returns a text such as "from https://a.example to https://b.example"; null if the host stays the same.</summary>
    public static string? Describe(string storedUrl, string? givenUrl) =>
        HostChangeRules.IsNewHost(storedUrl, givenUrl) ? $"from {OriginOf(storedUrl)} to {OriginOf(givenUrl!)}" : null;

    /// <summary>Leaves out the path and the query, which may contain a token.</summary>
    private static string OriginOf(string url) =>
        Uri.TryCreate(InvisibleCharacters.Trim(url), UriKind.Absolute, out var parsed)
            ? $"{parsed.Scheme}://{parsed.Authority}"
            : "an invalid URL";
}
