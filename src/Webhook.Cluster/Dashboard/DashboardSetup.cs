using Microsoft.AspNetCore.Components.Authorization;
using MudBlazor.Services;
using Webhook.Cluster.Dashboard.Branding;
using Webhook.Cluster.Dashboard.Docs;
using Webhook.Cluster.Dashboard.Links;
using Webhook.Cluster.Dashboard.Overview;
using Webhook.Cluster.Dashboard.SignIn;
using Webhook.Cluster.Dashboard.Subscription;
using Webhook.Cluster.Mail;
using Webhook.Cluster.Security;
using Webhook.Delivery;
using Webhook.Domain;

namespace Webhook.Cluster.Dashboard;

/// <summary>
/// The operators' pages: services and routes. They ask the services that the API asks, and hold no rules of their own.
/// </summary>
internal static class DashboardSetup
{
    /// <summary>Adds what pages need beside the API.</summary>
    public static IServiceCollection AddWebhookDashboard(
        this IServiceCollection services, DashboardOptions options, SignInOptions people)
    {
        services.AddSingleton(people).AddOpenIdSignIn(people);
        services.AddSingleton(Brand.Of(options));
        services.AddSingleton(s => ReceiverGuide.Of(
            OwnSettings.PhrasesOf(
                s.GetRequiredService<DeliveryPolicy>(), s.GetRequiredService<DeliveryOptions>(),
                s.GetRequiredService<MailOptions>())));
        services.AddRazorComponents().AddInteractiveServerComponents();
        services.AddMudServices();
        services.AddCascadingAuthenticationState();
        services.AddScoped<AuthenticationStateProvider, SessionWatch>();
        services.AddScoped<OperatorActions>();
        services.AddScoped<Drafts>();
        services.AddSingleton<ClusterOverview>();
        services.AddSingleton<ContactVerification>();
        services.AddScoped<SubscriptionPageService>();
        services.AddAntiforgery(forms =>
        {
            forms.Cookie.Name = "webhook-form";
            // As the session's: without it, a page that is opened from another site would replace the cookie, and with it the
            // forms of all other tabs.
            forms.Cookie.SameSite = SameSiteMode.Lax;
            forms.Cookie.SecurePolicy = CookieSecurePolicy.SameAsRequest;
            // The pages' policy says who may frame them.
            forms.SuppressXFrameOptionsHeader = true;
        });
        return services;
    }

    /// <summary>
    /// Finds scripts and styles: beside the program after a publish, else where the packages and the sources are.
    /// </summary>
    public static void FindWebhookAssets(this WebApplicationBuilder builder)
    {
        builder.WebHost.UseStaticWebAssets();
        // For whoever edits them while the node runs, it would add a route that answers any unknown path but to GET with 405.
        builder.Configuration["ReloadStaticAssetsAtRuntime"] = bool.FalseString;
    }

    /// <summary>Maps the pages and what they are made of.</summary>
    public static void MapWebhookDashboard(this WebApplication app)
    {
        app.MapStaticAssets();
        Logo.Map(app);
        DocsEndpoints.Map(app);
        SignInEndpoints.Map(app);
        CustomerLinkEndpoints.Map(app);
        StatementDownload.Map(app);
        app.MapRazorComponents<App>()
            .AddInteractiveServerRenderMode(server => server.ContentSecurityFrameAncestorsPolicy = null)
            .WithMetadata(PageMetadata.Instance)
            .RequireAuthorization(Policies.Own);
    }
}
