using Webhook.Domain;
using Webhook.Domain.Events;
using Webhook.Messages.Serialization;

namespace Webhook.Cluster.Actors.Serialization;

/// <summary>
/// All formats of the journal and the snapshot store. A manifest that a released version writes stays here forever. A changed
/// format gets a new manifest and a golden file.
/// </summary>
public static class JournalRecords
{
    /// <summary>An accepted event with its payload.</summary>
    public const string EventAccepted = "ea1";

    /// <summary>An accepted event with a sequence number. It has its own manifest because 0.4.0 would drop the number.</summary>
    public const string NumberedEventAccepted = "ea4";

    /// <summary>
    /// A batch of deliveries followed by one accepted event: the <see cref="EventsAccepted"/> format of versions up to 0.4.0.
    /// </summary>
    public const string EventAcceptedAfterDeliveries = "ea2";

    /// <summary>A batch of accepted events with their payloads.</summary>
    public const string EventsAccepted = "ea3";

    /// <summary>An event that a filter left out. It has its own manifest because 0.7.0 would deliver the event.</summary>
    public const string EventFiltered = "ea5";

    /// <summary>A batch of accepted events, at least one of which a filter left out.</summary>
    public const string EventsAcceptedWithFiltered = "ea6";

    /// <summary>A delivered or filtered event that was replayed, with its payload.</summary>
    public const string DeliveredEventReplayed = "dr1";

    /// <summary>A replayed event with a sequence number. It has its own manifest because 0.4.0 would drop the number.</summary>
    public const string NumberedEventReplayed = "dr2";

    /// <summary>A parked event that was replayed, with its payload.</summary>
    public const string ParkedEventReplayed = "pr2";

    public const string EventDropped = "xd1";

    public const string EventsErased = "xe1";

    public const string EventsDelivered = "ed1";

    public const string EventRefused = "er1";

    public const string TransformationFailed = "eu1";

    public const string AttemptFailed = "af1";

    public const string EventsSummarized = "es1";

    /// <summary>A summary with a filtered event, which 0.7.0 would report as removed.</summary>
    public const string EventsSummarizedWithFiltered = "es2";

    /// <summary>
    /// The tombstone that replaces the last record before a snapshot when its content is deleted. It preserves the sequence
    /// number and shows that the subscription exists. Recovery never reads it, so it has no type.
    /// </summary>
    public const string Deleted = "deleted";

    public const string Snapshot = "st4";

    /// <summary>
    /// A snapshot that 0.3.0 must not read: it would drop the newer settings and pending erasures, and does not know the outcome
    /// <c>TransformationFailed</c>.
    /// </summary>
    public const string SnapshotWithHeaders = "st5";

    /// <summary>
    /// A snapshot that 0.4.0 must not read: it would drop sequence numbers and OAuth settings, and then reuse numbers or send
    /// without a token.
    /// </summary>
    public const string SnapshotWithNumbers = "st6";

    /// <summary>Records that summarize expired records.</summary>
    public static readonly IReadOnlyList<string> Summaries = [EventsSummarized, EventsSummarizedWithFiltered];

    /// <summary>Records that accept events with sequence numbers.</summary>
    public static readonly IReadOnlyList<string> Acceptances =
        [NumberedEventAccepted, EventsAccepted, EventFiltered, EventsAcceptedWithFiltered];

    /// <summary>Records that queue an event again.</summary>
    public static readonly IReadOnlyList<string> Replays = [DeliveredEventReplayed, NumberedEventReplayed, ParkedEventReplayed];

    /// <summary>Records that can contain a payload.</summary>
    public static readonly IReadOnlyList<string> WithPayloads =
    [
        EventAccepted,
        EventAcceptedAfterDeliveries,
        .. Acceptances,
        DeliveredEventReplayed,
        NumberedEventReplayed,
        ParkedEventReplayed,
        EventsDelivered,
    ];

    /// <summary>Records that can contain personal data: in a payload, an endpoint's response or a learner's hashes.</summary>
    public static readonly IReadOnlyList<string> WithPersonalData =
    [
        .. WithPayloads,
        EventRefused,
        TransformationFailed,
        AttemptFailed,
        EventDropped,
        .. Summaries,
    ];

    /// <summary>Records with the acceptance and delivery times that delivery statements need.</summary>
    public static readonly IReadOnlyList<string> WithSummaries =
    [
        .. Acceptances,
        EventsDelivered,
        .. Summaries,
    ];

