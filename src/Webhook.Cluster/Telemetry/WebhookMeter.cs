using System.Diagnostics.Metrics;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using Webhook.Messages;

namespace Webhook.Cluster.Telemetry;

/// <summary>
/// The node's counters and histograms. Receipts are counted when they are sent, and attempts once their records are durable.
/// Labels have low cardinality and never identify a subscription. Gauges are in <see cref="NodeGauges"/>.
/// </summary>
public sealed class WebhookMeter
{
    public const string Name = Tracing.SourceName;

    private static readonly KeyValuePair<string, object?>[] Reasons =
        [.. Enum.GetValues<RejectReason>().Select(r => new KeyValuePair<string, object?>("reason", SnakeCase(r.ToString())))];

    private static readonly KeyValuePair<string, object?>[] Outcomes =
        [.. Enum.GetValues<Outcome>().Select(o => new KeyValuePair<string, object?>("outcome", SnakeCase(o.ToString())))];

    private static readonly KeyValuePair<string, object?>[] EmailOutcomes =
        [.. Enum.GetNames<EmailOutcome>().Select(name => new KeyValuePair<string, object?>("outcome", SnakeCase(name)))];

    private static readonly KeyValuePair<string, object?> First = new("first", "true");

    private static readonly KeyValuePair<string, object?> Repeated = new("first", "false");

    private readonly Counter<long> _accepted;
    private readonly Counter<long> _filtered;
    private readonly Counter<long> _duplicate;
    private readonly Counter<long> _rejected;
    private readonly Counter<long> _final;
    private readonly Counter<long> _relayed;
    private readonly Counter<long> _attempts;
    private readonly Histogram<double> _duration;
    private readonly Histogram<double> _lateness;
    private readonly Histogram<double> _latency;
    private readonly Counter<long> _parked;
    private readonly Counter<long> _suspended;
    private readonly Counter<long> _woken;
    private readonly Counter<long> _journalFailures;
    private readonly Counter<long> _emails;

    public WebhookMeter(IMeterFactory meters)
    {
        var meter = meters.Create(Name);
        _accepted = meter.CreateCounter<long>("webhook.events.accepted", "{event}", "Events accepted and stored durably");
        _filtered = meter.CreateCounter<long>(
            "webhook.events.filtered", "{event}", "Accepted events that a subscription's filter left out");
        _duplicate = meter.CreateCounter<long>("webhook.events.duplicate", "{event}", "Duplicates of events already accepted");
        _rejected = meter.CreateCounter<long>(
            "webhook.events.rejected", "{event}", "Events rejected, by reason; senders retry events rejected as overloaded");
        _final = meter.CreateCounter<long>(
            "webhook.events.rejected.final", "{event}", "Events rejected without a request to retry, by reason");
        _relayed = meter.CreateCounter<long>(
            "webhook.events.relayed", "{event}",
            "Events that this node forwarded to the node that hosts their subscription");
        _attempts = meter.CreateCounter<long>("webhook.attempts", "{attempt}", "Recorded delivery attempts, by outcome");
        _duration = Seconds(
            meter, "webhook.attempt.duration", "Duration of delivery attempts, by outcome", Buckets.Duration);
        _lateness = Seconds(
            meter, "webhook.attempt.lateness", "Delay between when an attempt was due and when it started", Buckets.Lateness);
        _latency = Seconds(meter, "webhook.delivery.latency", "Time from an event's acceptance to its delivery", Buckets.Latency);
        _parked = meter.CreateCounter<long>(
            "webhook.events.parked", "{event}", "Events parked (dead-lettered) and no longer retried");
        _suspended = meter.CreateCounter<long>(
            "webhook.subscriptions.suspended", "{subscription}",
            "Suspensions after the last retry failed; first is true for the first suspension since the last delivery");
        _woken = meter.CreateCounter<long>(
            "webhook.subscriptions.woken", "{subscription}",
            "Subscriptions that the sweep woke because sharding had not restarted them");
        _journalFailures = meter.CreateCounter<long>(
            "webhook.journal.failures", "{failure}",
            "Failed journal writes and failed subscription recoveries");
        _emails = meter.CreateCounter<long>(
            "webhook.emails", "{email}", "Attempts to send a notification email to a customer, by outcome");
    }

    /// <summary>
    /// Publishes every counter at zero. Prometheus cannot see the first increment of a series that did not exist before.
    /// </summary>
    public void InitializeCounters()
    {
        Array.ForEach([_accepted, _filtered, _duplicate, _relayed, _parked, _woken, _journalFailures], counter => counter.Add(0));
        Array.ForEach([First, Repeated], first => _suspended.Add(0, first));
        Array.ForEach(Reasons, reason => _rejected.Add(0, reason));
        Array.ForEach(Reasons, reason => _final.Add(0, reason));
        Array.ForEach(Outcomes, outcome => _attempts.Add(0, outcome));
        Array.ForEach(EmailOutcomes, outcome => _emails.Add(0, outcome));
    }

