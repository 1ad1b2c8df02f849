using Webhook.Domain;
using Webhook.Domain.Events;
using Webhook.Messages.Serialization;

namespace Webhook.Cluster.Actors.Serialization;

/// <summary>
/// Every record of the journal and the snapshot store. A manifest that a released version writes stays here for ever; a changed
/// format gets a new manifest beside the old one, and a golden file.
/// </summary>
public static class JournalRecords
{
    /// <summary>Manifest of <see cref="EventAccepted"/>, which carries a payload.</summary>
    public const string EventAccepted = "ea1";

    /// <summary>The same with a number, which version 0.4.0 would forget.</summary>
    public const string NumberedEventAccepted = "ea4";

    /// <summary><see cref="EventsAccepted"/> with one event after deliveries, as versions up to 0.4.0 wrote it.</summary>
    public const string EventAcceptedAfterDeliveries = "ea2";

    /// <summary>Manifest of <see cref="EventsAccepted"/>, which carries the accepted events' payloads.</summary>
    public const string EventsAccepted = "ea3";

    /// <summary>Manifest of <see cref="DeliveredEventReplayed"/>, which carries a payload.</summary>
    public const string DeliveredEventReplayed = "dr1";

    /// <summary>The same with a number, which version 0.4.0 would forget.</summary>
    public const string NumberedEventReplayed = "dr2";

    /// <summary>Manifest of <see cref="ParkedEventReplayed"/>, which carries a payload.</summary>
    public const string ParkedEventReplayed = "pr2";

    /// <summary>Manifest of <see cref="EventDropped"/>.</summary>
    public const string EventDropped = "xd1";

    /// <summary>Manifest of <see cref="EventsErased"/>.</summary>
    public const string EventsErased = "xe1";

    /// <summary>Manifest of <see cref="EventsDelivered"/>.</summary>
    public const string EventsDelivered = "ed1";

    /// <summary>Manifest of <see cref="EventRefused"/>.</summary>
    public const string EventRefused = "er1";

    /// <summary>Manifest of <see cref="TransformationFailed"/>.</summary>
    public const string TransformationFailed = "eu1";

    /// <summary>Manifest of <see cref="AttemptFailed"/>.</summary>
    public const string AttemptFailed = "af1";

    /// <summary>Manifest of <see cref="EventsSummarized"/>.</summary>
    public const string EventsSummarized = "es1";

    /// <summary>
    /// Replaces the last record before the snapshot when its content is deleted. It keeps the number, and tells that the
    /// subscription exists. It is never recovered, so no type belongs to it.
    /// </summary>
    public const string Deleted = "deleted";

    /// <summary>Manifest of <see cref="SubscriptionSnapshot"/>.</summary>
    public const string Snapshot = "st4";

    // compat: 0.3
    /// <summary>
    /// The same with what version 0.3.0 does not know: it would forget further settings and events to be erased, and cannot read
    /// an outcome.
    /// </summary>
    public const string SnapshotWithHeaders = "st5";

    // compat: 0.4
    /// <summary>
    /// The same with numbers or OAuth settings: version 0.4.0 would forget them, and number events again or send without a token.
    /// </summary>
    public const string SnapshotWithNumbers = "st6";

    /// <summary>Manifests of the records that carry a payload, or may.</summary>
    public static readonly IReadOnlyList<string> WithPayloads =
    [
        EventAccepted,
        NumberedEventAccepted,
        EventAcceptedAfterDeliveries,
        EventsAccepted,
        DeliveredEventReplayed,
        NumberedEventReplayed,
        ParkedEventReplayed,
        EventsDelivered,
    ];

    /// <summary>
    /// Manifests of the records that may tell of a learner: by a payload, or by what an endpoint answered to it.
    /// </summary>
    public static readonly IReadOnlyList<string> WithPersonalData =
    [
        .. WithPayloads,
        EventRefused,
        TransformationFailed,
        AttemptFailed,
        EventsSummarized,
    ];

    /// <summary>Manifests of the records that tell when events were accepted or delivered.</summary>
    public static readonly IReadOnlyList<string> WithSummaries =
    [
        NumberedEventAccepted,
        EventsAccepted,
        EventsDelivered,
        EventsSummarized,
    ];

