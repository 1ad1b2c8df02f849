using System.Text.Json.Nodes;
using Webhook.Domain;

namespace Webhook.Cli;

/// <summary>The text of the question before a subscription's URL changes, which is how a mistyped id shows itself.</summary>
internal static class UrlChanges
{
    /// <summary>Returns a text such as "its callback URL from A to B"; null if no stored URL changes.</summary>
    /// <param name="current">The subscription as the API returns it; null if it does not exist.</param>
    /// <param name="callbackUrl">The new callback URL, if any.</param>
    /// <param name="tokenUrl">The new OAuth token URL, if any.</param>
    public static string? Describe(JsonObject? current, string? callbackUrl, string? tokenUrl)
    {
        string?[] changes =
        [
            Describe("callback URL", (string?)current?["callback_url"], callbackUrl),
            Describe("token URL", (string?)current?["oauth"]?["token_url"], tokenUrl),
        ];
        var text = string.Join(" and ", changes.OfType<string>());
        return text.Length == 0 ? null : text;
    }

    /// <summary>Shows whole URLs, because only the path tells apart the customers of a shared host.</summary>
    private static string? Describe(string name, string? stored, string? given)
    {
        var url = InvisibleCharacters.Trim(given ?? "");
        if (stored is null || url.Length == 0 || url == stored)
        {
            return null;
        }

        return $"its {name} from {stored} to {url}";
    }
}
