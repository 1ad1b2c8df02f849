using System.Security.Claims;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Components.Endpoints;
using Webhook.Domain.Commands;
using RouteData = Microsoft.AspNetCore.Components.RouteData;

namespace Webhook.Cluster.Security;

/// <summary>
/// Authorizes access to the customer portal. Staff are authorized by role; a customer can access only their own subscription's
/// page and the resources that the page needs.
/// </summary>
internal sealed class CustomerAccessHandler : AuthorizationHandler<CustomerAccessHandler.Requirement>
{
    protected override Task HandleRequirementAsync(AuthorizationHandlerContext context, Requirement requirement)
    {
        if (Array.Exists(requirement.Roles, context.User.IsInRole) || IsOwn(context.Resource, context.User))
        {
            context.Succeed(requirement);
        }

        return Task.CompletedTask;
    }

    private static bool IsOwn(object? resource, ClaimsPrincipal user) =>
        resource switch
        {
            // The Blazor connection grants nothing by itself: every read and change over it is authorized separately.
            HttpContext http when http.Request.Path.StartsWithSegments("/_blazor", StringComparison.Ordinal) => CustomerSession
                .GetSubscriptions(user).Any(),
            HttpContext http => IsOwnPage(
                http.GetEndpoint()?.Metadata.GetMetadata<ComponentTypeMetadata>()?.Type,
                http.GetRouteValue(nameof(ICustomerPage.Id)), user),
            RouteData route => IsOwnPage(route.PageType, route.RouteValues.GetValueOrDefault(nameof(ICustomerPage.Id)), user),
            SubscriptionView view => FindChecked(user, view.Id) is { } session
                && CustomerSession.GetLink(session)!.Generation == view.Generation,
            _ => false,
        };

    private static bool IsOwnPage(Type? page, object? shown, ClaimsPrincipal user) =>
        typeof(ICustomerPage).IsAssignableFrom(page) && FindChecked(user, shown as string) is not null;

    private static ClaimsIdentity? FindChecked(ClaimsPrincipal user, string? subscription) =>
        CustomerSession.Find(user, subscription) is { } session && !CustomerSession.IsUnchecked(session) ? session : null;

    /// <summary>The requirement behind the policies that also allow customers, such as <see cref="Policies.ViewOwn"/>.</summary>
    /// <param name="Roles">The roles that have access without a portal link.</param>
    internal sealed record Requirement(string[] Roles) : IAuthorizationRequirement;
}

/// <summary>Marks a page that the subscription's customer may open.</summary>
internal interface ICustomerPage
{
    /// <summary>The subscription id, taken from the page's route.</summary>
    string Id { get; }
}
