using Akka.Actor;
using Microsoft.AspNetCore.Authorization;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging.Console;
using Webhook.Cli;
using Webhook.Cli.Recovery;
using Webhook.Cluster.Api;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Hosting.Options;
using Webhook.Cluster.Mail;
using Webhook.Cluster.Problems;
using Webhook.Cluster.Security;
using Webhook.Cluster.Security.Encryption;
using Webhook.Cluster.Subscriptions.Learners;
using Webhook.Cluster.Subscriptions.Rejections;
using Webhook.Domain;
using Webhook.Domain.Verification;
using Webhook.Persistence;

namespace Webhook.Cluster.Hosting;

/// <summary>
/// The node of <c>database recover</c>: a single node with delivery off. Its heartbeats keep other nodes from bootstrapping a
/// cluster, and its actor system's name keeps nodes and senders from connecting.
/// </summary>
internal sealed class RecoveryNode : IRecoveryNode
{
    private const string SystemName = AuditChange.RecoveryName;

    /// <summary>
    /// Two hours, instead of an ordinary erasure's five minutes. A restored database has cold caches, and giving up on a large
    /// subscription would keep the whole cluster down.
    /// </summary>
    private const int MaxErasureWaits = 360;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan ReadyTimeout = TimeSpan.FromSeconds(90);

    private readonly string[] _settings;
    private readonly string _key;
    private readonly bool _isOpen;
    private readonly TaskCompletionSource<bool> _stopping = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private WebApplication? _node;

    private RecoveryNode(string[] settings, string key, bool isOpen)
    {
        _settings = settings;
        _key = key;
        _isOpen = isOpen;
        Verifier = Node.CreateVerifier(settings, Isolate);
    }

    public IDatabaseVerifier Verifier { get; }

    public Task<bool> Stopping => _stopping.Task;

    /// <inheritdoc cref="INodeHost.CreateRecoveryNode"/>
    public static IRecoveryNode Create(string[] settings, string key, bool isOpen) => new RecoveryNode(settings, key, isOpen);

    public async Task<Uri> StartAsync()
    {
        try
        {
            _node = Node.Create(_settings, ReplaceServices, adjust: Isolate);
            _node.Use(RejectSendersAsync);
            _node.Use(MarkOwnRequestAsync);
            await _node.StartAsync();
        }
        catch (Exception e) when (StartupError.Describe(e) is { } error)
        {
            throw new InvalidSettingsException(error);
        }

        var system = _node.Services.GetRequiredService<ActorSystem>();
        var shutdown = CoordinatedShutdown.Get(system);
        _node.Lifetime.ApplicationStopping.Register(() => _stopping.TrySetResult(shutdown.ShutdownReason is null));
        await WaitUntilReadyAsync(_node.Services, $"{Akka.Cluster.Cluster.Get(system).SelfAddress}");
        return new Uri(_node.Urls.First());
    }

    public Secret? ReadSecret(string id, string field, string encrypted) =>
        _node!.Services.GetRequiredService<SecretVault>().TryImport(id, field, encrypted);

    public async Task<IReadOnlyList<int>> EraseRejectionsAsync(IEnumerable<LearnerKey> learners)
    {
        var services = _node!.Services;
        var counts = await services.GetRequiredService<RejectionTable>().EraseEverywhereAsync(learners, CancellationToken.None);
        services.GetRequiredService<AuditWriter>().Add(
            AuditChange.RecoveryName, AuditNames.EraseLearner, target: null,
            $"learners: {counts.Count}, rejected events: {counts.Sum()}", isConfirmed: true);
        return counts;
    }

    public async Task RestoreOptOutAsync(AuditChange optOut)
    {
        var services = _node!.Services;
        var contacts = services.GetRequiredService<ContactTable>();
        if (await contacts.RestoreOptOutAsync(optOut.Subscription!, optOut.Detail!, optOut.At, CancellationToken.None))
        {
            services.GetRequiredService<AuditWriter>().Add(
                AuditChange.RecoveryName, AuditNames.OptOut, optOut.Subscription, optOut.Detail, isConfirmed: true);
        }
    }

    public void AuditImport(DateTimeOffset exportedAt) => _node!.Services.GetRequiredService<AuditWriter>()
        .Add(AuditChange.RecoveryName, AuditNames.Import, target: null, $"{exportedAt:O}", isConfirmed: true);

