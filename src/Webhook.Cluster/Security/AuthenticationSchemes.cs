using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.Cookies;
using Microsoft.AspNetCore.DataProtection;

namespace Webhook.Cluster.Security;

/// <summary>
/// Selects the authentication scheme: the session cookie for endpoints with <see cref="PageMetadata"/>, and an API key for all
/// others. The cookie never authenticates <c>/v1</c> or <c>/metrics</c>, which rules out cross-site request forgery there, and a
/// bearer key never authenticates a page.
/// </summary>
internal static class AuthenticationSchemes
{
    private const string ByEndpoint = nameof(ByEndpoint);

    public static void AddWebhookAuthentication(this IServiceCollection services)
    {
        services.AddAuthentication(ByEndpoint)
            .AddPolicyScheme(ByEndpoint, displayName: null, choice => choice.ForwardDefaultSelector = context =>
                PageMetadata.IsOn(context) ? Session.SchemeName : ApiKeyHandler.SchemeName)
            .AddScheme<AuthenticationSchemeOptions, ApiKeyHandler>(ApiKeyHandler.SchemeName, configureOptions: null)
            .AddCookie(Session.SchemeName);
        services.AddOptions<CookieAuthenticationOptions>(Session.SchemeName)
            .Configure<ApiKeyRing, SessionValidator, IDataProtectionProvider, SecureCookies>(SessionCookie.Configure);
    }
}

/// <summary>
/// Marks an endpoint as a dashboard page, which accepts the session cookie. Marking is opt-in, so that a new route is never
/// exposed to cross-site form posts by accident.
/// </summary>
internal sealed class PageMetadata
{
    public static readonly PageMetadata Instance = new();

    /// <summary>Whether the request is for a dashboard page.</summary>
    public static bool IsOn(HttpContext context) => context.GetEndpoint()?.Metadata.GetMetadata<PageMetadata>() is not null;
}
