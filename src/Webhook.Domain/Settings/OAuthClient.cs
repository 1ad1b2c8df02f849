using System.Text.Json.Serialization;
using Webhook.Domain.Commands;

namespace Webhook.Domain;

/// <summary>OAuth 2.0 client credentials (RFC 6749, section 4.4) for obtaining the endpoint's access tokens.</summary>
/// <param name="TokenUrl">The absolute URL of the token endpoint, as entered.</param>
/// <param name="ClientId">The client id.</param>
/// <param name="ClientSecret">The client secret.</param>
/// <param name="Scope">Space-separated scopes; null for the server's default.</param>
public sealed record OAuthClient(string TokenUrl, string ClientId, Secret ClientSecret, string? Scope)
{
    /// <summary>The credentials without the secret, for display.</summary>
    [JsonIgnore]
    public OAuthView View => new(TokenUrl, ClientId, Scope);
}

/// <summary>
/// A change to an <see cref="OAuthClient"/>. Omitted fields are unchanged, and a null or blank scope removes the scope.
/// </summary>
public sealed record OAuthChange(
    Optional<string> TokenUrl, Optional<string> ClientId, Optional<Secret> ClientSecret, Optional<string> Scope)
{
    public static readonly OAuthChange None = new(default, default, default, default);

    /// <summary>Applies the change. Returns null if a required field is missing (see <see cref="FirstMissingField"/>).</summary>
    public OAuthClient? After(OAuthClient? old) =>
        FirstMissingField(old) is null
            ? new OAuthClient(
                TokenUrl.Or(old?.TokenUrl)!,
                ClientId.Or(old?.ClientId)!,
                ClientSecret.Or(old?.ClientSecret)!,
                string.IsNullOrWhiteSpace(Scope.Or(old?.Scope)) ? null : Scope.Or(old?.Scope))
            : null;

    /// <summary>The API name of the first required field that would be empty after the change; otherwise null.</summary>
    public string? FirstMissingField(OAuthClient? old) =>
        string.IsNullOrWhiteSpace(TokenUrl.Or(old?.TokenUrl)) ? "token_url"
        : string.IsNullOrWhiteSpace(ClientId.Or(old?.ClientId)) ? "client_id"
        : string.IsNullOrWhiteSpace(ClientSecret.Or(old?.ClientSecret)?.Value) ? "client_secret"
        : null;
}
