using System.Text;
using System.Text.Json.Serialization;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Security;

/// <summary>What the creator of a link or an invitation says about its use. The JSON names must not change.</summary>
/// <param name="ReturnUrl">The page that the portal links back to.</param>
/// <param name="Actor">The person who gets the link, for the audit log.</param>
public sealed record PortalOptions(
    [property: JsonPropertyName("ReturnUrl")] string? ReturnUrl = null,
    [property: JsonPropertyName("Actor")] string? Actor = null)
{
    internal const string ReturnUrlField = "return_url";
    internal const string ActorField = "actor";

    /// <summary>Both values travel in cookies, which must stay below 4 KB.</summary>
    private const int MaxUrlBytes = 1000;

    private const int MaxActorLength = 100;

    /// <summary>Returns null if there are no values, which is how a link without options is stored.</summary>
    internal static PortalOptions? Create(string? returnUrl, string? actor) =>
        returnUrl is null && actor is null ? null : new PortalOptions(returnUrl, actor);

    /// <summary>Validates the values of a request. A blank value counts as omitted.</summary>
    internal static (PortalOptions? Options, CommandRejected? Rejection) Parse(string? returnUrl, string? actor)
    {
        var (url, name) = (TrimOrNull(returnUrl), TrimOrNull(actor));
        if (name is not null && (name.Length > MaxActorLength || name.Any(IsControlOrLineBreak)))
        {
            return Invalid(ActorField, $"Use at most {MaxActorLength} characters, without line breaks or control characters.");
        }

        if (url is null)
        {
            return (Create(null, name), null);
        }

        if (!Uri.TryCreate(url, UriKind.Absolute, out var parsed) || parsed.Scheme is not ("http" or "https"))
        {
            return Invalid(ReturnUrlField, "Expected an absolute http or https URL, such as https://app.example.com/settings.");
        }

        if (parsed.UserInfo.Length > 0)
        {
            return Invalid(ReturnUrlField, "The URL must not contain a user name or password.");
        }

        // Every browser reads the escaped form as this node does.
        return Encoding.UTF8.GetByteCount(parsed.AbsoluteUri) > MaxUrlBytes
            ? Invalid(ReturnUrlField, $"The URL is too long. Use at most {MaxUrlBytes} characters, including escapes.")
            : (Create(parsed.AbsoluteUri, name), null);
    }

    internal static string? TrimOrNull(string? text) =>
        InvisibleCharacters.Trim(text ?? "") is { Length: > 0 } trimmed ? trimmed : null;

    private static bool IsControlOrLineBreak(char character) => char.IsControl(character) || character is '\u2028' or '\u2029';

    private static (PortalOptions?, CommandRejected?) Invalid(string field, string detail) =>
        (null, new CommandRejected(CommandError.Invalid, field, detail));
}
