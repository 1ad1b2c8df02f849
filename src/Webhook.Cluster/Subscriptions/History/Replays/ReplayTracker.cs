using System.Collections.Concurrent;
using System.Security.Cryptography;
using Akka.Actor;
using Akka.Cluster;
using Webhook.Cluster.Actors;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;
using Webhook.Persistence;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>Keeps the stored status of this node's time range replays current, and reads the status of any node's.</summary>
public sealed class ReplayTracker(ReplayTable table, SubscriptionClient client, IServiceProvider services, TimeProvider clock)
{
    internal static readonly CommandRejected TakenOver = new(
        CommandError.Conflict, null, "The replay was continued on another node.");

    /// <summary>The most replays that a subscription keeps. The oldest gives way.</summary>
    private const int MaxKept = 20;

    private static readonly CommandRejected NotFound = new(
        CommandError.NotFound, "replay",
        "The replay was not found. It may have been dismissed or replaced, or ended by a cancellation.");

    private static readonly TimeSpan SaveInterval = TimeSpan.FromSeconds(1);

    /// <summary>How often a replay that is waiting shows that it is still running.</summary>
    private static readonly TimeSpan IdleSaveInterval = TimeSpan.FromSeconds(15);

    /// <summary>A live member's replay can stay marked as running if an outage or a failover has lost its last write.</summary>
    internal static readonly TimeSpan MaxSilence = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan FinishedListedFor = TimeSpan.FromDays(1);

    /// <summary>This node's running replays, by subscription id.</summary>
    private readonly ConcurrentDictionary<string, ReplayProgress> _running = new(StringComparer.Ordinal);

    private Akka.Cluster.Cluster Cluster => Akka.Cluster.Cluster.Get(services.GetRequiredService<ActorSystem>());

    public async Task<Result<ReplayList>> ListAsync(string id, CancellationToken cancellation)
    {
        var view = await client.AskAsync(new GetSubscription(id), cancellation);
        if (view.IsRejected)
        {
            return view.Rejection;
        }

        var finishedAfter = (clock.GetUtcNow() - FinishedListedFor).UtcTicks;
        var listed = (await ReadAsync(id, cancellation))
            .Where(row => IsCurrent(row, view.Value) && (row.State != ReplayStatus.Finished || row.UpdatedAt > finishedAfter));
        return new ReplayList([.. listed.Select(row => row.ToStatus())]);
    }

    /// <summary>Forgets a replay that is not running, and returns its last status.</summary>
    public async Task<Result<ReplayStatus>> DismissAsync(string id, string replayId, CancellationToken cancellation)
    {
        var found = await FindEndedAsync(id, replayId, cancellation);
        if (found.IsRejected)
        {
            return found.Rejection;
        }

        await table.DeleteAsync(found.Value);
        return found.Value.ToStatus();
    }

    /// <summary>Returns a replay of the current generation, unless it is running.</summary>
    internal async Task<Result<StoredReplay>> FindEndedAsync(string id, string replayId, CancellationToken cancellation)
    {
        var view = await client.AskAsync(new GetSubscription(id), cancellation);
        if (view.IsRejected)
        {
            return view.Rejection;
        }

        var replay = (await ReadAsync(id, cancellation)).Find(row => row.Id == replayId && IsCurrent(row, view.Value));
        if (replay is null)
        {
            return NotFound;
        }

        return replay.State == ReplayStatus.Running ? AlreadyRunning(replay.Queued) : replay;
    }

    /// <summary>Takes the subscription's turn on this node, until <see cref="Release"/>. Returns null if it was free.</summary>
    internal CommandRejected? Reserve(string id, ReplayProgress progress) =>
        _running.GetOrAdd(id, progress) is var other && ReferenceEquals(other, progress) ? null : AlreadyRunning(other.Queued);

    internal void Release(string id) => _running.TryRemove(id, out _);

    internal List<string> ListRunningIds() => [.. _running.Values.Select(progress => progress.ReplayId).OfType<string>()];

    internal StoredReplay Create(string id, int generation, ReplayRange range) => new()
    {
        Subscription = id,
        Id = RandomNumberGenerator.GetHexString(8, lowercase: true),
        Generation = generation,
        Since = range.Since.UtcTicks,
        Until = range.Until.UtcTicks,
        OnlyFiltered = range.OnlyFiltered ? 1 : 0,
        RestSince = range.Since.UtcTicks,
        StartedAt = clock.GetUtcNow().UtcTicks,
    };

