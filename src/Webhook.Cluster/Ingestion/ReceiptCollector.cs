using Akka.Actor;
using Webhook.Messages;

namespace Webhook.Cluster.Ingestion;

/// <summary>Sends one HTTP request's events to the gateway, collects their receipts and stops.</summary>
internal sealed class ReceiptCollector : UntypedActor, IWithTimers
{
    /// <summary>The start of each collector's actor name, by which <see cref="RetryTrigger"/> finds them all.</summary>
    public const string NamePrefix = "receipt-collector-";

    /// <summary>The limit on the whole wait, the same as for a single event.</summary>
    internal static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Once an event has been stored, the wait ends after this long without a receipt. The database is working, so the remaining
    /// subscriptions are probably moving to another node, and should not delay the other receipts.
    /// </summary>
    internal static readonly TimeSpan StragglerTimeout = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);

    private readonly Action<IReadOnlyList<RenderedEvent>, IActorRef> _send;
    private readonly IReadOnlyList<RenderedEvent> _events;
    private readonly TaskCompletionSource<Receipt?[]> _done;
    private readonly TimeProvider _clock;
    private readonly bool _awaitsStragglers;
    private readonly Receipt?[] _receipts;

    /// <summary>The index of the event in flight, by its ids.</summary>
    private readonly Dictionary<(string SubscriptionId, string EventId), int> _awaited;

    /// <summary>
    /// For each event, the index of the next one with the same ids; 0 if there is none. Receipts carry only the ids, so such
    /// events are sent one at a time.
    /// </summary>
    private readonly int[] _next;

    private readonly long _startedAt;
    private long _lastReceiptAt;
    private bool _hasStored;

    /// <param name="send">Sends events to a <see cref="LessonGateway"/>, with the actor that gets their receipts.</param>
    /// <param name="events">At least one event.</param>
    /// <param name="done">Gets the receipts in the events' order, with null for each that did not arrive in time.</param>
    /// <param name="clock">Measures the timeouts.</param>
    /// <param name="awaitsStragglers">Whether to ignore <see cref="StragglerTimeout"/>.</param>
    public ReceiptCollector(
        Action<IReadOnlyList<RenderedEvent>, IActorRef> send, IReadOnlyList<RenderedEvent> events,
        TaskCompletionSource<Receipt?[]> done, TimeProvider clock, bool awaitsStragglers)
    {
        _awaitsStragglers = awaitsStragglers;
        (_send, _events, _done, _clock, _startedAt) = (send, events, done, clock, clock.GetTimestamp());
        (_receipts, _next, _awaited) = (new Receipt?[events.Count], new int[events.Count], new(events.Count));
        for (var i = events.Count - 1; i >= 0; i--)
        {
            _next[i] = _awaited.GetValueOrDefault(IdsOf(events[i]));
            _awaited[IdsOf(events[i])] = i;
        }
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        _send(_awaited.Count == _events.Count ? _events : [.. _awaited.Values.Order().Select(i => _events[i])], Self);
        Timers.StartPeriodicTimer(nameof(CheckTimeouts), CheckTimeouts.Instance, CheckInterval);
    }

    protected override void PostStop() => _done.TrySetResult(_receipts);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Receipt receipt when _awaited.Remove((receipt.SubscriptionId, receipt.EventId), out var index):
                Collect(index, receipt);
                break;
            case RetryPending:
                _lastReceiptAt = _clock.GetTimestamp();
                // A retry can cause a second receipt, which must not be taken for that of the next event with the same ids.
                _send([.. _awaited.Values.Where(i => _next[i] == 0).Order().Select(i => _events[i])], Self);
                break;
            case CheckTimeouts:
                if (_clock.GetElapsedTime(_startedAt) >= Timeout
                    || (_hasStored && !_awaitsStragglers && _clock.GetElapsedTime(_lastReceiptAt) >= StragglerTimeout))
                {
                    Context.Stop(Self);
                }

                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private static (string, string) IdsOf(RenderedEvent rendered) => (rendered.SubscriptionId, rendered.EventId);

    private void Collect(int index, Receipt receipt)
    {
        _receipts[index] = receipt;
        _lastReceiptAt = _clock.GetTimestamp();
        _hasStored |= receipt is not Rejected;
        if (_next[index] is > 0 and var next)
        {
            _awaited[IdsOf(_events[next])] = next;
            _send([_events[next]], Self);
        }
        else if (_awaited.Count == 0)
        {
            Context.Stop(Self);
        }
    }

    internal sealed record CheckTimeouts : INoSerializationVerificationNeeded
    {
        public static readonly CheckTimeouts Instance = new();
    }
}
