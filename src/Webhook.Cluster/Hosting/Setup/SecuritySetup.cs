using Microsoft.AspNetCore.Authorization;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Hosting.Options;
using Webhook.Cluster.Security;
using Webhook.Cluster.Security.Encryption;
using Webhook.Domain.Commands;
using Webhook.Persistence;

namespace Webhook.Cluster.Hosting;

/// <summary>Registers secret encryption, authentication, authorization, rate limiting and auditing.</summary>
internal static class SecuritySetup
{
    /// <summary>Adds the security services. The first encryption key is created before the node serves requests.</summary>
    public static IServiceCollection AddWebhookSecurity(
        this IServiceCollection services, WebhookOptions options, Database database)
    {
        var keys = new KeyRing(options.Secrets, ConnectionStrings.FolderPath(options.Persistence), database);
        keys.AddTo(services);
        services.AddSingleton(keys).AddHostedService<KeyRingInitializer>();
        services.AddSingleton(s => new SecretVault(
            () => keys.Load(s.GetRequiredService<ILoggerFactory>()), s.GetRequiredService<TimeProvider>()));
        services.AddSingleton(options.Remoting.Tls).AddSingleton<HttpsCertificate>();
        services.AddSingleton(new ApiKeyRing(options.ApiKeys)).AddSingleton<CustomerLinks>().AddSingleton<LinkRevocations>();
        services.AddSessions(hasKeys: options.ApiKeys.Length > 0);
        services.AddSingleton<AuditTable>().AddSingleton<AuditWriter>()
            .AddHostedService(s => s.GetRequiredService<AuditWriter>());
        services.DisableAutomaticForwarding();
        services.AddSingleton<RequestLimiter>();
        services.AddSingleton(new SecureCookies(options.Http.PublicUrl)).AddWebhookAuthentication();
        services.AddWebhookPolicies();
        return services.AddSingleton<IAuthorizationHandler, CustomerAccessHandler>();
    }

    private static void AddSessions(this IServiceCollection services, bool hasKeys)
    {
        services.AddSingleton<SignOutTable>().AddSingleton<SignOuts>().AddSingleton<SetupCookie>();
        services.AddSingleton(s => ActivatorUtilities.CreateInstance<SessionValidator>(
            s,
            (string id, CancellationToken cancellation) =>
                s.GetRequiredService<SubscriptionClient>().AskAsync(new GetSubscription(id), cancellation)));
        if (hasKeys)
        {
            services.AddHostedService(s => s.GetRequiredService<SignOuts>());
        }
    }
}
