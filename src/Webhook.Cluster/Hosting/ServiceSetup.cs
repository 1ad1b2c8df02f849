using Akka.Actor;
using Akka.Cluster;
using Akka.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Checkpoints;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Dashboard.Branding;
using Webhook.Cluster.Hosting.Options;
using Webhook.Cluster.Ingestion;
using Webhook.Cluster.Mail;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Security;
using Webhook.Cluster.Security.Encryption;
using Webhook.Cluster.Subscriptions;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Cluster.Subscriptions.Learners;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Cluster.Subscriptions.Rejections;
using Webhook.Cluster.Subscriptions.Retention;
using Webhook.Cluster.Sweeps;
using Webhook.Cluster.Telemetry;
using Webhook.Delivery;
using Webhook.Delivery.Transformations;
using Webhook.Domain;
using Webhook.Persistence;

namespace Webhook.Cluster.Hosting;

/// <summary>Registers a node's services other than its actors.</summary>
internal static class ServiceSetup
{
    /// <summary>
    /// The longest delay of POSTs after failed writes. Matches the default retry interval; by then, operators will have noticed
    /// the database outage.
    /// </summary>
    private static readonly TimeSpan MaxWriteBackoff = TimeSpan.FromMinutes(5);

    /// <summary>Adds the HTTP client and the queue that deliver events to endpoints.</summary>
    public static IServiceCollection AddWebhookDelivery(this IServiceCollection services, DeliveryOptions options)
    {
        var checks = services.AddHealthChecks();
        if (options.Enabled)
        {
            checks.Add(new("delivery", s => (PostQueue)s.GetRequiredService<IPostQueue>(), null, [HealthSetup.Ready]));
        }
        else
        {
            checks.AddCheck("delivery", () => HealthCheckResult.Degraded(DeliveryPolicy.DeliveryIsOff), [HealthSetup.Ready]);
        }

        return services.AddSingleton<INameResolver, SystemNameResolver>()
            .AddSingleton(s => new EgressPolicy(
                s.GetRequiredService<DeliveryOptions>().AllowedNetworks, s.GetRequiredService<DeliveryOptions>().AllowHttp))
            .AddSingleton<ISecretDecryptor>(s => s.GetRequiredService<SecretVault>())
            .AddSingleton<IWebhookPoster, WebhookHttpClient>()
            .AddSingleton(s => new DeliveryLimiter(
                s.GetRequiredService<DeliveryOptions>().MaxInFlightPerNode,
                s.GetRequiredService<DeliveryOptions>().MaxInFlightPerHost, s.GetRequiredService<TimeProvider>()))
            .AddSingleton<IPostQueue, PostQueue>();
    }

    /// <summary>
    /// Adds cluster membership and reporting. The hosted services that join and leave the cluster are registered later, because
    /// they need the actor system.
    /// </summary>
    public static IServiceCollection AddWebhookClustering(this IServiceCollection services, WebhookOptions options) => services
        .AddSingleton(options.Cluster)
        .AddSingleton(options.Remoting)
        .AddSingleton<MemberTable>()
        .AddSingleton<JournalHealthCheck>()
        .AddSingleton<JoinStatus>()
        .AddSingleton<DatabaseLosses>()
        .AddSingleton(s => CheckpointTable.CreateRewind(s.GetRequiredService<TimeProvider>()))
        .AddSingleton<DatabaseEpoch>()
        .AddSingleton(s => ActivatorUtilities.CreateInstance<ClusterJoinService>(
            s,
            new Func<ActorSystem, CancellationToken, Task<HealthCheckResult>>(
                s.GetRequiredService<Prerequisites>().CheckBeforeJoinAsync)))
        .AddSingleton<NodeShutdown>()
        .AddSingleton<ISweepGate, MemberSweepGate>()
        .AddSingleton(s => ActivatorUtilities.CreateInstance<NodeState>(
            s, () => s.GetRequiredService<SubscriptionListWriter>().Lag))
        .AddSingleton<ClusterReports>()
        .AddSingleton(s =>
        {
            var region = s.GetRequiredService<IRequiredActor<SubscriptionActor>>();
            return new ClusterInspector(s.GetRequiredService<ActorSystem>(), () => region.ActorRef);
        });

