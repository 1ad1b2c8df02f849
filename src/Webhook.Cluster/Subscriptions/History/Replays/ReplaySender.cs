using System.Diagnostics;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Clustering;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using Webhook.Messages;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>Requeues one replay's past events in order, except for those that are dropped or erased meanwhile.</summary>
/// <remarks>
/// <c>readAt</c> is the subscription's latest record when the search for the events started. The replay of a time range waits out
/// shard moves, database outages and a large backlog, since it can continue in the background.
/// </remarks>
internal sealed class ReplaySender(
    SubscriptionClient client, PastEvents history, NodeShutdown shutdown, string id, long? readAt, ReplayProgress progress)
{
    public static readonly CommandRejected ShuttingDown = new(CommandError.Unavailable, null, "The node is shutting down.");

    /// <summary>The maximum number of replay commands in flight. They arrive in order and share journal writes.</summary>
    private const int MaxInFlight = 32;

    /// <summary>
    /// The reply timeout of background replays. It is long, because a subscription that is moving or waiting for the database may
    /// still execute the command and reply late.
    /// </summary>
    private static readonly TimeSpan BackgroundTimeout = TimeSpan.FromMinutes(2);

    /// <summary>How long background replays wait for a reply before they check whether the command was lost.</summary>
    private static readonly TimeSpan LossCheckInterval = TimeSpan.FromSeconds(2);

    private static readonly CommandRejected Lost = new(CommandError.Unavailable, null, SubscriptionClient.TimeoutDetail);

    /// <summary>Retries per event, one second apart, while the subscription is moving or the database is unavailable.</summary>
    private const int MaxRetries = 60;

    /// <summary>How many skipped events an error names.</summary>
    private const int MaxNamed = 20;

    /// <summary>How long a caller waits in total for events with the same id to be delivered.</summary>
    private static readonly TimeSpan MaxIdWait = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>How far the journal's order can differ from the order of the events' times.</summary>
    private static readonly TimeSpan MaxDisorder = TimeSpan.FromMinutes(1);

    private readonly List<long> _skipped = [];
    private readonly Stopwatch _idWait = new();
    private Removals _removals = new(readAt, new RemovedEvents());
    private CommandRejected? _stop;

    /// <summary>The earliest time among the events that were read, but not queued.</summary>
    private DateTimeOffset _firstLeft = DateTimeOffset.MaxValue;

    /// <summary>Called for each event that was queued, or that was in the queue already.</summary>
    public Action<EventAccepted>? OnQueued { get; init; }

    /// <summary>The subscription's generation when a time range replay began.</summary>
    public int? Generation { get; init; }

    private bool IsRange => progress.Rest is not null;

    /// <returns>The rejection that stopped the replay or that names skipped events; null if all were queued.</returns>
    public async Task<CommandRejected?> QueueAsync(IAsyncEnumerable<ReplayableEvent> events)
    {
        await foreach (var batch in events.Chunk(MaxInFlight))
        {
            _stop ??= progress.IsTakenOver ? ReplayTracker.TakenOver : null;
            if (_stop is null)
            {
                if (IsRange)
                {
                    // An exception leaves this estimate.
                    SetRest(Earlier(_firstLeft, batch[0].Position.At) - MaxDisorder);
                }

                await SendAsync(Array.FindAll(batch, e => !IsRemoved(e.Event.EventId, e.Event.At)));
            }
            else if (IsRange && batch[0].Position.At - MaxDisorder <= _firstLeft)
            {
                // Read on, to find where the rest of the range starts.
                _firstLeft = Earlier(_firstLeft, batch.Min(e => e.Position.At));
            }
            else
            {
                break;
            }
        }

        SetRest(_firstLeft);
        return _stop ?? (_skipped.Count == 0 ? null : DescribeSkipped());
    }

    private static DateTimeOffset Earlier(DateTimeOffset a, DateTimeOffset b) => a < b ? a : b;

    private void SetRest(DateTimeOffset since)
    {
        if (progress.Rest is { } rest && rest.Includes(since))
        {
            progress.Rest = rest with { Since = since };
        }
    }

    private async Task SendAsync(ReplayableEvent[] batch)
    {
        var commands = Array.ConvertAll(batch, e => new ReplayDeliveredEvent(id, e.Event.EventId, e.Event.Payload)
        {
            ReadAt = _removals.CheckedAt,
            Generation = Generation,
            AcceptedAt = e.Event.At == default ? null : e.Event.At,
            Number = e.Event.Number,
            IsInRange = IsRange,
        });
        var chained = commands.Select((c, i) => IsRange && i > 0 ? c with { After = commands[i - 1].EventId } : c);
        var replies = await AskAsync(chained);
        for (var i = 0; i < batch.Length; i++)
        {
            // After a stop, the remaining replies still count.
            var reply = _stop is null ? await SettleAsync(commands[i], replies[i]) : replies[i];
            if (reply.Rejection is { } rejection)
            {
                NoteRejection(batch[i], rejection);
            }
            else if (reply.Value is { NotFound.Count: 0 } done)
            {
                progress.Add(done);
                OnQueued?.Invoke(batch[i].Event);
            }

            if (_stop is null && _skipped.Count == 0)
            {
                progress.Position = batch[i].Position;
            }
        }
    }

    private void NoteRejection(ReplayableEvent left, CommandRejected rejection)
    {
        _firstLeft = Earlier(_firstLeft, left.Position.At);
        if (rejection.Is(ReplayRules.IdInUse))
        {
            _skipped.Add(left.Event.Number);
        }
        else
        {
            _stop ??= rejection;
        }
    }

    private bool IsRemoved(string eventId, DateTimeOffset? acceptedAt) =>
        readAt is { } record && _removals.Events.Contains(eventId, acceptedAt, record);

    private async Task<Result<Replayed>[]> AskAsync(IEnumerable<ReplayDeliveredEvent> commands)
    {
        var asks = commands.Select(c => client.AskAsync(c, CancellationToken.None, IsRange ? BackgroundTimeout : null)).ToArray();
        var all = Task.WhenAll(asks);
        var isOvertaken = false;
        while (IsRange && !await all.EndsWithinAsync(LossCheckInterval))
        {
            if (isOvertaken)
            {
                return Array.ConvertAll<Task<Result<Replayed>>, Result<Replayed>>(
                    asks, ask => ask.IsCompletedSuccessfully ? ask.Result : Lost);
            }

            // A subscription replies in order. If it replies to a later command, the earlier ones have died with its node.
            isOvertaken = await client.ConfirmStateAsync(id, CancellationToken.None) is null;
        }

        return await all;
    }

    /// <summary>Repeats a command until its reply is final. An event that was removed meanwhile is not found.</summary>
    private async Task<Result<Replayed>> SettleAsync(ReplayDeliveredEvent command, Result<Replayed> reply)
    {
        var retries = 0;
        var hasWaitedForRoom = false;
        while (reply.Rejection is { } rejection)
        {
            if (IsRange && shutdown.Begun.IsCancellationRequested)
            {
                return ShuttingDown;
            }

            if (progress.IsTakenOver)
            {
                return ReplayTracker.TakenOver;
            }

            if (rejection.Is(ReplayRules.NoRoomYet))
            {
                // The first attempt may only have lacked its predecessor.
                await Task.Delay(hasWaitedForRoom ? PollInterval : TimeSpan.Zero, CancellationToken.None);
                hasWaitedForRoom = true;
            }
            else if (rejection.Is(ReplayRules.Outdated) && await CatchUpWithRemovalsAsync(command))
            {
                if (IsRemoved(command.EventId, command.AcceptedAt))
                {
                    return new Replayed(0, [command.EventId]);
                }

                command = command with { ReadAt = _removals.CheckedAt };
            }
            else if (rejection.Is(ReplayRules.IdInUse)
                && (IsRange || _idWait.Elapsed < MaxIdWait)
                && await IsIdBeingFreedAsync(command))
            {
                _idWait.Start();
                await Task.Delay(PollInterval, CancellationToken.None);
                _idWait.Stop();
            }
            else if (rejection.Reason == CommandError.Unavailable && IsRange && retries++ < MaxRetries)
            {
                // The first attempt may have failed long ago, together with the rest of its batch.
                await Task.Delay(TimeSpan.FromSeconds(retries == 1 ? 0 : 1), CancellationToken.None);
            }
            else
            {
                break;
            }

            reply = (await AskAsync([command]))[0];
        }

        return reply;
    }

    /// <summary>Returns false if the subscription did not reply, or was created empty since the replay started.</summary>
    private async Task<bool> CatchUpWithRemovalsAsync(ReplayDeliveredEvent command)
    {
        if (_removals.CheckedAt != command.ReadAt)
        {
            return true;
        }

        var reply = await client.AskAsync(new GetGenerationStart(id), CancellationToken.None);
        if (reply.Value is not { } start || start.Record > readAt)
        {
            return false;
        }

        _removals = new(start.Latest, await history.FindRemovedAsync(id, start, readAt!.Value + 1, CancellationToken.None));
        return true;
    }

    private CommandRejected DescribeSkipped() => ReplayRules.IdInUse with
    {
        Detail = "Some events have the same id as a queued or parked event, so replay them once that event is delivered: "
            + string.Join(", ", _skipped.Take(MaxNamed).Select(number => $"#{number}"))
            + (_skipped.Count > MaxNamed ? " and more." : "."),
    };

    /// <summary>Whether the other event with this id has left the subscription, or is on its way to the endpoint.</summary>
    private async Task<bool> IsIdBeingFreedAsync(ReplayDeliveredEvent command)
    {
        // In this order, a delivery between the two queries cannot look like an event that is stuck.
        var subscription = await client.AskAsync(new GetSubscription(command.SubscriptionId), CancellationToken.None);
        var other = await client.AskAsync(new GetEvent(command.SubscriptionId, command.EventId), CancellationToken.None);
        return !shutdown.Begun.IsCancellationRequested && other.Value switch
        {
            { Held: null } => true,
            { Held: { State: EventFilter.Undelivered, NextDueAt: null } } => subscription.Value?.Phase == Phase.Delivering,
            _ => false,
        };
    }

    /// <summary>The events that were dropped or erased during a replay, up to the record <paramref name="CheckedAt"/>.</summary>
    private sealed record Removals(long? CheckedAt, RemovedEvents Events);
}