    /// <summary>Stores a replay as running on this node, and deletes the replays that it replaces.</summary>
    internal async Task<Result<StoredReplay>> BeginAsync(StoredReplay replay, ReplayProgress progress)
    {
        var others = (await ReadAsync(replay.Subscription, CancellationToken.None)).FindAll(row => row.Id != replay.Id);
        if (others.Find(row => row.State == ReplayStatus.Running && row.Generation == replay.Generation) is { } running)
        {
            return AlreadyRunning(running.Queued);
        }

        var self = Cluster.SelfUniqueAddress;
        var begun = replay with
        {
            Run = replay.Run + 1,
            Node = $"{self.Address.Host}:{self.Address.Port}",
            NodeUid = self.Uid,
            State = ReplayStatus.Running,
            Reason = null,
            UpdatedAt = clock.GetUtcNow().UtcTicks,
        };
        progress.ReplayId = begun.Id;
        progress.Range = begun.GetRange();
        if (!await table.TrySaveAsync(begun))
        {
            return TakenOver;
        }

        // A replay that is continued skips the start of its range, so it cannot stand in for another replay.
        var kept = others.Where(row => row.Generation >= begun.Generation && row.State != ReplayStatus.Finished)
            .Where(row => begun.Run > 1 || !begun.Covers(row))
            .Take(MaxKept - 1);
        foreach (var replaced in others.Except(kept))
        {
            await table.DeleteAsync(replaced);
        }

        return begun;
    }

    /// <summary>Stores the progress until <paramref name="work"/> has ended.</summary>
    internal async Task FollowAsync(StoredReplay replay, ReplayProgress progress, Task work)
    {
        while (!await work.EndsWithinAsync(SaveInterval))
        {
            var current = replay.With(progress);
            if (current != replay || clock.GetUtcNow().UtcTicks - replay.UpdatedAt > IdleSaveInterval.Ticks)
            {
                replay = await SaveAsync(current, progress) ?? replay;
            }
        }
    }

    internal Task EndAsync(StoredReplay replay, ReplayProgress progress, CommandRejected? stop, bool inBackground)
    {
        var ended = replay with { State = ReplayStatus.Finished, InBackground = inBackground ? 1 : 0 };
        if (stop == ReplaySender.ShuttingDown)
        {
            ended = ended with { State = ReplayStatus.Interrupted };
        }
        else if (stop is not null)
        {
            ended = ended with { State = ReplayStatus.Stopped, Reason = stop.Detail };
        }

        return SaveAsync(ended.With(progress), progress);
    }

    private static bool IsCurrent(StoredReplay replay, SubscriptionView view) =>
        replay.Generation == view.Generation && view.Phase != Phase.Cancelled;

    private static CommandRejected AlreadyRunning(int queued) => new(
        CommandError.Conflict, null,
        $"A time range replay is already running ({queued} events queued so far). Wait for it to finish.");

    /// <summary>Returns null if the database is unavailable. The replay goes on, since an older position is safe.</summary>
    private async Task<StoredReplay?> SaveAsync(StoredReplay replay, ReplayProgress progress)
    {
        var saved = replay with { UpdatedAt = clock.GetUtcNow().UtcTicks };
        try
        {
            progress.IsTakenOver |= !await table.TrySaveAsync(saved);
            return saved;
        }
        catch (Exception e) when (Database.IsFault(e))
        {
            return null;
        }
    }

    /// <summary>Reads a subscription's replays, and marks those that nothing runs any more as interrupted.</summary>
    private async Task<List<StoredReplay>> ReadAsync(string id, CancellationToken cancellation)
    {
        // A replay that starts or ends during the read is running either before or after it.
        var before = _running.GetValueOrDefault(id);
        var rows = await table.ListAsync(id, cancellation);
        var after = _running.GetValueOrDefault(id);
        return rows.ConvertAll(
            row => row.State == ReplayStatus.Running && !IsRunning(row) ? row with { State = ReplayStatus.Interrupted } : row);

        bool IsRunning(StoredReplay row)
        {
            if (row.NodeUid == Cluster.SelfUniqueAddress.Uid)
            {
                return before?.ReplayId == row.Id || after?.ReplayId == row.Id;
            }

            return Cluster.State.Members.Any(m => m.UniqueAddress.Uid == row.NodeUid && m.Status != MemberStatus.Down)
                && clock.GetUtcNow().UtcTicks - row.UpdatedAt < MaxSilence.Ticks;
        }
    }
}
