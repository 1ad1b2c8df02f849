using System.IO.Compression;
using System.Security.Claims;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.Cookies;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.Options;

namespace Webhook.Cluster.Security;

/// <summary>
/// Configures the session cookie, and the redirects for users without a session. The cookie is encrypted with the key ring;
/// <see cref="Session"/> describes its contents.
/// </summary>
internal static class SessionCookie
{
    /// <summary>By default, nginx allows 4 KB for all headers of a response.</summary>
    public const int MaxLength = 3000;

    private const string ReloadSeconds = "5";

    public static void Configure(
        CookieAuthenticationOptions options, ApiKeyRing keys, SessionValidator sessions, IDataProtectionProvider protection,
        SecureCookies secure)
    {
        options.Cookie.Name = "webhook-session";
        options.TicketDataFormat = new SecureDataFormat<AuthenticationTicket>(
            new CompressedTickets(),
            // Use ASP.NET Core's default purposes, so that all releases can read each other's cookies.
            protection.CreateProtector(
                "Microsoft.AspNetCore.Authentication.Cookies.CookieAuthenticationMiddleware", Session.SchemeName, "v2"));
        options.Cookie.HttpOnly = true;
        // Lax sends the cookie when a user follows a link from a chat or webmail, but not with cross-site forms, scripts or
        // WebSockets. This is safe because no GET changes anything.
        options.Cookie.SameSite = SameSiteMode.Lax;
        options.Cookie.SecurePolicy = CookieSecurePolicy.SameAsRequest;
        options.Events.OnSigningIn = context =>
        {
            context.CookieOptions.Secure = secure.ApplyTo(context.Request);
            return Task.CompletedTask;
        };
        options.ExpireTimeSpan = Session.Lifetime;
        options.SlidingExpiration = false;
        options.LoginPath = Session.SignInPath;
        options.ReturnUrlParameter = Session.ReturnParameter;
        options.Events.OnValidatePrincipal = context => ValidateAsync(context, sessions);
        var toSignIn = options.Events.OnRedirectToLogin;
        options.Events.OnRedirectToLogin = context => HadPortalSession(context) ? RedirectToLink(context) : toSignIn(context);
        options.Events.OnRedirectToAccessDenied = DenyAsync;
        // Without API keys, the dashboard needs no authentication, just like the API.
        options.ForwardAuthenticate = keys.IsEmpty ? ApiKeyHandler.SchemeName : null;
    }

    /// <summary>Whether a cookie with these sessions stays within <see cref="MaxLength"/>.</summary>
    public static bool Fits(HttpContext context, ClaimsPrincipal user) =>
        GetOptions(context).TicketDataFormat.Protect(new AuthenticationTicket(user, Session.SchemeName)).Length <= MaxLength;

    /// <summary>Returns the cookie's sessions, including those that have ended. They must grant nothing.</summary>
    public static ClaimsPrincipal ReadUnvalidated(HttpContext context)
    {
        var options = GetOptions(context);
        var cookie = options.CookieManager.GetRequestCookie(context, options.Cookie.Name!);
        return options.TicketDataFormat.Unprotect(cookie)?.Principal ?? new ClaimsPrincipal();
    }

    /// <summary>Returns the subscription whose page is <paramref name="path"/>, if the cookie has or had its session.</summary>
    public static string? FindSubscription(ClaimsPrincipal sessions, string? path) =>
        CustomerSession.GetSubscriptions(sessions).FirstOrDefault(id => path?.TrimEnd('.') == $"/subscriptions/{id}");

    private static CookieAuthenticationOptions GetOptions(HttpContext context) =>
        context.RequestServices.GetRequiredService<IOptionsMonitor<CookieAuthenticationOptions>>().Get(Session.SchemeName);

    private static Task DenyAsync(RedirectContext<CookieAuthenticationOptions> context)
    {
        if (CustomerSession.IsPortalUnavailable(context.HttpContext.User))
        {
            context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            context.Response.Headers["Refresh"] = ReloadSeconds;
            return Task.CompletedTask;
        }

        if (HadPortalSession(context))
        {
            return RedirectToLink(context);
        }

        // Signing in again would not help.
        context.Response.StatusCode = StatusCodes.Status403Forbidden;
        return Task.CompletedTask;
    }

    /// <summary>
    /// Whether the cookie has an expired or revoked portal session for this page. Customers have no API key, so they are
    /// redirected to the link page instead of the sign-in page.
    /// </summary>
    private static bool HadPortalSession(RedirectContext<CookieAuthenticationOptions> context) =>
        FindSubscription(ReadUnvalidated(context.HttpContext), context.Request.Path.Value) is not null;

    private static Task RedirectToLink(RedirectContext<CookieAuthenticationOptions> context)
    {
        var request = context.Request;
        context.Response.Redirect(
            request.PathBase + CustomerLinks.Page
                + QueryString.Create(Session.ReturnParameter, request.PathBase + request.Path + request.QueryString));
        return Task.CompletedTask;
    }

    /// <summary>
    /// Revalidates the cookie on each request: sessions may have ended, and a key may have been removed or given another role.
    /// </summary>
    private static async Task ValidateAsync(CookieValidatePrincipalContext context, SessionValidator sessions)
    {
        var user = await sessions.RevalidateAsync(context.Principal!);
        if (user.Identities.Any())
        {
            context.ReplacePrincipal(user);
        }
        else
        {
            context.RejectPrincipal();
        }
    }

    /// <summary>
    /// Compresses large tickets. Every session repeats the long claim type names, so eight uncompressed link sessions exceed
    /// nginx's limit for response headers. Small tickets keep ASP.NET Core's default format.
    /// </summary>
    private sealed class CompressedTickets : IDataSerializer<AuthenticationTicket>
    {
        private const int MaxUncompressedBytes = 2000;

        /// <summary>The first byte of a zlib stream. An uncompressed ticket starts with its format version, 5.</summary>
        private const byte Compressed = 0x78;

        public byte[] Serialize(AuthenticationTicket model)
        {
            var plain = TicketSerializer.Default.Serialize(model);
            if (plain.Length <= MaxUncompressedBytes)
            {
                return plain;
            }

            using var compressed = new MemoryStream();
            using (var zlib = new ZLibStream(compressed, CompressionLevel.Optimal))
            {
                zlib.Write(plain);
            }

            return compressed.ToArray();
        }

        public AuthenticationTicket? Deserialize(byte[] data)
        {
            if (data is not [Compressed, ..])
            {
                return TicketSerializer.Default.Deserialize(data);
            }

            using var zlib = new ZLibStream(new MemoryStream(data), CompressionMode.Decompress);
            using var plain = new MemoryStream();
            zlib.CopyTo(plain);
            return TicketSerializer.Default.Deserialize(plain.ToArray());
        }
    }
}
