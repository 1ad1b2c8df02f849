using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Components.Endpoints;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Security;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Dashboard;

/// <summary>
/// Redirects page URLs that end in punctuation to the intended page. Chat and email clients often include a trailing full stop or
/// bracket in a link.
/// </summary>
internal static partial class TrailingPunctuationRedirect
{
    /// <summary>Matches trailing punctuation, literal or percent-encoded.</summary>
    [GeneratedRegex(
        @"(?:[.,;:!)\]}>'""*]|%2C|%3B|%3A|%21|%29|%5D|%7D|%3E|%27|%22|%2A|%C2%BB|%E2%80%(?:99|9D|A6))+$",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex Punctuation { get; }

    /// <summary>Adds the redirect for dashboard pages and for URLs that match no route.</summary>
    public static void UseTrailingPunctuationRedirect(this IApplicationBuilder app) => app.Use(async (context, next) =>
    {
        var address = PageForms.UrlFor(context, context.Request.Path.ToUriComponent() + context.Request.QueryString);
        var trimmed = Punctuation.Replace(address, "");
        if (trimmed.Length < address.Length
            && PageForms.IsLocal(trimmed)
            && IsPage(context)
            && !await IsPartOfIdAsync(context, address[trimmed.Length..]))
        {
            context.Response.Redirect(trimmed);
            return;
        }

        await next(context);
    });

    private static bool IsPage(HttpContext context) =>
        HttpMethods.IsGet(context.Request.Method)
        && context.Request.Headers.Accept.ToString().Contains("text/html", StringComparison.OrdinalIgnoreCase)
        && (context.GetEndpoint() is not { } endpoint || endpoint.Metadata.GetMetadata<ComponentTypeMetadata>() is not null);

    /// <summary>
    /// Whether trailing full stops are part of the subscription id. Only staff requests trigger a lookup, so anonymous users
    /// cannot find out which ids exist.
    /// </summary>
    private static async Task<bool> IsPartOfIdAsync(HttpContext context, string end)
    {
        if (context.GetRouteValue(nameof(ICustomerPage.Id)) is not string id
            || context.Request.QueryString.HasValue
            || end.Trim('.').Length > 0)
        {
            return false;
        }

        return Policies.CanViewAll(context.User)
            ? await context.RequestServices.GetRequiredService<SubscriptionClient>()
                .AskAsync(new GetSubscription(id), context.RequestAborted)
                is not { Rejection.Reason: CommandError.NotFound }
            : CustomerSession.Find(context.User, id.TrimEnd('.')) is null || CustomerSession.Find(context.User, id) is not null;
    }
}