    /// <summary>All record formats. If a type has several, the last one whose condition holds is used for writing.</summary>
    public static readonly RecordTable Table = new(
        RecordFormat.Of("sc2", JournalJson.Default.SubscriptionCreated),
        RecordFormat.Of("ss2", JournalJson.Default.SettingsChanged),
        RecordFormat.Of("sc3", JournalJson.Default.SubscriptionCreated)
            .OnlyIf<SubscriptionCreated>(e => HasSettingsAddedIn040(e.Settings)),
        RecordFormat.Of("ss3", JournalJson.Default.SettingsChanged)
            .OnlyIf<SettingsChanged>(e => HasSettingsAddedIn040(e.Settings)),
        RecordFormat.Of("sa1", JournalJson.Default.SubscriptionRecreated),
        // OAuth settings need their own manifests, because 0.4.0 would silently drop them.
        RecordFormat.Of("sc4", JournalJson.Default.SubscriptionCreated)
            .OnlyIf<SubscriptionCreated>(e => e.Settings.OAuth is not null),
        RecordFormat.Of("ss4", JournalJson.Default.SettingsChanged).OnlyIf<SettingsChanged>(e => e.Settings.OAuth is not null),
        RecordFormat.Of("sa2", JournalJson.Default.SubscriptionRecreated)
            .OnlyIf<SubscriptionRecreated>(e => e.Settings.OAuth is not null),
        // An OAuth audience needs its own manifests, because 0.5.0 would silently drop it.
        RecordFormat.Of("sc5", JournalJson.Default.SubscriptionCreated).OnlyIf<SubscriptionCreated>(e => HasAudience(e.Settings)),
        RecordFormat.Of("ss5", JournalJson.Default.SettingsChanged).OnlyIf<SettingsChanged>(e => HasAudience(e.Settings)),
        RecordFormat.Of("sa3", JournalJson.Default.SubscriptionRecreated)
            .OnlyIf<SubscriptionRecreated>(e => HasAudience(e.Settings)),
        RecordFormat.Of("sc6", JournalJson.Default.SubscriptionCreated)
            .OnlyIf<SubscriptionCreated>(e => SettingsTable.UsesAddedIn(SettingsTable.V080, e.Settings)),
        RecordFormat.Of("ss6", JournalJson.Default.SettingsChanged)
            .OnlyIf<SettingsChanged>(e => SettingsTable.UsesAddedIn(SettingsTable.V080, e.Settings)),
        RecordFormat.Of("sa4", JournalJson.Default.SubscriptionRecreated)
            .OnlyIf<SubscriptionRecreated>(e => SettingsTable.UsesAddedIn(SettingsTable.V080, e.Settings)),
        RecordFormat.Of("sx1", JournalJson.Default.SubscriptionCancelled),
        RecordFormat.Of("sp1", JournalJson.Default.SubscriptionPaused),
        RecordFormat.Of("sr1", JournalJson.Default.SubscriptionResumed),
        Accepted(EventAccepted),
        Accepted(NumberedEventAccepted).OnlyIf<EventAccepted>(e => e.Number > 0),
        Accepted(EventFiltered).OnlyIf<EventAccepted>(e => e.IsFiltered),
        RecordFormat.Of<EventsAccepted, EventAfterDeliveriesHeader>(
            EventAcceptedAfterDeliveries,
            JournalJson.Default.EventAfterDeliveriesHeader,
            static _ => throw new NotSupportedException("This format is read-only."),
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
        Batch(EventsAccepted),
        Batch(EventsAcceptedWithFiltered).OnlyIf<EventsAccepted>(EventsAcceptedFormat.HasFiltered),
        RecordFormat.Of(EventsDelivered, JournalJson.Default.EventsDelivered),
        RecordFormat.Of(EventRefused, JournalJson.Default.EventRefused),
        RecordFormat.Of(TransformationFailed, JournalJson.Default.TransformationFailed),
        RecordFormat.Of(AttemptFailed, JournalJson.Default.AttemptFailed),
        RecordFormat.Of<ParkedEventReplayed, EventHeader>(
            ParkedEventReplayed,
            JournalJson.Default.EventHeader,
            e => (new EventHeader(e.EventId, e.At, AcceptedAt: e.AcceptedAt, FilterPass: NullIfFalse(e.IsFilterPass)), e.Payload),
            (header, payload) => new ParkedEventReplayed(header.EventId, header.At, payload)
            {
                AcceptedAt = header.AcceptedAt,
                IsFilterPass = header.FilterPass == true,
            }),
        Replayed(DeliveredEventReplayed),
        Replayed(NumberedEventReplayed).OnlyIf<DeliveredEventReplayed>(e => e.Number > 0),
        RecordFormat.Of(EventDropped, JournalJson.Default.EventDropped),
        RecordFormat.Of(EventsErased, JournalJson.Default.EventsErased),
        RecordFormat.Of("en1", JournalJson.Default.EventsNumbered),
        Summary(EventsSummarized),
        Summary(EventsSummarizedWithFiltered).OnlyIf<EventsSummarized>(EventsSummarizedFormat.HasFiltered),
        RecordFormat.Of("an1", JournalJson.Default.OperatorsNotified),
        SnapshotAs(Snapshot),
        SnapshotAs(SnapshotWithHeaders).OnlyIf<SubscriptionSnapshot>(snapshot =>
            HasSettingsAddedIn040(snapshot.State.Settings)
            || snapshot.State.Attempts.Any(attempt => attempt.Outcome == Outcome.TransformationFailed)
            || snapshot.Discarded.Any(discarded => discarded.PayloadRecord == StoredPayload.Everywhere)),
        SnapshotAs(SnapshotWithNumbers)
            .OnlyIf<SubscriptionSnapshot>(snapshot => snapshot.State is { LastNumber: > 0 } or { Settings.OAuth: not null }),
        SnapshotAs("st7").OnlyIf<SubscriptionSnapshot>(snapshot => HasAudience(snapshot.State.Settings)),
        SnapshotAs("st8").OnlyIf<SubscriptionSnapshot>(snapshot =>
            SettingsTable.UsesAddedIn(SettingsTable.V080, snapshot.State.Settings) || snapshot.State.Filtered > 0));

    private static RecordFormat Accepted(string manifest) => RecordFormat.Of<EventAccepted, EventHeader>(
        manifest,
        JournalJson.Default.EventHeader,
        e => (
            new EventHeader(
                e.EventId, e.At, e.TraceParent, e.NearlyFullOf, Number: NullIfZero(e.Number),
                FilterError: NullIfFalse(e.HasFilterError), FilterUndecided: NullIfFalse(e.IsFilterUndecided)),
            e.Payload),
        (header, payload) =>
            new EventAccepted(header.EventId, header.At, payload)
            {
                Number = header.Number ?? 0,
                IsFiltered = manifest == EventFiltered,
                HasFilterError = header.FilterError == true,
                IsFilterUndecided = header.FilterUndecided == true,
                TraceParent = header.TraceParent,
                NearlyFullOf = header.NearlyFullOf,
            });

    private static RecordFormat Batch(string manifest) => RecordFormat.Of<EventsAccepted, EventsAcceptedHeader>(
        manifest, JournalJson.Default.EventsAcceptedHeader, EventsAcceptedFormat.Split, EventsAcceptedFormat.Join);

    private static RecordFormat Summary(string manifest) => RecordFormat.Of<EventsSummarized, EventsSummarizedHeader>(
        manifest, JournalJson.Default.EventsSummarizedHeader, EventsSummarizedFormat.Split, EventsSummarizedFormat.Join);

    private static RecordFormat Replayed(string manifest) => RecordFormat.Of<DeliveredEventReplayed, EventHeader>(
        manifest,
        JournalJson.Default.EventHeader,
        e =>
            (
                new EventHeader(
                    e.EventId, e.At, NearlyFullOf: e.NearlyFullOf, AcceptedAt: e.AcceptedAt, Number: NullIfZero(e.Number),
                    FilterPass: NullIfFalse(e.IsFilterPass)),
                e.Payload),
        (header, payload) =>
            new DeliveredEventReplayed(header.EventId, header.At, payload)
            {
                Number = header.Number ?? 0,
                NearlyFullOf = header.NearlyFullOf,
                AcceptedAt = header.AcceptedAt,
                IsFilterPass = header.FilterPass == true,
            });

    private static RecordFormat SnapshotAs(string manifest) => RecordFormat.Of<SubscriptionSnapshot, SnapshotHeader>(
        manifest, JournalJson.Default.SnapshotHeader, SnapshotHeader.Split, SnapshotHeader.Join);

    private static long? NullIfZero(long number) => number == 0 ? null : number;

    private static bool? NullIfFalse(bool flag) => flag ? true : null;

    private static bool HasAudience(SubscriptionSettings? settings) => settings?.OAuth?.Audience is not null;

    /// <summary>Whether the settings include any that 0.3.0 would drop.</summary>
    private static bool HasSettingsAddedIn040(SubscriptionSettings? settings) =>
        SettingsTable.UsesAddedIn(SettingsTable.V040, settings);
}
