using Microsoft.Extensions.Diagnostics.HealthChecks;
using Webhook.Cli;
using Webhook.Messages;
using Webhook.Outbox;
using Webhook.Persistence;

namespace Webhook.Cluster.Hosting;

/// <summary>Creates the outbox's tables, starts its dispatcher, and reports whether the database and the cluster work.</summary>
internal sealed partial class Relay : BackgroundService, IHealthCheck
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);

    /// <summary>Longer than the final checkpoint may take, and shorter than the ten seconds that Docker waits.</summary>
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(8);

    private readonly RelaySettings _settings;
    private readonly LessonEventSender _sender;
    private readonly ILogger<Relay> _log;
    private readonly OutboxTable _table;
    private readonly OutboxDispatcher _dispatcher;
    private volatile bool _isClusterUsable;

    public Relay(RelaySettings settings, LessonEventSender sender, ILogger<Relay> log, ILogger<LessonOutbox> outboxLog)
    {
        _settings = settings;
        _sender = sender;
        _log = log;
        _table = settings.Database.CreateTable(settings.Keep, log);
        _dispatcher = new OutboxDispatcher(
            _table, new LessonOutbox([_table], outboxLog), sender, autoResend: true, DispatchTimes.Default, outboxLog);
    }

    /// <summary>Null if the relay is ready. Gives no details, because the health routes need no key.</summary>
    private string? Problem => (_dispatcher.IsDatabaseUsable, _isClusterUsable) switch
    {
        (false, _) => "The relay cannot use its database. See its log.",
        (_, false) => "The relay cannot use the cluster. Check WEBHOOK_URL and WEBHOOK_KEY, and see its log.",
        _ when _dispatcher.LacksReceipts => "The relay is getting no receipts for its events. See its log.",
        _ => null,
    };

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken) =>
        Task.FromResult(Problem is { } problem ? HealthCheckResult.Unhealthy(problem) : HealthCheckResult.Healthy());

    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        // Cancelling a command can block while the database is silent. Stopping early loses nothing, and the lease expires.
        var stopping = Task.Run(async () =>
        {
            await base.StopAsync(cancellationToken);
            await _dispatcher.StopAsync(cancellationToken);
        }, CancellationToken.None);
        await stopping.WaitAsync(StopTimeout, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public override void Dispose()
    {
        base.Dispose();
        _dispatcher.Dispose();
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) => BackgroundLoops.WaitAsync(
        [WatchClusterAsync(stoppingToken), RunDispatcherAsync(stoppingToken), LogWhenReadyAsync(stoppingToken)], stoppingToken);

    private async Task RunDispatcherAsync(CancellationToken stopping)
    {
        LogConnecting(_settings.Database.Description);
        string? logged = null;
        while (await TryCreateTablesAsync(stopping) is { } error)
        {
            if (error != logged)
            {
                LogDatabaseFailed(_table.DatabaseName, error);
            }

            logged = error;
            await Task.Delay(CheckInterval, stopping);
        }

        await _dispatcher.StartAsync(CancellationToken.None);
        // The host does not know the dispatcher, and would not notice its crash.
        await _dispatcher.ExecuteTask!.WaitAsync(stopping);
    }

    private async Task LogWhenReadyAsync(CancellationToken stopping)
    {
        while (Problem is not null)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(100), stopping);
        }

        LogReady(_table.DatabaseName, _settings.Cluster.Url, _settings.Keep);
    }

    private async Task<string?> TryCreateTablesAsync(CancellationToken stopping)
    {
        try
        {
            await _table.CreateAsync(stopping);
            return null;
        }
        catch (OutboxSetupException e)
        {
            return e.Message;
        }
        catch (Exception e)
        {
            stopping.ThrowIfCancellationRequested();
            var sql = _settings.Database.Dialect;
            return DatabaseFault.IsSchemaError(e)
                ? $"{e.Message.Split('\n')[0]}. Run this SQL as the database's owner, and grant the relay SELECT, INSERT, UPDATE "
                    + $"and DELETE on both tables: {sql.CreateTable} {sql.CreateKeptTable}"
                : $"{e.Message.TrimEnd('.')}. {e.InnerException?.Message}";
        }
    }

    /// <summary>A relay without events or without the lease would not notice a wrong URL or key.</summary>
    private async Task WatchClusterAsync(CancellationToken stopping)
    {
        string? logged = null;
        while (true)
        {
            try
            {
                // Needs the same role as sending, and stores no checkpoint.
                await _sender.ReadCheckpointAsync("relay-readiness", stopping);
                _isClusterUsable = true;
                if (logged is not null)
                {
                    LogClusterAvailable();
                }

                logged = null;
            }
            catch (Exception e) when (!stopping.IsCancellationRequested)
            {
                _isClusterUsable = false;
                if (e.Message != logged)
                {
                    LogClusterFailed($"{e.Message}{DescribeQuotedKey()}");
                }

                logged = e.Message;
            }

            await Task.Delay(CheckInterval, stopping);
        }
    }

    /// <summary>The quotes are not removed, because the nodes may have got the same key with its quotes.</summary>
    private string DescribeQuotedKey() => _settings.Cluster.ApiKey is { } key && EnvironmentValue.Unquote(key) != key
        ? " The value of WEBHOOK_KEY is enclosed in quotes, which Docker's --env-file keeps. Remove the quotes."
        : "";

    [LoggerMessage(LogLevel.Information, "Connecting to the {Location}")]
    private partial void LogConnecting(string location);

    [LoggerMessage(LogLevel.Information, "Relay is ready. Sending from {Database} to {Url}, and keeping events for {Keep}")]
    private partial void LogReady(string? database, string? url, TimeSpan keep);

    [LoggerMessage(LogLevel.Warning, "Cannot open or create the outbox in {Database}; will retry. {Error}")]
    private partial void LogDatabaseFailed(string? database, string error);

    [LoggerMessage(LogLevel.Warning, "Cannot use the cluster, so events stay in the outbox; will retry. {Error}")]
    private partial void LogClusterFailed(string error);

    [LoggerMessage(LogLevel.Information, "The cluster is available again")]
    private partial void LogClusterAvailable();
}
