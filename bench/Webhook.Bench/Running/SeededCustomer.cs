using System.Globalization;
using System.Text;
using Webhook.Bench.Processes;
using Webhook.Domain;
using Webhook.Domain.Events;
using Webhook.Messages;

namespace Webhook.Bench.Running;

/// <summary>
/// One subscription's history of evenly spaced, delivered events. Event <c>n</c> is accepted in record <c>2n</c>, and delivered
/// in the next record. Every learner has ten results.
/// </summary>
internal sealed class SeededCustomer
{
    private const int ResultsPerLearner = 10;
    private const int MaxEventsPerSummary = 1_000;
    private const int SummarizedWeeks = 12;
    private const int DeduplicationIds = 1_000;
    private const int EventsAfterSnapshot = 10;

    private static readonly TimeSpan PostTime = TimeSpan.FromMilliseconds(80);

    /// <summary>Summarized events reuse these ids, because creating tens of millions would take minutes.</summary>
    private static readonly string[] SummarizedIds = [.. Enumerable.Range(0, 4_096).Select(_ => Guid.NewGuid().ToString())];

    private readonly int _index;
    private readonly long _summarized;
    private readonly long _last;
    private readonly HistoryShape _shape;
    private readonly DateTimeOffset _end;
    private readonly SubscriptionCreated _created;
    private readonly LearnerHash[] _hashes;

    public SeededCustomer(int index, HistoryShape shape, SubscriptionSettings settings, DateTimeOffset end)
    {
        _index = index;
        _shape = shape;
        _end = end;
        _summarized = (long)(shape.Events[index] * shape.SummarizedPerEvent);
        _last = _summarized + shape.Events[index];
        _created = new SubscriptionCreated(1, settings, AcceptedAt(1));
        _hashes = new LearnerHash[Math.Max(1, _last / ResultsPerLearner)];
        Id = EventIds.Subscription(index);
    }

    public string Id { get; }

    public SubscriptionListRow ListRow => new(Id, _created.Settings.Host, nameof(Phase.Idle), 0, 0, null, 1, (2 * _last) + 1)
    {
        LastDeliveredAt = AcceptedAt(_last) + PostTime,
        Facts = new ListedFacts(IsEndpointWorking: true, 0, 0, default, default),
    };

    public static string EmailOf(long subscription, long learner) =>
        string.Create(CultureInfo.InvariantCulture, $"learner-{learner}@customer-{subscription}.example.com");

    /// <summary>Returns the records, oldest first. As after a sweep, the first summary replaces the creation.</summary>
    public IEnumerable<(long Number, SubscriptionEvent Record)> Records()
    {
        if (_summarized == 0)
        {
            yield return (1, _created);
        }

        var size = Math.Clamp(_summarized / SummarizedWeeks, 1, MaxEventsPerSummary);
        for (var first = 1L; first <= _summarized; first += size)
        {
            yield return (first == 1 ? 1 : 2 * first, Summarize(first, Math.Min(_summarized, first + size - 1)));
        }

        for (var number = _summarized + 1; number <= _last; number++)
        {
            var (id, at) = (EventId(number), AcceptedAt(number));
            yield return (2 * number, new EventAccepted(id, at, Payload(number)) { Number = number });
            var attempt = new AttemptRecord(
                id, 2 * number, at, PostTime.TotalMilliseconds, Outcome.Delivered, 200, null, EndpointBodies.Success(), false);
            var delivery = new EventDelivered(attempt with { Number = number }, ResetsRetries: true);
            yield return ((2 * number) + 1, new EventsDelivered([delivery], at + PostTime));
        }
    }

    /// <summary>Returns a recent state, with the deduplication window that the subscription would have had.</summary>
    public SubscriptionSnapshot Snapshot()
    {
        var last = Math.Max(_summarized + 1, _last - EventsAfterSnapshot);
        var window = new List<DeduplicationEntry>();
        for (var number = Math.Max(1, last - DeduplicationIds + 1); number <= last; number++)
        {
            var id = EventId(number);
            var payload = number > _summarized ? Payload(number) : Encoding.UTF8.GetBytes(Id + id);
            window.Add(new DeduplicationEntry(id, PayloadHash.Compute(payload.Span), AcceptedAt(number), 2 * number));
        }

        var state = SubscriptionRules.Apply(SubscriptionState.Initial, _created) with
        {
            LastRecord = (2 * last) + 1,
            LastPosition = 2 * last,
            LastNumber = last,
            Delivered = last,
            DeliveredAt = AcceptedAt(last) + PostTime,
            FollowUpsFrom = 2,
            Deduplication = DeduplicationWindow.Restore(window),
        };
        return new SubscriptionSnapshot(state, []);
    }

    private EventsSummarized Summarize(long first, long last)
    {
        var events = new EventSummary[last - first + 1];
        for (var number = first; number <= last; number++)
        {
            var at = AcceptedAt(number);
            events[number - first] = new EventSummary(number, EventId(number))
            {
                AcceptedAt = at,
                DeliveredAt = at + PostTime,
                Learner = HashOf(number % _hashes.Length),
            };
        }

        return new EventsSummarized(events, AcceptedAt(first));
    }

    private LearnerHash HashOf(long learner)
    {
        if (_hashes[learner] == default)
        {
            _hashes[learner] = LearnerHash.From(new LearnerKey(EmailOf(_index, learner), LearnerId(learner)));
        }

        return _hashes[learner];
    }

    private ReadOnlyMemory<byte> Payload(long number)
    {
        var (sample, learner) = (SampleEvent.Of(Id, number), number % _hashes.Length);
        var user = sample.User with { Id = LearnerId(learner), Email = EmailOf(_index, learner) };
        return LessonPayload.Render(sample with { User = user });
    }

    private DateTimeOffset AcceptedAt(long number)
    {
        var payloadsFrom = _end - _shape.PayloadPeriod;
        return number > _summarized
            ? payloadsFrom + (_shape.PayloadPeriod * ((double)(number - _summarized - 1) / (_last - _summarized)))
            : payloadsFrom - (TimeSpan.FromDays(7 * SummarizedWeeks) * ((double)(_summarized - number + 1) / _summarized));
    }

    private string LearnerId(long learner) => string.Create(CultureInfo.InvariantCulture, $"{_index}-{learner}");

    private string EventId(long number) => number > _summarized
        ? string.Create(CultureInfo.InvariantCulture, $"{number:x8}-0000-4000-8000-{_index:x12}")
        : SummarizedIds[number % SummarizedIds.Length];
}