    public async Task MarkRecoveredAsync()
    {
        await _node!.Services.GetRequiredService<SignOuts>().AddAllStaffAsync();
        await RestoreMarker.ClearAsync(_node.Services.GetRequiredService<Database>(), CancellationToken.None);
    }

    public async ValueTask DisposeAsync()
    {
        if (_node is not null)
        {
            await _node.StopAsync();
            await _node.DisposeAsync();
        }
    }

    private static void ReplaceServices(IServiceCollection services)
    {
        LogOnlyErrors(services);
        services.AddSingleton(s => ActivatorUtilities.CreateInstance<LearnerErasure>(s, MaxErasureWaits));
    }

    private static void LogOnlyErrors(IServiceCollection services) => services
        .PostConfigure<ConsoleLoggerOptions>(console => console.LogToStandardErrorThreshold = LogLevel.Trace)
        .PostConfigure<LoggerFilterOptions>(filter =>
        {
            filter.MinLevel = LogLevel.Error;
            foreach (var rule in filter.Rules.Where(rule => rule.LogLevel < LogLevel.Error).ToList())
            {
                filter.Rules.Remove(rule);
            }
        });

    /// <summary>Covers events and checkpoints. Senders retry a 503.</summary>
    private static Task RejectSendersAsync(HttpContext context, RequestDelegate next)
    {
        var policies = context.GetEndpoint()?.Metadata.GetOrderedMetadata<IAuthorizeData>() ?? [];
        return policies.Any(data => data.Policy == Policies.SendEvents)
            ? Problem.Create(StatusCodes.Status503ServiceUnavailable, null, "The database is being recovered. Retry later.")
                .ExecuteAsync(context)
            : next(context);
    }

    /// <summary>Even without API keys, the audit log must tell the recovery's changes from the operator's corrections.</summary>
    private Task MarkOwnRequestAsync(HttpContext context, RequestDelegate next)
    {
        if (context.Request.Headers.Authorization == $"Bearer {_key}")
        {
            context.User = ApiKeyHandler.CreateUser(AuditChange.RecoveryName, ApiRole.Operator);
        }

        return next(context);
    }

    /// <summary>The ports are random, so that neither a sender nor a reverse proxy on this machine finds the node.</summary>
    private void Isolate(WebhookOptions options)
    {
        options.Http = new HttpOptions { Url = "http://127.0.0.1:0", PublicUrl = options.Http.PublicUrl };
        options.Remoting = new RemotingOptions { Port = 0 };
        options.Cluster = new ClusterOptions { SystemName = SystemName };
        options.Delivery.Enabled = false;
        options.SignIn = new SignInOptions();
        options.ApiKeys = _isOpen ? [] : [new ApiKeyOptions { Name = SystemName, Key = _key, Role = ApiRole.Operator }];
    }

    private async Task WaitUntilReadyAsync(IServiceProvider services, string self)
    {
        var clock = services.GetRequiredService<TimeProvider>();
        var heartbeats = new LiveHeartbeats(clock);
        var startedAt = clock.GetTimestamp();
        while (!Stopping.IsCompleted)
        {
            var health = await services.GetRequiredService<HealthCheckService>()
                .CheckHealthAsync(check => check.Tags.Contains(HealthSetup.Ready));
            if (health.Status != HealthStatus.Unhealthy)
            {
                return;
            }

            var problem = services.GetRequiredService<Prerequisites>().Problem;
            if (problem is not null || clock.GetElapsedTime(startedAt) > ReadyTimeout)
            {
                throw new RecoveryException(
                    problem ?? health.Entries.Values.First(check => check.Status == HealthStatus.Unhealthy).Description!);
            }

            var rows = await services.GetRequiredService<MemberTable>().ReadAsync(SeedNodePolicy.MemberWindow, default);
            if (heartbeats.Observe(rows.Where(row => row.Address != self)) is { Count: > 0 } live)
            {
                throw new RecoveryException(
                    $"These nodes are using the database: {string.Join(", ", live.Select(row => row.Address))}. Stop all nodes. "
                        + "If this is a restored backup, and they have been running on it, restore it again.");
            }

            await Task.Delay(PollInterval, clock);
        }

        throw new RecoveryException("The recovery was interrupted.");
    }
}