    /// <summary>The table.</summary>
    public static readonly RecordTable Table = new(
        RecordFormat.Of("sc2", JournalJson.Default.SubscriptionCreated),
        RecordFormat.Of("ss2", JournalJson.Default.SettingsChanged),
        RecordFormat.Of("sc3", JournalJson.Default.SubscriptionCreated)
            .OnlyIf<SubscriptionCreated>(e => HasLaterFields(e.Settings)),
        RecordFormat.Of("ss3", JournalJson.Default.SettingsChanged).OnlyIf<SettingsChanged>(e => HasLaterFields(e.Settings)),
        RecordFormat.Of("sa1", JournalJson.Default.SubscriptionRecreated),
        // compat: 0.4
        RecordFormat.Of("sc4", JournalJson.Default.SubscriptionCreated)
            .OnlyIf<SubscriptionCreated>(e => e.Settings.OAuth is not null),
        RecordFormat.Of("ss4", JournalJson.Default.SettingsChanged).OnlyIf<SettingsChanged>(e => e.Settings.OAuth is not null),
        RecordFormat.Of("sa2", JournalJson.Default.SubscriptionRecreated)
            .OnlyIf<SubscriptionRecreated>(e => e.Settings.OAuth is not null),
        RecordFormat.Of("sx1", JournalJson.Default.SubscriptionCancelled),
        RecordFormat.Of("sp1", JournalJson.Default.SubscriptionPaused),
        RecordFormat.Of("sr1", JournalJson.Default.SubscriptionResumed),
        Accepted(EventAccepted),
        Accepted(NumberedEventAccepted).OnlyIf<EventAccepted>(e => e.Number > 0),
        RecordFormat.Of<EventsAccepted, EventAfterDeliveriesHeader>(
            EventAcceptedAfterDeliveries,
            JournalJson.Default.EventAfterDeliveriesHeader,
            static _ => throw new NotSupportedException("This format is only read."),
            (header, payload) =>
                new EventsAccepted(
                    header.Delivered,
                    [
                        new EventAccepted(header.EventId, header.At, payload)
                        {
                            TraceParent = header.TraceParent,
                            NearlyFullOf = header.NearlyFullOf,
                        },
                    ])),
        RecordFormat.Of<EventsAccepted, EventsAcceptedHeader>(
            EventsAccepted, JournalJson.Default.EventsAcceptedHeader, EventsAcceptedFormat.Split, EventsAcceptedFormat.Join),
        RecordFormat.Of(EventsDelivered, JournalJson.Default.EventsDelivered),
        RecordFormat.Of(EventRefused, JournalJson.Default.EventRefused),
        RecordFormat.Of(TransformationFailed, JournalJson.Default.TransformationFailed),
        RecordFormat.Of(AttemptFailed, JournalJson.Default.AttemptFailed),
        RecordFormat.Of<ParkedEventReplayed, EventHeader>(
            ParkedEventReplayed,
            JournalJson.Default.EventHeader,
            e => (new EventHeader(e.EventId, e.At, AcceptedAt: e.AcceptedAt), e.Payload),
            (header, payload) => new ParkedEventReplayed(header.EventId, header.At, payload) { AcceptedAt = header.AcceptedAt }),
        Replayed(DeliveredEventReplayed),
        Replayed(NumberedEventReplayed).OnlyIf<DeliveredEventReplayed>(e => e.Number > 0),
        RecordFormat.Of(EventDropped, JournalJson.Default.EventDropped),
        RecordFormat.Of(EventsErased, JournalJson.Default.EventsErased),
        RecordFormat.Of("en1", JournalJson.Default.EventsNumbered),
        RecordFormat.Of<EventsSummarized, EventsSummarizedHeader>(
            EventsSummarized, JournalJson.Default.EventsSummarizedHeader, EventsSummarizedFormat.Split,
            EventsSummarizedFormat.Join),
        RecordFormat.Of("an1", JournalJson.Default.OperatorsNotified),
        SnapshotAs(Snapshot),
        SnapshotAs(SnapshotWithHeaders).OnlyIf<SubscriptionSnapshot>(snapshot =>
            HasLaterFields(snapshot.State.Settings)
            || snapshot.State.Attempts.Any(attempt => attempt.Outcome == Outcome.TransformationFailed)
            || snapshot.Discarded.Any(discarded => discarded.PayloadRecord == StoredPayload.Everywhere)),
        SnapshotAs(SnapshotWithNumbers)
            .OnlyIf<SubscriptionSnapshot>(snapshot => snapshot.State is { LastNumber: > 0 } or { Settings.OAuth: not null }));

    private static RecordFormat Accepted(string manifest) => RecordFormat.Of<EventAccepted, EventHeader>(
        manifest,
        JournalJson.Default.EventHeader,
        e => (new EventHeader(e.EventId, e.At, e.TraceParent, e.NearlyFullOf, Number: NumberOf(e.Number)), e.Payload),
        (header, payload) =>
            new EventAccepted(header.EventId, header.At, payload)
            {
                Number = header.Number ?? 0,
                TraceParent = header.TraceParent,
                NearlyFullOf = header.NearlyFullOf,
            });

    private static RecordFormat Replayed(string manifest) => RecordFormat.Of<DeliveredEventReplayed, EventHeader>(
        manifest,
        JournalJson.Default.EventHeader,
        e =>
            (
                new EventHeader(
                    e.EventId, e.At, NearlyFullOf: e.NearlyFullOf, AcceptedAt: e.AcceptedAt, Number: NumberOf(e.Number)),
                e.Payload),
        (header, payload) =>
            new DeliveredEventReplayed(header.EventId, header.At, payload)
            {
                Number = header.Number ?? 0,
                NearlyFullOf = header.NearlyFullOf,
                AcceptedAt = header.AcceptedAt,
            });

    private static RecordFormat SnapshotAs(string manifest) => RecordFormat.Of<SubscriptionSnapshot, SnapshotHeader>(
        manifest, JournalJson.Default.SnapshotHeader, SnapshotHeader.Split, SnapshotHeader.Join);

    private static long? NumberOf(long number) => number == 0 ? null : number;

    // compat: 0.3
    private static bool HasLaterFields(SubscriptionSettings? settings) =>
        settings is { Headers: not null } or { Transformation: not null } or { ContactEmail: not null };
}