    /// <summary>
    /// Adds the services that both the API and the dashboard use to send events and manage subscriptions. Pages have no business
    /// rules of their own, so both interfaces behave alike.
    /// </summary>
    public static IServiceCollection AddWebhookSubscriptions(this IServiceCollection services, WebhookOptions options) =>
        services
            .AddSingleton(
                new DeliveryPolicy(
                    options.Delivery.Interval, options.Delivery.Retries, options.Delivery.OutboxLimit,
                    options.Persistence.Retention, options.Delivery.AllowHttp)
                {
                    Statement = options.Persistence.Statement,
                    IsDeliveryEnabled = options.Delivery.Enabled,
                    LeavesOut = static (filter, e) =>
                        PayloadFilter.Evaluate(filter, e.Payload, e.EventId, e.SubscriptionId).LeavesOut,
                })
            .AddSingleton(MemoryBudget.ForProcess(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes))
            .AddSingleton(s => new SubscriptionDirectory(s.GetRequiredService<Database>(), () => HasJoined(s)))
            .AddSingleton(s => new StoppedActors(
                options.Delivery.Interval < MaxWriteBackoff ? options.Delivery.Interval : MaxWriteBackoff,
                s.GetRequiredService<MemoryBudget>()))
            .AddSingleton<SubscriptionClient>().AddSingleton<SettingsWriter>().AddSingleton<MemberVersions>()
            .AddSingleton<SubscriptionExporter>().AddSingleton<GatewayClient>()
            .AddSingleton(s => ActivatorUtilities.CreateInstance<LinkIssuer>(s, options.Http.PublicUrl ?? ""))
            .AddSingleton<EventHistory>().AddSingleton<EventSearch>().AddSingleton<Replayer>().AddSingleton<RejectionSearch>()
            .AddSingleton<LearnerJournal>()
            .AddSingleton<LearnerScan>().AddSingleton<LearnerFinder>().AddSingleton<LearnerErasure>()
            .AddSingleton<RefusedEvents>().AddSingleton<RecentEvents>().AddSingleton<EventCounter>()
            .AddSingleton<StatementReader>()
            .AddSingleton<OperationRunner>().AddSingleton<SubscriptionOperations>().AddSingleton<EventOperations>()
            .AddSingleton<CustomerOperations>().AddSingleton<ClusterOperations>().AddSingleton<RejectionOperations>()
            .AddHostedService<SubscriptionListBackfill>().AddHostedService<SubscriptionListGauges>();

    /// <summary>
    /// Adds email notifications for customers. The hosted service that sends them is registered later, and only if an SMTP server
    /// is configured.
    /// </summary>
    public static IServiceCollection AddWebhookMail(this IServiceCollection services, WebhookOptions options) =>
        services.AddSingleton(options.Mail).AddSingleton<CustomerOutageTable>().AddSingleton<ContactTable>()
            .AddSingleton<ContactVerification>()
            .AddSingleton<Func<MailServer>>(() => new MailServer(options.Mail, options.Http.PublicUrl!, options.Delivery.Enabled))
            .AddSingleton(s => new MailWriter(
                options.Mail, options.Http.PublicUrl ?? "", ToMailBrand(s.GetRequiredService<Brand>(), options)))
            .AddSingleton<MailSweep>().AddSingleton<TestMail>();

    /// <summary>Adds the services that access the database directly rather than through Akka.Persistence.</summary>
    public static IServiceCollection AddWebhookStorage(this IServiceCollection services) => services
        .AddSingleton<JournalReader>()
        .AddSingleton<JournalPruner>()
        .AddSingleton<LostRecords>()
        .AddSingleton<SweepTable>()
        .AddSingleton<CheckpointTable>().AddSingleton<CheckpointService>()
        .AddSingleton<RetentionSearch>()
        .AddSingleton<SubscriptionListTable>()
        .AddSingleton<SubscriptionListSearch>()
        .AddSingleton<SubscriptionListCounter>()
        .AddSingleton<SharedTotals>()
        .AddSingleton<UnresolvedRejections>()
        .AddSingleton<IRejectedSubscriptions>(s => s.GetRequiredService<UnresolvedRejections>())
        .AddSingleton<HashKeys>().AddSingleton<RejectionTable>()
        .AddSingleton<RejectionWriter>().AddHostedService(s => s.GetRequiredService<RejectionWriter>())
        .AddSingleton(s => new RejectionLog(
            s.GetRequiredService<RejectionWriter>().Add, s.GetRequiredService<TimeProvider>(),
            s.GetRequiredService<ILogger<RejectionLog>>()))
        .AddSingleton(s => new SubscriptionListWriter(
            s.GetRequiredService<SubscriptionListTable>().UpsertAsync, s.GetRequiredService<TimeProvider>(),
            s.GetRequiredService<ILogger<SubscriptionListWriter>>()))
        // Registered before the actor system, so that the writer stops after the actors and flushes their last updates.
        .AddHostedService(s => s.GetRequiredService<SubscriptionListWriter>());

    /// <summary>Starts the background sweeps. With delivery off, none of them deletes data or sends email.</summary>
    public static void AddWebhookSweeps(this IServiceCollection services, WebhookOptions options)
    {
        services.AddSingleton<RetentionSweep>().AddSingleton<OverdueSearch>().AddHostedService<WakeSweep>()
            .AddHostedService<FailoverRepair>().AddHostedService<RejectionResolver>().AddHostedService<RejectionReconciler>();
        if (!options.Delivery.Enabled)
        {
            return;
        }

        services.AddHostedService(s => s.GetRequiredService<RetentionSweep>())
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

    private static MailBrand ToMailBrand(Brand brand, WebhookOptions options) => new(
        brand.Name, options.Dashboard.SupportAddress, brand.Accent?.Light,
        brand.Logo is { } logo
            ? new MailLogo(logo.Bytes, logo.ContentType, $"{options.Http.PublicUrl?.TrimEnd('/')}{Logo.Path}")
            : null);

    private static bool HasJoined(IServiceProvider services) =>
        Akka.Cluster.Cluster.Get(services.GetRequiredService<ActorSystem>()).SelfMember.Status != MemberStatus.Removed;
}
