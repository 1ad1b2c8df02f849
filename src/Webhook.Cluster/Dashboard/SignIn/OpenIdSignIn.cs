using System.Security.Claims;
using System.Text.Json;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.OpenIdConnect;
using Microsoft.IdentityModel.JsonWebTokens;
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

    private const int MaxNameLength = 100;
    private const int MaxLoggedRoles = 20;

    /// <summary>Shorter than a reverse proxy's usual timeout, so that users see the sign-in page's error.</summary>
    private static readonly TimeSpan ProviderTimeout = TimeSpan.FromSeconds(20);

    /// <summary>The claims that can supply the user's name, in order of preference.</summary>
    private static readonly string[] NameClaims = ["preferred_username", "email", "name", "upn", "sub"];

    /// <summary>Registers the OpenID Connect handler if a provider is configured.</summary>
    public static void AddOpenIdSignIn(this IServiceCollection services, SignInOptions settings, string? publicUrl)
    {
        if (settings.IsOn)
        {
            var urls = new SignInUrls(publicUrl);
            services.AddSingleton(urls).AddAuthentication().AddOpenIdConnect(options => Configure(options, settings, urls));
            services.AddTransient<OpenIdConnectHandler, OptionalUserInfoHandler>();
        }
    }

    /// <summary>Redirects to the identity provider. After sign-in, the user returns to <paramref name="from"/>.</summary>
    public static async Task<IResult> BeginAsync(HttpContext context, SignInUrls urls, ILoggerFactory logs, string? from)
    {
        var returnUrl = PageForms.LocalUrl(context, from);
        if (urls.GetPublicStartUrl(context.Request, returnUrl) is { } publicStart)
        {
            return Results.Redirect(publicStart);
        }

        try
        {
            await context.ChallengeAsync(
                OpenIdConnectDefaults.AuthenticationScheme, new AuthenticationProperties { RedirectUri = returnUrl });
            return Results.Empty;
        }
        catch (Exception e) when (!context.Response.HasStarted && !context.RequestAborted.IsCancellationRequested)
        {
            // The challenge loads the provider's metadata and, if the provider supports it, pushes the authorization request.
            // Its nonce and correlation cookies would pile up with each failed attempt.
            context.Response.Headers.SetCookie = default;
            if (e is OpenIdConnectProtocolException)
            {
                LogRejectedRequest(LogOf(logs), urls.GetRedirectUri(context.Request), e.Message);
                return SignInEndpoints.Page(
                    context, StatusCodes.Status502BadGateway,
                    "The identity provider rejected the sign-in request. Ask your administrator to check the node's log.",
                    returnUrl, isSso: true);
            }

            LogFailure(LogOf(logs), e.Message);
            return SignInEndpoints.Page(
                context, StatusCodes.Status503ServiceUnavailable, "The identity provider is unavailable. Try again in a moment.",
                returnUrl, isSso: true);
        }
    }

    private static void Configure(OpenIdConnectOptions options, SignInOptions settings, SignInUrls urls)
    {
        options.Authority = settings.Authority;
        options.ClientId = settings.ClientId;
        options.ClientSecret = settings.ClientSecret;
        // Options validation permits an http authority only on loopback.
        options.RequireHttpsMetadata = settings.Authority!.StartsWith("https:", StringComparison.OrdinalIgnoreCase);
        options.BackchannelTimeout = ProviderTimeout;
        options.BackchannelHttpHandler = new ClientAuthenticationHandler(options);
        options.CallbackPath = SignInUrls.CallbackPath;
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
        options.Events.OnRedirectToIdentityProvider = context =>
        {
            context.ProtocolMessage.RedirectUri = urls.GetRedirectUri(context.Request);
            return Task.CompletedTask;
        };
        options.Events.OnTokenValidated = context =>
            AddRolesAsync(context.Principal!, JsonElement.Parse(context.SecurityToken.Payload.SerializeToJson()), settings);
        options.Events.OnUserInformationReceived = context =>
            AddRolesAsync(context.Principal!, context.User.RootElement, settings);
        options.Events.OnTicketReceived = context => CompleteAsync(context, settings);
        options.Events.OnRemoteFailure = FailAsync;
    }

    /// <summary>Adds the roles from an ID token or a UserInfo response as flat claims, named after the role claim.</summary>
    private static Task AddRolesAsync(ClaimsPrincipal person, JsonElement claims, SignInOptions settings)
    {
        person.Identities.First()
            .AddClaims(ClaimPath.FindValues(claims, settings.RoleClaim).Select(role => new Claim(settings.RoleClaim, role)));
        return Task.CompletedTask;
    }

    private static async Task CompleteAsync(TicketReceivedContext context, SignInOptions settings)
    {
        context.HandleResponse();
        var person = context.Principal!;
        var name = NameOf(person);
        var services = context.HttpContext.RequestServices;
        var log = LogOf(services.GetRequiredService<ILoggerFactory>());
        if (RoleOf(person, settings) is not { } role)
        {
            LogDenial(log, name, person, settings);
            await ShowAsync(
                context.HttpContext, StatusCodes.Status403Forbidden,
                $"You are signed in as {name}, but have no role for this dashboard. Ask your administrator for access.",
                context.ReturnUri);
            return;
        }

        await Session.AddAsync(
            context.HttpContext,
            Session.Create(
                new KnownKey(name, role, settings.Fingerprint), services.GetRequiredService<TimeProvider>().GetUtcNow()));
        LogSignIn(log, name, role);
        context.Response.Redirect(context.ReturnUri!);
    }

    private static async Task FailAsync(RemoteFailureContext context)
    {
        context.HandleResponse();
        var services = context.HttpContext.RequestServices;
        var log = LogOf(services.GetRequiredService<ILoggerFactory>());
        // After a sign-in, the Back button repeats the callback, which is valid only once.
        if ((await context.HttpContext.AuthenticateAsync(Session.SchemeName)).Principal is { } user
            && Session.IsSignedIn(user, services.GetRequiredService<TimeProvider>().GetUtcNow()))
        {
            LogIgnoredFailure(log, context.Failure?.Message ?? "");
            context.Response.Redirect(PageForms.LocalUrl(context.HttpContext, context.Properties?.RedirectUri));
            return;
        }

        LogFailure(log, context.Failure?.Message ?? "");
        await ShowAsync(
            context.HttpContext, StatusCodes.Status401Unauthorized,
            "Sign-in failed. Try again, and check the node's log if the problem persists.",
            context.Properties?.RedirectUri);
    }

    private static Task ShowAsync(HttpContext context, int status, string error, string? from)
    {
        PageSecurity.Protect(context.Response);
        return SignInEndpoints.Page(context, status, error, from, isSso: true).ExecuteAsync(context);
    }

    /// <summary>The user's name as recorded in logs and the audit log.</summary>
    private static string NameOf(ClaimsPrincipal person) =>
        Printable(NameClaims.Select(claim => person.FindFirst(claim)?.Value).First(value => !string.IsNullOrWhiteSpace(value))!);

    private static string Printable(string name) => new([.. name.Where(c => !char.IsControl(c)).Take(MaxNameLength)]);

    private static ApiRole? RoleOf(ClaimsPrincipal person, SignInOptions settings)
    {
        if (Has(settings.OperatorRole))
        {
            return ApiRole.Operator;
        }

        if (Has(settings.HelpdeskRole))
        {
            return ApiRole.Helpdesk;
        }

        return Has(settings.SupportRole) ? ApiRole.Support : null;

        bool Has(string? role) => !string.IsNullOrEmpty(role) && person.HasClaim(settings.RoleClaim, role);
    }

    private static ILogger LogOf(ILoggerFactory logs) => logs.CreateLogger(AuditLog.Category);

    private static void LogDenial(ILogger log, string name, ClaimsPrincipal person, SignInOptions settings)
    {
        var roles = person.FindAll(settings.RoleClaim).Where(claim => claim.ValueType != JsonClaimValueTypes.Json)
            .Select(claim => Printable(claim.Value)).Distinct().ToList();
        if (roles.Count == 0)
        {
            LogMissingClaim(log, name, settings.RoleClaim);
            return;
        }

        var shown = string.Join(", ", roles.Take(MaxLoggedRoles)) + (roles.Count > MaxLoggedRoles ? ", …" : "");
        LogMissingRole(
            log, name, settings.RoleClaim, shown, Show(settings.OperatorRole), Show(settings.HelpdeskRole),
            Show(settings.SupportRole));

        static string Show(string? role) => string.IsNullOrEmpty(role) ? "not set" : role;
    }

    [LoggerMessage(
        LogLevel.Warning,
        "{Person} was denied access to the dashboard: the claim {Claim} contains {Roles}, but none of the values in "
            + "Webhook:SignIn (OperatorRole: {OperatorRole}, HelpdeskRole: {HelpdeskRole}, SupportRole: {SupportRole})"
    )]
    private static partial void LogMissingRole(
        ILogger log, string person, string claim, string roles, string operatorRole, string helpdeskRole, string supportRole);

    [LoggerMessage(
        LogLevel.Warning,
        "{Person} was denied access to the dashboard: the claim {Claim} is missing or empty in the ID token and the UserInfo "
            + "response. Check the user's roles and Webhook:SignIn:RoleClaim. In Keycloak, turn on 'Add to ID token' in the "
            + "role mapper"
    )]
    private static partial void LogMissingClaim(ILogger log, string person, string claim);

    [LoggerMessage(
        LogLevel.Warning,
        "The identity provider rejected the sign-in request. Check ClientId, ClientSecret and Scope in Webhook:SignIn, and that "
            + "the redirect URI {RedirectUri} is registered. {Reason}"
    )]
    private static partial void LogRejectedRequest(ILogger log, string redirectUri, string reason);

    [LoggerMessage(LogLevel.Information, "{Person} signed in to the dashboard as {Role}")]
    private static partial void LogSignIn(ILogger log, string person, ApiRole role);

    [LoggerMessage(LogLevel.Information, "Ignoring an invalid OpenID Connect callback, because the user is signed in: {Reason}")]
    private static partial void LogIgnoredFailure(ILogger log, string reason);

    [LoggerMessage(LogLevel.Warning, "OpenID Connect sign-in failed: {Reason}")]
    private static partial void LogFailure(ILogger log, string reason);
}
