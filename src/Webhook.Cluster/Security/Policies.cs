using System.Security.Claims;
using Microsoft.AspNetCore.Authorization;

namespace Webhook.Cluster.Security;

/// <summary>The authorization policies of the API and the dashboard.</summary>
internal static class Policies
{
    /// <summary>The policy for sending events and for checkpoints. Requires the sender or operator role.</summary>
    public const string SendEvents = nameof(SendEvents);

    /// <summary>The policy for API requests that show no learners' data. A GET is allowed for every role except sender.</summary>
    public const string ViewStatus = nameof(ViewStatus);

    /// <summary>The policy for viewing learners' data and all dashboard pages. Allows support, helpdesk and operators.</summary>
    public const string ViewAll = nameof(ViewAll);

    /// <summary>The <c>operator</c> role only.</summary>
    public const string Operate = nameof(Operate);

    /// <summary>
    /// The policy for viewing one subscription. Allows the roles of <see cref="ViewAll"/> and the subscription's customer. The
    /// resource is a page or a <see cref="Webhook.Domain.Commands.SubscriptionView"/>.
    /// </summary>
    public const string ViewOwn = nameof(ViewOwn);

    /// <summary>The policy for changing one subscription. Allows operators and the subscription's customer.</summary>
    public const string ChangeOwn = nameof(ChangeOwn);

    /// <summary>The policy for tests, checks, retries and replays. Allows helpdesk, operators and the customer.</summary>
    public const string Troubleshoot = nameof(Troubleshoot);

    // Only these policies admit the role application. Whatever uses one must limit that role by ApplicationRules.
    public const string ViewStatusOrApplication = nameof(ViewStatusOrApplication);
    public const string OperateOrApplication = nameof(OperateOrApplication);
    public const string ChangeOwnOrApplication = nameof(ChangeOwnOrApplication);
    public const string TroubleshootOrApplication = nameof(TroubleshootOrApplication);

    private const string Application = nameof(ApiRole.Application);

    private static readonly string[] TroubleshooterRoles = [nameof(ApiRole.Helpdesk), nameof(ApiRole.Operator)];

    private static readonly string[] ViewerRoles = [nameof(ApiRole.Support), .. TroubleshooterRoles];

    public static void AddWebhookPolicies(this IServiceCollection services) => services.AddAuthorizationBuilder()
        .AddPolicy(SendEvents, p => p.RequireRole(nameof(ApiRole.Sender), nameof(ApiRole.Operator)))
        .AddPolicy(ViewStatus, p => p.RequireAssertion(CanViewStatus))
        .AddPolicy(ViewAll, p => p.RequireRole(ViewerRoles))
        .AddPolicy(Operate, p => p.RequireRole(nameof(ApiRole.Operator)))
        .AddPolicy(ViewOwn, CustomerOr(ViewerRoles))
        .AddPolicy(Troubleshoot, CustomerOr(TroubleshooterRoles))
        .AddPolicy(ChangeOwn, CustomerOr(nameof(ApiRole.Operator)))
        .AddPolicy(ViewStatusOrApplication, p => p.RequireAssertion(c => CanViewStatus(c) || IsApplication(c.User)))
        .AddPolicy(OperateOrApplication, p => p.RequireRole(nameof(ApiRole.Operator), Application))
        .AddPolicy(ChangeOwnOrApplication, CustomerOr(nameof(ApiRole.Operator), Application))
        .AddPolicy(TroubleshootOrApplication, CustomerOr([.. TroubleshooterRoles, Application]));

    /// <summary>Whether <paramref name="user"/> may view learners' data in all subscriptions.</summary>
    public static bool CanViewAll(ClaimsPrincipal user) => Array.Exists(ViewerRoles, user.IsInRole);

    public static bool IsApplication(ClaimsPrincipal user) => user.IsInRole(Application);

    /// <summary>Whether the role may sign in to the dashboard, which shows learners' data.</summary>
    public static bool CanSignIn(ApiRole role) => ViewerRoles.Contains(role.ToString());

    private static Action<AuthorizationPolicyBuilder> CustomerOr(params string[] roles) =>
        policy => policy.RequireAuthenticatedUser().AddRequirements(new CustomerAccessHandler.Requirement(roles));

    private static bool CanViewStatus(AuthorizationHandlerContext context) =>
        context.User.IsInRole(nameof(ApiRole.Operator))
        || (
            context.Resource is HttpContext http
            && HttpMethods.IsGet(http.Request.Method)
            && (context.User.IsInRole(nameof(ApiRole.Reader)) || CanViewAll(context.User)));
}
