using System.Security.Claims;
using System.Text.Encodings.Web;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.Extensions.Options;
using Webhook.Cluster.Problems;
using Webhook.Domain;

namespace Webhook.Cluster.Security;

/// <summary>Authenticates API requests by <c>Authorization: Bearer &lt;key&gt;</c>.</summary>
internal sealed class ApiKeyHandler(
    IOptionsMonitor<AuthenticationSchemeOptions> options,
    ILoggerFactory loggers,
    UrlEncoder encoder,
    ApiKeyRing keys) : AuthenticationHandler<AuthenticationSchemeOptions>(options, loggers, encoder)
{
    public const string SchemeName = "Bearer";

    /// <summary>The caller's name when no API keys are configured.</summary>
    private const string Loopback = "loopback";

    protected override Task<AuthenticateResult> HandleAuthenticateAsync()
    {
        if (keys.IsEmpty)
        {
            return Task.FromResult(Success(Loopback, ApiRole.Operator));
        }

        var header = Request.Headers.Authorization.ToString();
        if (!header.StartsWith("Bearer ", StringComparison.OrdinalIgnoreCase))
        {
            return Task.FromResult(AuthenticateResult.NoResult());
        }

        return Task.FromResult(keys.Find(header["Bearer ".Length..].Trim()) is { } found
            ? Success(found.Name, found.Role)
            : AuthenticateResult.Fail("Invalid API key."));
    }

    protected override Task HandleChallengeAsync(AuthenticationProperties properties)
    {
        Response.Headers.WWWAuthenticate = SchemeName;
        var hint = Request.Headers.Authorization.ToString() is ['B' or 'b', _, _, _, _, _, ' ', .. var key]
            ? PastedKey.Check(key)
            : null;
        return Problem
            .Create(
                StatusCodes.Status401Unauthorized, "Authorization",
                $"Missing or invalid API key. Send the header Authorization: Bearer <key>.{(hint is null ? "" : " " + hint)}")
            .ExecuteAsync(Context);
    }

    protected override async Task HandleForbiddenAsync(AuthenticationProperties properties)
    {
        var role = (await FindLeastRoleAsync()).ToString().ToLowerInvariant();
        await Problem.Create(
            StatusCodes.Status403Forbidden, "Authorization",
            $"This API key {DescribeRole(Context.User)}. Use a key with the {role} role.")
            .ExecuteAsync(Context);
    }

    /// <summary>The least privileged role that the endpoint's policies allow to make this request.</summary>
    private async Task<ApiRole> FindLeastRoleAsync()
    {
        var services = Context.RequestServices;
        var policy = await AuthorizationPolicy.CombineAsync(
            services.GetRequiredService<IAuthorizationPolicyProvider>(),
            Context.GetEndpoint()?.Metadata.GetOrderedMetadata<IAuthorizeData>() ?? []);
        var authorization = services.GetRequiredService<IAuthorizationService>();
        foreach (var role in new[] { ApiRole.Sender, ApiRole.Reader, ApiRole.Support, ApiRole.Helpdesk })
        {
            if (policy is not null && (await authorization.AuthorizeAsync(CreateUser("", role), Context, policy)).Succeeded)
            {
                return role;
            }
        }

        return ApiRole.Operator;
    }

    private static string DescribeRole(ClaimsPrincipal user) =>
        user.IsInRole(nameof(ApiRole.Sender)) ? "can only send events"
        : user.IsInRole(nameof(ApiRole.Reader)) ? "is read-only and cannot access learners' data"
        : user.IsInRole(nameof(ApiRole.Helpdesk)) ? "can only read, test, check, retry and replay"
        : Policies.IsApplication(user) ? "can only manage subscriptions on their customers' behalf"
        : "is read-only";

    private static AuthenticateResult Success(string name, ApiRole role) =>
        AuthenticateResult.Success(new AuthenticationTicket(CreateUser(name, role), SchemeName));

    internal static ClaimsPrincipal CreateUser(string name, ApiRole role) =>
        new(new ClaimsIdentity([new Claim(ClaimTypes.Name, name), new Claim(ClaimTypes.Role, role.ToString())], SchemeName));
}