    /// <summary>Called by <see cref="ReceiptRecorder"/>.</summary>
    public void CountReceipt(Receipt receipt)
    {
        switch (receipt)
        {
            case Accepted:
                _accepted.Add(1);
                break;
            case Duplicate:
                _duplicate.Add(1);
                break;
            case Rejected rejected:
                _rejected.Add(1, Reasons[(int)rejected.Reason]);
                _final.Add(rejected.IsTemporary || RejectionLog.IsUnwanted(rejected) ? 0 : 1, Reasons[(int)rejected.Reason]);
                break;
        }
    }

    /// <summary>Counts an event that was forwarded to another node.</summary>
    public void Relayed() => _relayed.Add(1);

    /// <summary>Records how late an attempt started.</summary>
    /// <param name="late">
    /// The time since the attempt could have started. Negative values, caused by clock changes, count as zero.
    /// </param>
    public void RecordLateness(TimeSpan late) => _lateness.Record(Math.Max(0, late.TotalSeconds));

    /// <summary>
    /// Records the time from each event's acceptance or replay to its delivery. Call it once the deliveries are durable.
    /// </summary>
    /// <param name="successes">The successful attempts.</param>
    /// <param name="creationRecord">
    /// The record that created the subscription's current generation. Attempts from earlier generations are ignored.
    /// </param>
    public void RecordLatency(IReadOnlyList<AttemptOutcome> successes, long creationRecord)
    {
        for (var i = 0; i < successes.Count; i++)
        {
            if (successes[i].Attempt.CreationRecord == creationRecord)
            {
                _latency.Record(Math.Max(0, (successes[i].Result.EndedAt - successes[i].Attempt.Event.QueuedAt).TotalSeconds));
            }
        }
    }

    /// <summary>Counts the attempts and filtered events in a record that has been persisted.</summary>
    /// <param name="persisted">The persisted event.</param>
    /// <param name="after">The subscription's state after the event.</param>
    public void Recorded(SubscriptionEvent persisted, SubscriptionState after)
    {
        switch (persisted)
        {
            case EventAccepted { IsFiltered: true }:
                _filtered.Add(1);
                break;
            case EventsDelivered { Deliveries: var deliveries }:
                foreach (var delivery in deliveries)
                {
                    RecordAttempt(delivery.Attempt);
                }

                break;
            case EventRefused refused:
                RecordAttempt(refused.Attempt);
                _parked.Add(refused.Deferral is null ? 1 : 0);
                break;
            case TransformationFailed failed:
                RecordAttempt(failed.Attempt);
                _parked.Add(1);
                break;
            case AttemptFailed failed:
                RecordAttempt(failed.Attempt);
                if (failed.Consequence == FailureConsequence.Suspend)
                {
                    // A dead endpoint is retried and suspended again after each new event. Only the first suspension is a new
                    // outage.
                    _suspended.Add(1, after.Notifications.Outage is { Suspensions: 1 } ? First : Repeated);
                }

                break;
        }
    }

    /// <summary>Counts a subscription that the sweep woke because it was not running.</summary>
    public void Woken() => _woken.Add(1);

    /// <summary>Counts a failed journal write or recovery.</summary>
    public void JournalFailed() => _journalFailures.Add(1);

    public void CountEmail(EmailOutcome outcome) => _emails.Add(1, EmailOutcomes[(int)outcome]);

    private static Histogram<double> Seconds(Meter meter, string name, string description, double[] buckets) =>
        meter.CreateHistogram(
            name, "s", description, advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = buckets });

    private static string SnakeCase(string name) => System.Text.Json.JsonNamingPolicy.SnakeCaseLower.ConvertName(name);

    private void RecordAttempt(AttemptRecord attempt)
    {
        var outcome = Outcomes[(int)attempt.Outcome];
        _attempts.Add(1, outcome);
        _duration.Record(attempt.DurationMs / 1000, outcome);
    }

    /// <summary>Bucket boundaries in seconds. They cover both responses within milliseconds and retries after minutes.</summary>
    private static class Buckets
    {
        public static readonly double[] Duration =
            [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 15, 30, 60, 300];
        public static readonly double[] Lateness =
            [0.001, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2, 5, 10, 30, 60, 120, 300, 900, 3600];
        public static readonly double[] Latency =
        [
            0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60,
            300, 330, 600, 660, 900, 960, 3600, 21600, 86400,
        ];
    }
}

public enum EmailOutcome
{
    Sent,

    /// <summary>Not sent, and the server's enhanced status code blames the recipient.</summary>
    Refused,

    /// <summary>Not sent, for any other reason.</summary>
    Failed,
}
