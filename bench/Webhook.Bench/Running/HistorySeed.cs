using Npgsql;
using Webhook.Bench.Processes;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Domain;
using Webhook.Domain.Events;
using Webhook.Harness.Databases;
using Webhook.Messages;

namespace Webhook.Bench.Running;

/// <summary>Writes delivered events straight into the journal, in the node's formats. Every learner has ten results.</summary>
/// <param name="subscriptions">How many subscriptions <see cref="JournalSeed"/> has registered.</param>
/// <param name="eventsEach">The number of events with payloads in each subscription.</param>
/// <param name="weeks">The number of weekly summaries before them.</param>
internal sealed class HistorySeed(long subscriptions, int eventsEach, int weeks)
{
    private const int EventsPerSummary = 70;
    private const int ResultsPerLearner = 10;

    private readonly DateTimeOffset _now = DateTimeOffset.UtcNow;

    public static string EmailOf(long subscription, long learner) => $"learner-{learner}@customer-{subscription}.example.com";

    /// <summary>Interleaves the subscriptions, as traffic does, so that one subscription's records are spread over the table.</summary>
    public async Task WriteAsync(PostgresServer server, CancellationToken cancellation)
    {
        await using var connection = new NpgsqlConnection($"{server.ConnectionString};Pooling=false;Command Timeout=600");
        await connection.OpenAsync(cancellation);
        await using var copy = await connection.BeginBinaryImportAsync(
            "COPY journal (persistence_id, sequence_number, created, message, manifest, identifier, writer_uuid, deleted) FROM STDIN (FORMAT BINARY)", cancellation);
        // Record 1 has created the subscription.
        for (var record = 2; record < 2 + weeks + (2 * eventsEach); record++)
        {
            // Subscription 0 is active, and its actor would not know these records.
            for (var subscription = 1L; subscription < subscriptions; subscription++)
            {
                var content = record - 2 < weeks ? Summary(subscription, record - 2) : Record(subscription, record);
                await copy.WriteRowAsync(
                    cancellation, $"subscription-{EventIds.Subscription(subscription)}", (long)record, content.At.UtcTicks, JournalRecords.Table.Write(content),
                    JournalRecords.Table.ManifestOf(content), JournalSerializer.Number, "seed", false);
            }
        }

        await copy.CompleteAsync(cancellation);
    }

    private EventsSummarized Summary(long subscription, int week)
    {
        var at = _now.AddDays(-4 - (6.5 * (weeks - week)));
        var events = Enumerable.Range((week * EventsPerSummary) + 1, EventsPerSummary).Select(number => new EventSummary(number, EventId(subscription, number))
        {
            AcceptedAt = at.AddHours(2 * (number % EventsPerSummary)),
            DeliveredAt = at.AddHours(2 * (number % EventsPerSummary)).AddMilliseconds(80),
            Learner = LearnerHash.From(new LearnerKey(EmailOf(subscription, LearnerOf(number)), $"{subscription}-{LearnerOf(number)}")),
        });
        return new EventsSummarized([.. events], at);
    }

    /// <summary>Acceptances and deliveries alternate.</summary>
    private SubscriptionEvent Record(long subscription, int record)
    {
        var (index, isDelivery) = Math.DivRem(record - 2 - weeks, 2);
        var (number, at) = ((weeks * EventsPerSummary) + index + 1, _now.AddDays(-2.0 * (eventsEach - index) / eventsEach));
        var eventId = EventId(subscription, number);
        if (isDelivery == 1)
        {
            var attempt = new AttemptRecord(eventId, record - 1, at, 80, Outcome.Delivered, 200, null, null, false) { Number = number };
            return new EventsDelivered([new EventDelivered(attempt, RestoresBudget: true)], at);
        }

        var (sample, learner) = (SampleEvent.Of(EventIds.Subscription(subscription), number), LearnerOf(number));
        var user = sample.User with { Id = $"{subscription}-{learner}", Email = EmailOf(subscription, learner) };
        return new EventAccepted(eventId, at, LessonPayload.Render(sample with { User = user })) { Number = number };
    }

    private long LearnerOf(int number) => number % Math.Max(1, ((weeks * EventsPerSummary) + eventsEach) / ResultsPerLearner);

    private static string EventId(long subscription, int number) => $"result-{subscription}-{number}";
}
