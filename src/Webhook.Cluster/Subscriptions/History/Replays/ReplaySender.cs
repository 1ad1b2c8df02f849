using System.Diagnostics;
using Webhook.Cluster.Clustering;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>Requeues delivered events, throttled so that the subscription's queue does not fill up.</summary>
internal sealed class ReplaySender(SubscriptionClient client, EventHistory history, DeliveryPolicy policy, NodeShutdown shutdown)
{
    /// <summary>The maximum number of replay commands in flight. They arrive in order and share journal writes.</summary>
    private const int MaxInFlight = 32;

    /// <summary>
    /// The reply timeout of background replays. It is long, because a subscription that is moving or waiting for the database may
    /// still execute the command and reply late.
    /// </summary>
    private static readonly TimeSpan BackgroundTimeout = TimeSpan.FromMinutes(2);

    /// <summary>Retries per event, one second apart, while the subscription is moving or the database is unavailable.</summary>
    private const int MaxRetries = 60;

    /// <summary>How many skipped events an error names.</summary>
    private const int MaxNamed = 20;

    /// <summary>How long a caller waits in total for events with the same id to be delivered.</summary>
    private static readonly TimeSpan MaxIdWait = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan IdPollInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Requeues delivered events in order, except for those that are dropped or erased meanwhile.</summary>
    /// <param name="id">The subscription id.</param>
    /// <param name="events">The events to replay.</param>
    /// <param name="readAt">The subscription's latest record when the search for the events started.</param>
    /// <param name="isBackground">
    /// Whether to wait out shard moves, database outages and a large backlog, since no caller is waiting.
    /// </param>
    /// <param name="queued">Called for each queued event.</param>
    /// <returns>The rejection that stopped the replay or that names skipped events; null if all were queued.</returns>
    public async Task<CommandRejected?> QueueAsync(
        string id, IAsyncEnumerable<EventAccepted> events, long? readAt, bool isBackground, Action<ReplayDeliveredEvent> queued)
    {
        var inFlight = new Queue<(ReplayDeliveredEvent Command, Task<Result<Replayed>> Reply)>();
        TimeSpan? timeout = isBackground ? BackgroundTimeout : null;
        // WaitForCapacityAsync keeps half the queue free. Events in flight or sent between checks use at most a quarter.
        var maxInFlight = Math.Clamp(policy.EventLimit / 8, 1, MaxInFlight);
        var checkInterval = Math.Clamp(policy.EventLimit / 8, 1, 500);
        var count = 0;
        var hasQueued = false;
        var skipped = new List<long>();
        var idWait = new Stopwatch();
        var removals = new Removals(readAt, new RemovedEvents());
        await foreach (var delivered in events)
        {
            count++;
            if (isBackground && count % checkInterval == 0)
            {
                await WaitForCapacityAsync(id);
            }

            var command = new ReplayDeliveredEvent(id, delivered.EventId, delivered.Payload)
            {
                ReadAt = readAt,
                AcceptedAt = delivered.At == default ? null : delivered.At,
                Number = delivered.Number,
            };
            inFlight.Enqueue((command, client.AskAsync(command, CancellationToken.None, timeout)));
            if (inFlight.Count == maxInFlight && await AwaitReplyAsync(inFlight.Dequeue()) is { } rejected)
            {
                return rejected;
            }
        }

        while (inFlight.TryDequeue(out var last))
        {
            if (await AwaitReplyAsync(last) is { } rejected)
            {
                return rejected;
            }
        }

        return skipped.Count == 0 ? null : DescribeSkipped(skipped, count);

        async Task<CommandRejected?> AwaitReplyAsync((ReplayDeliveredEvent Command, Task<Result<Replayed>> Reply) request)
        {
            var command = request.Command;
            var reply = await RetryAsync(command, await request.Reply);
            while (reply.Rejection == ReplayRules.Outdated)
            {
                if (removals.CheckedAt == command.ReadAt)
                {
                    if (await FindRemovalsAsync(id, readAt!.Value) is not { } latest)
                    {
                        break;
                    }

                    removals = latest;
                }

                if (removals.Events.Contains(command.EventId, command.AcceptedAt, readAt!.Value))
                {
                    return null;
                }

                command = command with { ReadAt = removals.CheckedAt };
                reply = await RetryAsync(command, await client.AskAsync(command, CancellationToken.None, timeout));
            }

            if (reply.Rejection == ReplayRules.IdInUse)
            {
                skipped.Add(command.Number);
                return null;
            }

            if (reply.Rejection is { } rejected)
            {
                return hasQueued ? rejected with { Detail = $"Only some events were queued. {rejected.Detail}" } : rejected;
            }

            hasQueued = true;
            queued(command);
            return null;
        }

        async Task<Result<Replayed>> RetryAsync(ReplayDeliveredEvent command, Result<Replayed> reply)
        {
            for (var i = 0;
                isBackground
                    && i < MaxRetries
                    && reply.Rejection is { Reason: CommandError.Unavailable }
                    && !shutdown.Begun.IsCancellationRequested;
                i++)
            {
                await Task.Delay(TimeSpan.FromSeconds(1), CancellationToken.None);
                reply = await client.AskAsync(command, CancellationToken.None, timeout);
            }

            while (reply.Rejection == ReplayRules.IdInUse
                && (isBackground || idWait.Elapsed < MaxIdWait)
                && await IsIdBeingFreedAsync(command))
            {
                idWait.Start();
                await Task.Delay(IdPollInterval, CancellationToken.None);
                reply = await client.AskAsync(command, CancellationToken.None, timeout);
                idWait.Stop();
            }

            return reply;
        }
    }

    /// <summary>Returns null if the subscription did not reply, or was created empty after <paramref name="readAt"/>.</summary>
    private async Task<Removals?> FindRemovalsAsync(string id, long readAt)
    {
        var reply = await client.AskAsync(new GetGenerationStart(id), CancellationToken.None);
        if (reply.Value is not { } start || start.Record > readAt)
        {
            return null;
        }

        return new Removals(start.Latest, await history.FindRemovedAsync(id, start, readAt + 1, CancellationToken.None));
    }

    private static CommandRejected DescribeSkipped(List<long> skipped, int total) => ReplayRules.IdInUse with
    {
        Detail = $"Queued {total - skipped.Count} of {total} events. Each of the others has the same id as a queued or parked "
            + "event, so replay it once that event is delivered: "
            + string.Join(", ", skipped.Take(MaxNamed).Select(number => $"#{number}"))
            + (skipped.Count > MaxNamed ? " and more." : "."),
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

    /// <summary>Waits while the queue is more than half full and still being delivered, to leave room for new events.</summary>
    private async Task WaitForCapacityAsync(string id)
    {
        while (!shutdown.Begun.IsCancellationRequested
            && await client.AskAsync(new GetSubscription(id), CancellationToken.None)
                is { Value: { Phase: Phase.Delivering or Phase.Waiting } view }
            && view.Undelivered + view.Parked > policy.EventLimit / 2)
        {
            await Task.Delay(TimeSpan.FromSeconds(1), CancellationToken.None);
        }
    }

    /// <summary>The events that were dropped or erased during a replay, up to the record <paramref name="CheckedAt"/>.</summary>
    private sealed record Removals(long? CheckedAt, RemovedEvents Events);
}
