using Webhook.Cluster.Api;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Hosting.Options;
using Webhook.Cluster.Security;
using Webhook.Cluster.Security.Encryption;

namespace Webhook.Cluster.Hosting;

/// <summary>Configures the HTTP server and the host that runs a node's services.</summary>
internal static class HostSetup
{
    /// <summary>Sets Kestrel's listen address, limits and HTTPS certificate.</summary>
    public static void ConfigureWebhookServer(this WebApplicationBuilder builder, HttpOptions http) =>
        builder.WebHost.UseUrls(http.Url).ConfigureKestrel(ApiLimits.Configure).ConfigureKestrel((context, kestrel) =>
        {
            // Disable Kestrel's own reloading, which rereads changed files to no effect and logs an error if the key file is
            // written after the certificate. HttpsCertificate handles renewals.
            kestrel.Configure(context.Configuration.GetSection("Kestrel"), reloadOnChange: false);
            kestrel.ConfigureHttpsDefaults(https =>
                https.OnAuthenticate = (_, connection) =>
                    kestrel.ApplicationServices.GetRequiredService<HttpsCertificate>().Apply(connection));
        });

    /// <summary>Adds what all features share: the settings, the clock and the service that runs health checks.</summary>
    public static void AddWebhookHost(this IServiceCollection services, WebhookOptions options)
    {
        services.Configure<HostOptions>(host => host.ShutdownTimeout = NetworkSetup.ShutdownTimeout);
        services.AddSingleton(options).AddSingleton(options.Http).AddSingleton(options.Delivery);
        services.AddSingleton(TimeProvider.System);
        services.AddHealthChecks();
    }
}
