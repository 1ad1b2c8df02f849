using System.Text.Json.Serialization;
using Webhook.Domain.Commands;

namespace Webhook.Domain;

/// <summary>As whom the node asks a token server for the endpoint's tokens: OAuth 2 client credentials (RFC 6749, 4.4).</summary>
/// <param name="TokenUrl">Absolute URL of the token server, as written.</param>
/// <param name="ClientId">The client's id.</param>
/// <param name="ClientSecret">Its secret.</param>
/// <param name="Scope">What the token is for, separated by spaces; null for what the server gives by itself.</param>
public sealed record OAuthClient(string TokenUrl, string ClientId, Secret ClientSecret, string? Scope)
{
    /// <summary>What people see of it.</summary>
    [JsonIgnore]
    public OAuthView View => new(TokenUrl, ClientId, Scope);
}

/// <summary>A change of an <see cref="OAuthClient"/>: what is left out stays as it is.</summary>
/// <param name="TokenUrl">URL of the token server.</param>
/// <param name="ClientId">The client's id.</param>
/// <param name="ClientSecret">Its secret.</param>
/// <param name="Scope">What the token is for; null or blank removes it.</param>
public sealed record OAuthChange(
    Optional<string> TokenUrl, Optional<string> ClientId, Optional<Secret> ClientSecret, Optional<string> Scope)
{
    /// <summary>Nothing given.</summary>
    public static readonly OAuthChange None = new(default, default, default, default);

    /// <summary>The client after the change; null when something is missing, which <see cref="MissingIn"/> names.</summary>
    public OAuthClient? After(OAuthClient? old) =>
        MissingIn(old) is null
            ? new OAuthClient(
                TokenUrl.Or(old?.TokenUrl)!,
                ClientId.Or(old?.ClientId)!,
                ClientSecret.Or(old?.ClientSecret)!,
                string.IsNullOrWhiteSpace(Scope.Or(old?.Scope)) ? null : Scope.Or(old?.Scope))
            : null;

    /// <summary>The first field, as the API has it, that is neither given nor there before.</summary>
    public string? MissingIn(OAuthClient? old) =>
        string.IsNullOrWhiteSpace(TokenUrl.Or(old?.TokenUrl)) ? "token_url"
        : string.IsNullOrWhiteSpace(ClientId.Or(old?.ClientId)) ? "client_id"
        : string.IsNullOrWhiteSpace(ClientSecret.Or(old?.ClientSecret)?.Value) ? "client_secret"
        : null;
}
