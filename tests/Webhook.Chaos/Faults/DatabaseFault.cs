using Webhook.Chaos.Fleet;
using Webhook.Chaos.Report;
using Webhook.Harness.Waiting;

namespace Webhook.Chaos.Faults;

/// <summary>Injects a fault into PostgreSQL, and removes the second server afterwards.</summary>
internal sealed class DatabaseFault(DatabasePair servers, NodeFleet fleet, PlannedFault step) : IAsyncDisposable
{
    /// <summary>
    /// How long an asynchronous standby lags before the primary crashes: several heartbeats, but less than <c>PassivateAfter</c>,
    /// because a passivated subscription cannot be repaired from memory.
    /// </summary>
    public static readonly TimeSpan Lag = TimeSpan.FromSeconds(6);

    /// <summary>
    /// How long a synchronous standby is down before the primary crashes. A subscription's write and then its shard's write must
    /// time out before the subscription recovers a record that only the primary has.
    /// </summary>
    private static readonly TimeSpan StandbyDowntime = TimeSpan.FromSeconds(45);

    /// <summary>How long the new primary is alone, and how long both primaries then run. Nodes recheck their servers every 2 s.</summary>
    private static readonly TimeSpan PrimaryPhase = TimeSpan.FromSeconds(8);

    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(60);

    private static readonly TimeSpan RecoveryLimit = TimeSpan.FromSeconds(60);

    private DateTimeOffset _standbyStoppedAt;

    public bool IsFailover => step.Kind is not (FaultKind.Database or FaultKind.ReadOnly);

    public bool IsLossy => step.Kind == FaultKind.AsyncFailover;

    /// <summary>How many journal records the promoted standby lacked; null without an asynchronous failover.</summary>
    public long? LostRecords { get; private set; }

    /// <inheritdoc cref="FaultRecord.StandbyGap"/>
    public (DateTimeOffset From, DateTimeOffset To)? StandbyGap { get; private set; }

    private bool IsEvenPick => step.Pick % 2 == 0;

    /// <summary>Starts the standby in advance, because its base backup takes seconds. Returns null if there is no step.</summary>
    public static async Task<DatabaseFault?> PrepareAsync(DatabasePair servers, NodeFleet fleet, PlannedFault? step)
    {
        if (step is null)
        {
            return null;
        }

        if (step.Kind is not (FaultKind.Database or FaultKind.ReadOnly))
        {
            await servers.StartStandbyAsync(isSynchronous: step.Kind is FaultKind.Failover or FaultKind.StandbyDownFirst or FaultKind.SilentPrimary);
        }

        return new(servers, fleet, step);
    }

    /// <summary>Stops an asynchronous standby once it has every commit so far. Later commits will be lost.</summary>
    public async Task StartLagAsync(CancellationToken cancellation)
    {
        if (IsLossy)
        {
            await CatchUpAsync(cancellation);
            await StopStandbyAsync();
        }
    }

    public async Task<StepOutcome> InjectAsync(CancellationToken cancellation)
    {
        await Task.Delay(step.Pause, cancellation);
        switch (step.Kind)
        {
            case FaultKind.AsyncFailover:
                await Task.Delay(Lag, cancellation);
                LostRecords = await JournalAuditor.CountWrittenSinceAsync(servers.ConnectionString, _standbyStoppedAt, cancellation);
                await FailOverToStoppedStandbyAsync(cancellation);
                break;
            case FaultKind.StandbyDownFirst:
                await StopStandbyAsync();
                await Task.Delay(StandbyDowntime, cancellation);
                await FailOverToStoppedStandbyAsync(cancellation);
                break;
            case FaultKind.Failover:
                await servers.FailOverAsync(step.Duration, keepAddress: IsEvenPick, cancellation);
                break;
            case FaultKind.OldPrimaryReturns:
                return await FailOverAndReturnAsync(cancellation);
            case FaultKind.SilentPrimary:
                return await FailOverSilentlyAsync(cancellation);
            case FaultKind.ReadOnly:
                await servers.Primary.SetReadOnlyAsync(true);
                await Task.Delay(step.Duration, cancellation);
                await servers.Primary.SetReadOnlyAsync(false);
                break;
            default:
                await (IsEvenPick ? servers.Primary.StopAsync() : servers.Primary.KillAsync());
                await Task.Delay(step.Duration, cancellation);
                await servers.Primary.StartAsync();
                break;
        }

        return new(DateTimeOffset.UtcNow);
    }

    public ValueTask DisposeAsync() => servers.RemoveOtherAsync();

    private async Task CatchUpAsync(CancellationToken cancellation)
    {
        var position = await Sql.ScalarAsync<string>(servers.ConnectionString, "SELECT pg_current_wal_lsn()::text", cancellation);
        await Eventually.TrueAsync(
            () => Sql.ScalarAsync<bool>(servers.Other!.ConnectionString, $"SELECT pg_last_wal_replay_lsn() >= '{position}'", cancellation),
            () => "the standby has caught up",
            CatchUpTimeout,
            cancellation);
    }

    private async Task StopStandbyAsync()
    {
        await servers.StopStandbyAsync();
        _standbyStoppedAt = DateTimeOffset.UtcNow;
    }

    private async Task FailOverToStoppedStandbyAsync(CancellationToken cancellation)
    {
        await servers.Primary.KillAsync();
        StandbyGap = (_standbyStoppedAt, DateTimeOffset.UtcNow);
        await servers.FailOverAsync(step.Duration, keepAddress: IsEvenPick, cancellation);
    }

    private async Task<StepOutcome> FailOverSilentlyAsync(CancellationToken cancellation)
    {
        int[] port = [servers.PrimaryPort];
        await Task.WhenAll(fleet.Nodes.Select(node => fleet.Network!.SilenceAsync(node.Index, port)));
        await servers.FailOverAsync(step.Duration, keepAddress: false, cancellation);
        var promoted = DateTimeOffset.UtcNow;
        var healed = await fleet.HealedAsync(cancellation);
        await Task.WhenAll(fleet.Nodes.Select(node => fleet.Network!.UnsilenceAsync(node.Index)));
        return new(promoted, healed - promoted <= RecoveryLimit ? null : $"The nodes were not ready {RecoveryLimit.TotalSeconds:0} s after the promotion.");
    }

    /// <summary>A graceful shutdown sends every commit to the standby, so only writes to the old primary can be lost.</summary>
    private async Task<StepOutcome> FailOverAndReturnAsync(CancellationToken cancellation)
    {
        await CatchUpAsync(cancellation);
        var old = servers.Primary;
        await old.StopAsync();
        var stopped = DateTimeOffset.UtcNow;
        await servers.FailOverAsync(step.Duration, keepAddress: false, cancellation);
        await fleet.HealedAsync(cancellation);
        await Task.Delay(PrimaryPhase, cancellation);
        await old.StartAsync();
        await Task.Delay(PrimaryPhase, cancellation);
        var written = await JournalAuditor.CountWrittenSinceAsync(old.ConnectionString, stopped, cancellation);
        await old.KillAsync();
        return new(DateTimeOffset.UtcNow, written == 0 ? null : $"Nodes wrote {written} records to the old primary.");
    }
}
