using System.Security.Claims;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.OpenIdConnect;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;
using Webhook.Cluster.Security;

namespace Webhook.Cluster.Dashboard.SignIn;

/// <summary>
/// Single sign-on with OpenID Connect. Users get the same kind of session as with an API key, with their own name and role.
/// </summary>
internal static partial class OpenIdSignIn
{
    /// <summary>The route that redirects to the identity provider.</summary>
    public const string Path = $"{Session.SignInPath}/account";

    /// <summary>The redirect URI's path.</summary>
    private const string CallbackPath = $"{Session.SignInPath}/callback";

    private const int MaxNameLength = 100;

    /// <summary>The claims that can supply the user's name, in order of preference.</summary>
    private static readonly string[] NameClaims = ["preferred_username", "email", "name", "sub"];

    /// <summary>Registers the OpenID Connect handler if a provider is configured.</summary>
    public static void AddOpenIdSignIn(this IServiceCollection services, SignInOptions settings)
    {
        if (settings.IsOn)
        {
            services.AddAuthentication().AddOpenIdConnect(options => Configure(options, settings));
        }
    }

    /// <summary>Redirects to the identity provider. After sign-in, the user returns to <paramref name="from"/>.</summary>
    public static async Task<IResult> BeginAsync(HttpContext context, ILoggerFactory logs, string? from)
    {
        var returnUrl = PageForms.LocalUrl(context, from);
        try
        {
            await context.ChallengeAsync(
                OpenIdConnectDefaults.AuthenticationScheme, new AuthenticationProperties { RedirectUri = returnUrl });
            return Results.Empty;
        }
        catch (InvalidOperationException e) when (!context.Response.HasStarted)
        {
            LogFailure(LogOf(logs), e.Message);
            return SignInEndpoints.Page(
                context, StatusCodes.Status503ServiceUnavailable, "The identity provider is unavailable. Try again in a moment.",
                returnUrl);
        }
    }

    private static void Configure(OpenIdConnectOptions options, SignInOptions settings)
    {
        options.Authority = settings.Authority;
        options.ClientId = settings.ClientId;
        options.ClientSecret = settings.ClientSecret;
        // Options validation permits an http authority only on loopback.
        options.RequireHttpsMetadata = settings.Authority!.StartsWith("https:", StringComparison.OrdinalIgnoreCase);
        options.CallbackPath = CallbackPath;
        options.SignInScheme = Session.SchemeName;
        options.ResponseType = OpenIdConnectResponseType.Code;
        // With form_post, the cross-site POST would not carry the SameSite=Lax correlation and nonce cookies.
        options.ResponseMode = OpenIdConnectResponseMode.Query;
        foreach (var cookie in new[] { options.CorrelationCookie, options.NonceCookie })
        {
            cookie.SameSite = SameSiteMode.Lax;
            cookie.SecurePolicy = CookieSecurePolicy.SameAsRequest;
        }

        options.Scope.Clear();
        foreach (var scope in settings.Scope.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            options.Scope.Add(scope);
        }

        // Some providers return roles and names only from the UserInfo endpoint.
        options.GetClaimsFromUserInfoEndpoint = true;
        options.MapInboundClaims = false;
        options.ClaimActions.MapUniqueJsonKey(NameClaims[0], NameClaims[0]);
        options.ClaimActions.MapJsonKey(settings.RoleClaim, settings.RoleClaim);
        options.Events.OnTicketReceived = context => CompleteAsync(context, settings);
        options.Events.OnRemoteFailure = FailAsync;
    }

    private static async Task CompleteAsync(TicketReceivedContext context, SignInOptions settings)
    {
        context.HandleResponse();
        var person = context.Principal!;
        var name = NameOf(person);
        if (RoleOf(person, settings) is not { } role)
        {
            await ShowAsync(
                context.HttpContext, StatusCodes.Status403Forbidden,
                $"You are signed in as {name}, but have no role for this dashboard. Ask your administrator for access.",
                context.ReturnUri);
            return;
        }

        var services = context.HttpContext.RequestServices;
        await Session.AddAsync(
            context.HttpContext,
            Session.Create(
                new KnownKey(name, role, settings.Fingerprint), services.GetRequiredService<TimeProvider>().GetUtcNow()));
        LogSignIn(LogOf(services.GetRequiredService<ILoggerFactory>()), name, role);
        context.Response.Redirect(context.ReturnUri!);
    }

    private static Task FailAsync(RemoteFailureContext context)
    {
        context.HandleResponse();
        var logs = context.HttpContext.RequestServices.GetRequiredService<ILoggerFactory>();
        LogFailure(LogOf(logs), context.Failure?.Message ?? "");
        return ShowAsync(
            context.HttpContext, StatusCodes.Status401Unauthorized,
            "Sign-in failed. Try again, and check the node's log if the problem persists.",
            context.Properties?.RedirectUri);
    }

    private static Task ShowAsync(HttpContext context, int status, string error, string? from)
    {
        PageSecurity.Protect(context.Response);
        return SignInEndpoints.Page(context, status, error, from).ExecuteAsync(context);
    }

    /// <summary>The user's name as recorded in logs and the audit log.</summary>
    private static string NameOf(ClaimsPrincipal person)
    {
        var name = NameClaims.Select(claim => person.FindFirst(claim)?.Value).First(value => !string.IsNullOrWhiteSpace(value))!;
        return new string([.. name.Where(c => !char.IsControl(c)).Take(MaxNameLength)]);
    }

    private static ApiRole? RoleOf(ClaimsPrincipal person, SignInOptions settings) =>
        person.HasClaim(settings.RoleClaim, settings.OperatorRole) ? ApiRole.Operator
        : person.HasClaim(settings.RoleClaim, settings.SupportRole) ? ApiRole.Support
        : null;

    private static ILogger LogOf(ILoggerFactory logs) => logs.CreateLogger(AuditLog.Category);

    [LoggerMessage(LogLevel.Information, "{Person} signed in to the dashboard as {Role}")]
    private static partial void LogSignIn(ILogger log, string person, ApiRole role);

    [LoggerMessage(LogLevel.Warning, "OpenID Connect sign-in failed: {Reason}")]
    private static partial void LogFailure(ILogger log, string reason);
}
