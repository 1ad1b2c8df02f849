using Webhook.Cluster.Actors;
using Webhook.Cluster.Checkpoints;
using Webhook.Cluster.Hosting.Options;
using Webhook.Cluster.Mail;
using Webhook.Cluster.Repair;
using Webhook.Cluster.Security;
using Webhook.Cluster.Subscriptions;
using Webhook.Cluster.Subscriptions.Rejections;
using Webhook.Cluster.Subscriptions.Retention;
using Webhook.Cluster.Sweeps;
using Webhook.Domain;

namespace Webhook.Cluster.Hosting;

/// <summary>Lists the periodic jobs, which start after the actor system and stop before it.</summary>
internal static class SweepSetup
{
    /// <summary>Starts the background sweeps. With delivery off, none of them deletes data or sends email.</summary>
    public static void AddWebhookSweeps(this IServiceCollection services, WebhookOptions options)
    {
        services.AddSingleton<SweepTable>()
            .AddHostedService<WakeSweep>()
            .AddHostedService<FailoverRepair>()
            .AddHostedService(s => s.GetRequiredService<ConfirmedChanges>())
            .AddHostedService<OutboxGauges>()
            .AddHostedService<RejectionResolver>()
            .AddHostedService<RejectionReconciler>();
        if (!options.Delivery.Enabled)
        {
            return;
        }

        services.AddHostedService(s => s.GetRequiredService<RetentionSweep>())
            .AddHostedService<RetentionGauge>()
            .AddExpirySweep<AuditTable>(Sweep.Audit, _ => options.Persistence.Audit)
            .AddExpirySweep<CheckpointTable>(Sweep.Checkpoints, _ => CheckpointTable.Lifetime)
            .AddExpirySweep<RejectionTable>(Sweep.Rejections, RejectionTable.GetLifetime);
        if (options.Mail.IsOn)
        {
            services.AddHostedService(s => s.GetRequiredService<MailSweep>());
        }
    }

    /// <summary>Avoids <c>AddHostedService</c>, which ignores a second service of the same type.</summary>
    private static IServiceCollection AddExpirySweep<TTable>(
        this IServiceCollection services, Sweep sweep, Func<DeliveryPolicy, TimeSpan> lifetime)
        where TTable : IExpiringTable =>
        services.AddSingleton<IHostedService>(s => ActivatorUtilities.CreateInstance<ExpirySweep>(
            s, sweep, s.GetRequiredService<TTable>(), lifetime(s.GetRequiredService<DeliveryPolicy>())));
}
