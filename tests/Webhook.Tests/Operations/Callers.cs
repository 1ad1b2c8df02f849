using System.Security.Claims;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Security;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Operations;

internal static class Callers
{
    public static Caller Anonymous => new(Via.Link, () => Task.FromResult(new ClaimsPrincipal()));

    public static Caller Staff(ApiRole role) => OnPage(
        new ClaimsIdentity([new Claim(ClaimTypes.Name, "staff"), new Claim(ClaimTypes.Role, $"{role}")], Session.SchemeName));

    public static Caller CustomerOf(SubscriptionView view) => OnPage(
        CustomerSession.Create(
            new CustomerLink(view.Id, view.Generation, "ops", 0), DateTimeOffset.MaxValue, DateTimeOffset.UtcNow));

    private static Caller OnPage(ClaimsIdentity session) =>
        new(Via.Dashboard, () => Task.FromResult(new ClaimsPrincipal(session)));
}
