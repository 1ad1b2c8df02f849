using Microsoft.AspNetCore.Components.Authorization;
using Microsoft.AspNetCore.Components.Server.Circuits;
using MudBlazor.Services;
using Webhook.Cluster.Dashboard.Branding;
using Webhook.Cluster.Dashboard.Cluster;
using Webhook.Cluster.Dashboard.Docs;
using Webhook.Cluster.Dashboard.Learners;
using Webhook.Cluster.Dashboard.Links;
using Webhook.Cluster.Dashboard.Overview;
using Webhook.Cluster.Dashboard.SignIn;
using Webhook.Cluster.Dashboard.Subscription;
using Webhook.Cluster.Mail;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Security;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Delivery;
using Webhook.Domain;

namespace Webhook.Cluster.Dashboard;

/// <summary>
/// Registers the dashboard's services and routes. Pages use the same operations as the API and have no business rules.
/// </summary>
internal static class DashboardSetup
{
    public static IServiceCollection AddWebhookDashboard(
        this IServiceCollection services, DashboardOptions options, SignInOptions signIn, string? publicUrl)
    {
        services.AddSingleton(signIn).AddOpenIdSignIn(signIn, publicUrl);
        services.AddSingleton(Brand.From(options));
        services.AddSingleton(s => ReceiverGuide.Create(
            GuideSettings.GetReplacements(
                s.GetRequiredService<DeliveryPolicy>(), s.GetRequiredService<DeliveryOptions>(),
                s.GetRequiredService<MailOptions>())));
        // An expired page reloads. If it were resumed, it would resend its edits to components that no longer exist.
        services.AddRazorComponents().AddInteractiveServerComponents(pages => pages.PersistedCircuitInMemoryMaxRetained = 0);
        services.AddScoped<CircuitHandler, OrderedCircuitHandler>();
        services.AddMudServices();
        services.AddCascadingAuthenticationState();
        services.AddScoped<SessionRevalidator>();
        services.AddScoped<AuthenticationStateProvider>(s => s.GetRequiredService<SessionRevalidator>());
        services.AddScoped(s =>
        {
            var session = s.GetRequiredService<SessionRevalidator>();
            return new Caller(Via.Dashboard, session.GetUserAsync)
            {
                CheckUserAsync = session.CheckUserAsync,
                OnChange = s.GetRequiredService<LiveUpdates>().OnAction,
            };
        });
        services.AddScoped<LiveUpdates>();
        services.AddScoped<Drafts>();
        services.AddScoped<PageActions>();
        services.AddSingleton<IHttpContextFactory, EncodedFragments>();
        services.AddScoped<LearnerForm>();
        services.AddSingleton<ListedNames>();
        services.AddSingleton<ClusterOverview>().AddSingleton<ShardWatcher>().AddSingleton<OutboxWatcher>();
        services.AddAntiforgery(forms =>
        {
            forms.Cookie.Name = "webhook-form";
            // Lax, like the session cookie. With Strict, opening a page from another site would replace this cookie and
            // invalidate the forms in all other tabs.
            forms.Cookie.SameSite = SameSiteMode.Lax;
            forms.Cookie.SecurePolicy = CookieSecurePolicy.SameAsRequest;
            // The Content-Security-Policy already controls framing.
            forms.SuppressXFrameOptionsHeader = true;
        });
        return services;
    }

    /// <summary>
    /// Locates static assets: next to the executable when published, otherwise in the package and source folders.
    /// </summary>
    public static void FindWebhookAssets(this WebApplicationBuilder builder)
    {
        builder.WebHost.UseStaticWebAssets();
        // Hot reload would add a fallback route that returns 405 for any non-GET request to an unknown path.
        builder.Configuration["ReloadStaticAssetsAtRuntime"] = bool.FalseString;
    }

    /// <summary>Maps the pages, their form endpoints and the static assets.</summary>
    public static void MapWebhookDashboard(this WebApplication app)
    {
        // A page loads a dozen files anonymously, so a few visitors behind one IP address would exhaust its rate limit.
        app.MapStaticAssets().DisableRateLimiting();
        Logo.Map(app);
        DocsEndpoints.Map(app);
        SignInEndpoints.Map(app);
        CustomerLinkEndpoints.Map(app);
        StatementDownload.Map(app);
        app.MapRazorComponents<App>()
            .AddInteractiveServerRenderMode(server =>
            {
                server.ContentSecurityFrameAncestorsPolicy = null;
                // An open page keeps its own sessions. A refresh would give it those of the cookie, which all tabs share.
                server.ConfigureConnection = connection => connection.EnableAuthenticationRefresh = false;
            })
            .WithMetadata(PageMetadata.Instance)
            .RequireAuthorization(Policies.ViewOwn);
    }
}
