using Webhook.Domain;

namespace Webhook.Delivery;

/// <summary>An error response from a token server.</summary>
/// <param name="Status">The HTTP status code.</param>
/// <param name="Code">The OAuth <c>error</c> code; null if the response has none.</param>
/// <param name="Excerpt">The <c>error_description</c> or the start of the body, with secrets redacted.</param>
internal sealed record TokenError(int Status, string? Code, string Excerpt)
{
    /// <summary>
    /// Whether the server may accept the same credentials in another form. The excluded codes mean that client authentication
    /// succeeded.
    /// </summary>
    public bool MayBeAuthentication =>
        Status is 400 or 401
        && (IsWrongSecret || Code is not ("invalid_scope" or "unauthorized_client" or "unsupported_grant_type"));

    private bool IsTransient => Status is 408 or 429 or >= 500;

    private bool IsWrongSecret => Code switch
    {
        "invalid_client" => true,
        // Keycloak uses this code for a wrong secret (with 400 in old versions), and for a client without a service account.
        "unauthorized_client" =>
            Mentions("invalid client") || (Status == 401 && !Mentions("service account") && !Mentions("grant")),
        // Returned by Auth0.
        "access_denied" => Status == 401,
        _ => false,
    };

    private string Advice => Code switch
    {
        _ when IsWrongSecret => " Check the client id and the client secret.",
        "invalid_scope" => " Check the scope.",
        "unauthorized_client" when Mentions("service account") => " Enable service accounts for this client.",
        // Auth0 returns 403 access_denied if the audience is missing, unknown or not granted to the client.
        _ when Code is "access_denied" or "invalid_target" || Mentions("audience") =>
            " Set the audience to the API's identifier, and check that the client may access that API.",
        "unauthorized_client" or "unsupported_grant_type" => " Allow the client_credentials grant for this client.",
        null when !IsTransient => " Check the token URL.",
        _ => "",
    };

    /// <summary>The error names the code only if RFC 6749 or RFC 8707 defines it. All other text goes into the excerpt.</summary>
    public TokenResult ToResult()
    {
        var isStandard = Code is "invalid_request" or "invalid_client" or "invalid_grant" or "unauthorized_client"
            or "unsupported_grant_type" or "invalid_scope" or "access_denied" or "invalid_target";
        return new TokenResult(
            null, $"the token server returned HTTP {Status}{(isStandard ? $" {Code}" : "")}.{Advice}",
            IsTransient ? ErrorKind.EndpointSetup : ErrorKind.WrongAuthorization)
        {
            Excerpt = Excerpt.Length > 0 || isStandard ? Excerpt : ResponseBody.ToOneLine(Code ?? ""),
        };
    }

    private bool Mentions(string text) => Excerpt.Contains(text, StringComparison.OrdinalIgnoreCase);
}
