using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Runtime.Serialization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using CsCheck;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Domain;
using Webhook.Domain.Events;
using Webhook.Domain.Notifications;

namespace Webhook.Tests.Actors.Serialization;

public sealed class JournalRecordTests
{
    private static readonly DateTimeOffset At = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);
    private static readonly ReadOnlyMemory<byte> Payload = "{\"a\":\"line\\n\"}\n\0raw"u8.ToArray();

    private static readonly SubscriptionSettings Settings = new(
        "https://example.com/hook?a=1", Sealed("CfDJ8-value"), 4, Sealed("CfDJ8-new"), Sealed("CfDJ8-old"), At.AddHours(24));

    private static readonly AttemptRecord Attempt = new("event-1", 7, At, 12.345, Outcome.Refused, 422, null, "no thanks", false);

    private static readonly OperatorNotification Told = new(9, NotificationTypes.Suspended, At, "example.com", 3, 1)
    {
        EventId = "event-1",
        Status = 500,
        Reason = "The endpoint answered 500.",
        Attempts = 4,
        Outage = new Outage(At, 2),
        Limit = 10_000,
        Bytes = 5,
    };

    public static TheoryData<object> Records() =>
    [
        new SubscriptionCreated(1, Settings, At),
        new SettingsChanged(Settings with { Authorization = null }, At, IsOtherEndpoint: true),
        new SubscriptionRecreated(Settings, At),
        new SubscriptionCancelled(At),
        new SubscriptionPaused(At),
        new SubscriptionResumed("by hand", At),
        new CustomerPauseBegan(At),
        new CustomerPauseEnded(At),
        new EventAccepted("event-1", At, Payload),
        new EventsDelivered([new EventDelivered(Attempt with { Outcome = Outcome.Delivered, Status = 200 }, true)], At),
        new EventsAccepted(
            new EventsDelivered([new EventDelivered(Attempt with { Outcome = Outcome.Delivered, Status = 200 }, true)], At),
            [
                new EventAccepted("event-2", At, Payload),
                new EventAccepted("event-3", At, "{}"u8.ToArray())
                {
                    TraceParent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
                }
            ]),
        new EventRefused(Attempt, new Backoff(At, At.AddMinutes(5)), true, At),
        new AttemptFailed(
            Attempt with { Outcome = Outcome.Failed, Status = null, Error = "No answer.", TimedOut = true },
            FailureConsequence.Wait,
            new Retry(2, new Backoff(At, At.AddMinutes(5))),
            At),
        new TransformationFailed(Attempt with { Outcome = Outcome.TransformationFailed, Status = null, Error = "Not sent.", Excerpt = null }, At),
        new ParkedEventReplayed("event-1", At, Payload),
        new DeliveredEventReplayed("event-1", At, Payload),
        new EventDropped("event-1", At),
        new EventsErased(["event-1", "event-2"], At),
        new EventsNumbered(At),
        new EventsSummarized(
            [
                new EventSummary(7, "event-1") { AcceptedAt = At, DeliveredAt = At.AddSeconds(2), Learner = new LearnerHash(1, 2) },
                new EventSummary(8, "") { AcceptedAt = At.AddSeconds(-1) },
                new EventSummary(10, "event-4") { DeliveredAt = At.AddDays(1) },
            ],
            At),
        new OperatorsNotified(7, At),
    ];

    [Theory]
    [MemberData(nameof(Records))]
    public void A_record_keeps_its_stored_format(object record) => GoldenFile.Check(JournalRecords.Table, "journal", record);

    [Fact]
    public void A_record_of_one_event_after_deliveries_is_read_as_earlier_versions_wrote_it()
    {
        var same = new EventsAccepted(
            new EventsDelivered([new EventDelivered(Attempt with { Outcome = Outcome.Delivered, Status = 200 }, true)], At),
            [new EventAccepted("event-2", At, Payload)]);
        Assert.Equal(JournalRecords.Table.Write(same), JournalRecords.Table.Write(GoldenFile.Read(JournalRecords.Table, "journal", "ea2")));
    }

    public static TheoryData<object> RecordsWithNotifications() =>
    [
        new SubscriptionCreated(1, Settings, At) { ForOperators = true },
        new EventAccepted("event-1", At, Payload) { NearlyFullOf = 10_000 },
        new EventsAccepted(null, [new EventAccepted("event-1", At, Payload), new EventAccepted("event-2", At, Payload) { NearlyFullOf = 10_000 }]),
        new DeliveredEventReplayed("event-1", At, Payload) { NearlyFullOf = 10_000 },
        new SubscriptionSnapshot(Full() with { Notifications = new OperatorNotifications([Told], new Outage(At, 2), 10_000, At) }, []),
    ];

    [Theory]
    [MemberData(nameof(RecordsWithNotifications))]
    public void The_fields_of_operators_notifications_keep_their_stored_format(object record) =>
        GoldenFile.Check(JournalRecords.Table, "journal", record, "news");

    public static TheoryData<object> RecordsOfCancelled() =>
    [
        new SubscriptionCancelled(At) { RetainedFrom = At },
        new SubscriptionSnapshot(SubscriptionRules.Apply(Full(), new SubscriptionCancelled(At) { RetainedFrom = At }) with { FollowUpsFrom = null }, []),
    ];

    [Theory]
    [MemberData(nameof(RecordsOfCancelled))]
    public void The_time_of_a_cancellation_keeps_its_stored_format(object record) =>
        GoldenFile.Check(JournalRecords.Table, "journal", record, "retained");

    public static TheoryData<object> RecordsWithPayloadsToDelete() =>
    [
        new EventsDelivered(
            [
                new EventDelivered(Attempt with { Outcome = Outcome.Delivered, Status = 200 }, true)
                {
                    Late = new LatePayload(At.AddDays(-1), Payload)
                }
            ],
            At),
        new SubscriptionSnapshot(Full(), [new StoredPayload("event-0", 5)]),
    ];

    [Theory]
    [MemberData(nameof(RecordsWithPayloadsToDelete))]
    public void The_fields_by_which_payloads_are_deleted_in_time_keep_their_stored_format(object record) =>
        GoldenFile.Check(JournalRecords.Table, "journal", record, "retention");

    [Fact]
    public void A_snapshot_with_events_that_are_or_were_erased_keeps_its_stored_format()
    {
        GoldenFile.Check(
            JournalRecords.Table,
            "journal",
            new SubscriptionSnapshot(Full(), [new StoredPayload("event-0", StoredPayload.Everywhere)]),
            "erasure");
        GoldenFile.Check(JournalRecords.Table, "journal", new SubscriptionSnapshot(Full() with { ErasureRecord = 6 }, []), "erased");
        GoldenFile.Check(JournalRecords.Table, "journal", new SubscriptionSnapshot(Full() with { FollowUps = [new RecordRange(4, 6)] }, []), "follow-ups");
        var replayed = SubscriptionRules.Apply(Full(), new ParkedEventReplayed(Full().Held.LastParked!.EventId, At.AddDays(1), Payload));
        GoldenFile.Check(JournalRecords.Table, "journal", new SubscriptionSnapshot(replayed, []), "unparked");
    }

    [Fact]
    public void The_times_of_erased_events_keep_their_stored_format()
    {
        GoldenFile.Check(JournalRecords.Table, "journal", new EventsErased(["event-1"], At) { Events = [new("event-1", At), new("event-2", At)] }, "times");
        GoldenFile.Check(
            JournalRecords.Table,
            "journal",
            new SubscriptionSnapshot(Full(), [new StoredPayload("event-0", StoredPayload.Everywhere) { At = At }]),
            "times");
    }

    [Fact]
    public void Lost_ids_removals_and_expired_reactivations_keep_the_released_manifests()
    {
        var ids = Full().Deduplication.ByAge.Select((id, i) => id with { IsLost = i == 0 }).ToList();
        var snapshot = new SubscriptionSnapshot(
            Full() with { Deduplication = DeduplicationWindow.Restore(ids) }, [StoredPayload.AllBefore(1)]);

        GoldenFile.Check(JournalRecords.Table, "journal", snapshot, "lost-ids");
        var expired = new SubscriptionRecreated(Settings, At) { HasExpired = true };
        GoldenFile.Check(JournalRecords.Table, "journal", expired, "expired");
        var read = (SubscriptionSnapshot)JournalRecords.Table.Read(JournalRecords.Table.Write(snapshot), "st8");
        Assert.Equal(ids, read.State.Deduplication.ByAge);
    }

    public static TheoryData<object> RecordsOfReplays() =>
    [
        new ParkedEventReplayed("event-1", At.AddDays(1), Payload) { AcceptedAt = At },
        new DeliveredEventReplayed("event-1", At.AddDays(1), Payload) { AcceptedAt = At },
        new SubscriptionSnapshot(
            WithHashesOfTheFile(SubscriptionRules.Apply(
                Full(),
                new DeliveredEventReplayed("event-0", At.AddDays(1), Payload) { AcceptedAt = At }) with { FollowUps = [] }),
            []),
    ];

    [Theory]
    [MemberData(nameof(RecordsOfReplays))]
    public void The_acceptance_time_of_a_replayed_event_keeps_its_stored_format(object record) =>
        GoldenFile.Check(JournalRecords.Table, "journal", record, "accepted");

    public static TheoryData<object> RecordsOfRateLimits() =>
    [
        new EventRefused(Attempt, new Backoff(At, At.AddMinutes(5)), true, At) { Hold = new Backoff(At, At.AddSeconds(30)) },
        new AttemptFailed(
            Attempt, FailureConsequence.Wait,
            new Retry(0, new Backoff(At, At.AddSeconds(2))) { RateLimitedSince = At, QuickRetries = 2 }, At),
        new SubscriptionResumed("new data", At) { IsNewData = true },
        new SubscriptionSnapshot(
            Full() with
            {
                Held = Full().Held.EndDeferrals()
                    .Refuse(Full().Held.Queued.Values.First().EventId, new Backoff(At, At.AddMinutes(5)), delivered: 7)
            },
            []),
    ];

    [Theory]
    [MemberData(nameof(RecordsOfRateLimits))]
    public void The_fields_of_refusals_and_rate_limits_keep_their_stored_format(object record) =>
        GoldenFile.Check(JournalRecords.Table, "journal", record, "pace");

    [Fact]
    public void The_reason_for_a_parked_event_keeps_its_stored_format() => GoldenFile.Check(
        JournalRecords.Table,
        "journal",
        new SubscriptionSnapshot(Full() with { Held = Full().Held.Park(Full().Held.Queued.Values.First().EventId, Attempt) }, []),
        "reason");

    public static TheoryData<object> RecordsWithNumbers()
    {
        var delivered = new EventsDelivered([new EventDelivered(Attempt with { Outcome = Outcome.Delivered, Status = 200, Number = 7 }, true)], At);
        var numbered = SubscriptionRules.Apply(Full(), new EventsNumbered(At)) with { FollowUpsFrom = null };
        return
        [
            new EventAccepted("event-1", At, Payload) { Number = 7 },
            // The second was removed from the record.
            new EventsAccepted(
                null,
                [
                    new EventAccepted("event-1", At, Payload) { Number = 7 },
                    new EventAccepted("event-3", At, Payload) { Number = 9 },
                    new EventAccepted("event-4", At, Payload) { Number = 10 }
                ]),
            new DeliveredEventReplayed("event-1", At, Payload) { AcceptedAt = At, Number = 7 },
            delivered,
            new SubscriptionSnapshot(numbered, []),
        ];
    }

    [Theory]
    [MemberData(nameof(RecordsWithNumbers))]
    public void The_numbers_of_events_keep_their_stored_format(object record) => GoldenFile.Check(JournalRecords.Table, "journal", record, "number");

    [Fact]
    public void Events_that_share_a_record_get_their_own_numbers_back()
    {
        long[] numbers = [7, 9, 10, 0, 0, 12];
        var record = new EventsAccepted(null, [.. numbers.Select((number, i) => new EventAccepted($"{i}", At, Payload) { Number = number })]);
        var read = (EventsAccepted)JournalRecords.Table.Read(JournalRecords.Table.Write(record), JournalRecords.EventsAccepted);
        Assert.Equal(numbers, read.Accepted.Select(e => e.Number));
    }

    public static TheoryData<object> RecordsOfLaterSettings()
    {
        var settings = Settings with
        {
            Headers = HeaderCollection.None.With("X-Api-Key", Sealed("CfDJ8-key")).With("X-Tenant", Sealed("CfDJ8-tenant")),
            Transformation = "{id: user.id}",
            ContactEmail = "webhooks@example.com",
        };
        return
        [
            new SubscriptionCreated(1, settings, At),
            new SettingsChanged(settings with { Headers = null, ContactEmail = null }, At, IsOtherEndpoint: true),
            new SubscriptionRecreated(settings, At),
            new SubscriptionSnapshot(Full() with { Settings = settings, FailingSince = At }, []),
        ];
    }

    [Theory]
    [MemberData(nameof(RecordsOfLaterSettings))]
    public void Headers_transformation_and_contact_keep_their_stored_format(object record) =>
        GoldenFile.Check(JournalRecords.Table, "journal", record, "later");

    public static TheoryData<object> RecordsWithOAuth()
    {
        var settings = Settings with
        {
            Authorization = null,
            OAuth = new OAuthClient("https://login.example.com/token", "client-1", Sealed("CfDJ8-client"), "events")
        };
        return
        [
            new SubscriptionCreated(1, settings, At),
            new SettingsChanged(settings with { OAuth = settings.OAuth! with { Scope = null } }, At, IsOtherEndpoint: true),
            new SubscriptionRecreated(settings, At),
            new SubscriptionSnapshot(Full() with { Settings = settings }, []),
        ];
    }

    [Theory]
    [MemberData(nameof(RecordsWithOAuth))]
    public void OAuth_settings_keep_their_stored_format(object record) =>
        GoldenFile.Check(JournalRecords.Table, "journal", record);

    [Fact]
    public void An_OAuth_audience_keeps_its_stored_format()
    {
        var client = new OAuthClient("https://login.example.com/token", "client-1", Sealed("CfDJ8-client"), null) { Audience = "https://api.example.com" };
        var settings = Settings with { Authorization = null, OAuth = client };
        object[] records =
        [
            new SubscriptionCreated(1, settings, At),
            new SettingsChanged(settings, At, IsOtherEndpoint: true),
            new SubscriptionRecreated(settings, At),
            new SubscriptionSnapshot(Full() with { Settings = settings }, []),
        ];
        Assert.All(records, record => GoldenFile.Check(JournalRecords.Table, "journal", record));
    }

    [Fact]
    public void A_list_of_event_types_has_its_own_stored_formats()
    {
        var settings = Settings with { EventTypes = ["course.completed", "lesson.completed"] };
        object[] records =
        [
            new SubscriptionCreated(1, settings, At),
            new SettingsChanged(settings, At, IsOtherEndpoint: true),
            new SubscriptionRecreated(settings, At),
            new SubscriptionSnapshot(Full() with { Settings = settings }, []),
        ];
        Assert.Equal(["sc7", "ss7", "sa5", "st9"], records.Select(JournalRecords.Table.ManifestOf));
        Assert.All(records, record => GoldenFile.Check(JournalRecords.Table, "journal", record));
    }

    [Fact]
    public void Expressions_for_each_type_have_their_own_stored_formats()
    {
        var settings = Settings with
        {
            EventTypes = ["course.assigned", "course.completed"],
            Expressions = new Dictionary<string, TypeExpressions>
            {
                ["course.assigned"] = new("user.name != 'Zoë'", null),
                ["course.completed"] = new("user.name != 'Zoë'", "{\"a b\": `1`}"),
            },
        };
        object[] records =
        [
            new SubscriptionCreated(1, settings, At),
            new SettingsChanged(settings, At, IsOtherEndpoint: true),
            new SubscriptionRecreated(settings, At),
            new SubscriptionSnapshot(Full() with { Settings = settings }, []),
        ];
        Assert.Equal(["sc8", "ss8", "sa6", "st10"], records.Select(JournalRecords.Table.ManifestOf));
        Assert.All(records, record => GoldenFile.Check(JournalRecords.Table, "journal", record));
    }

    [Theory]
    [InlineData("acme", null, "customer")]
    [InlineData(null, "HR système", "name")]
    public void A_customer_or_a_name_has_the_stored_formats_that_the_previous_release_cannot_read(
        string? customer, string? name, string variant)
    {
        var settings = Settings with { Customer = customer, Name = name };
        object[] records =
        [
            new SubscriptionCreated(1, settings, At),
            new SettingsChanged(settings, At, IsOtherEndpoint: false),
            new SubscriptionRecreated(settings, At),
            new SubscriptionSnapshot(Full() with { Settings = settings, CustomerPausedAt = customer is null ? null : At }, []),
        ];
        Assert.Equal(["sc8", "ss8", "sa6", "st10"], records.Select(JournalRecords.Table.ManifestOf));
        Assert.All(records, record => GoldenFile.Check(JournalRecords.Table, "journal", record, variant));
    }

    [Fact]
    public void A_filter_keeps_its_stored_format()
    {
        var settings = Settings with { Filter = "score_percent >= `80`" };
        object[] records =
        [
            new SubscriptionCreated(1, settings, At),
            new SettingsChanged(settings, At, IsOtherEndpoint: false),
            new SubscriptionRecreated(settings, At),
            new SubscriptionSnapshot(Full() with { Settings = settings }, []),
        ];
        Assert.Equal(["sc6", "ss6", "sa4", "st8"], records.Select(JournalRecords.Table.ManifestOf));
        Assert.All(records, record => GoldenFile.Check(JournalRecords.Table, "journal", record));
    }

    [Fact]
    public void Filtered_events_keep_their_stored_format()
    {
        var filtered = new EventAccepted("event-1", At, Payload) { Number = 7, IsFiltered = true };
        object[] records =
        [
            filtered,
            new EventsAccepted(null, [filtered, new EventAccepted("event-2", At, Payload) { Number = 8 }]),
            new EventsSummarized(
                [
                    new EventSummary(7, "event-1") { AcceptedAt = At, IsFiltered = true },
                    new EventSummary(8, "event-2") { DeliveredAt = At }
                ],
                At),
        ];
        Assert.Equal(["ea5", "ea6", "es2"], records.Select(JournalRecords.Table.ManifestOf));
        Assert.All(records, record => GoldenFile.Check(JournalRecords.Table, "journal", record));
        GoldenFile.Check(JournalRecords.Table, "journal", new SubscriptionSnapshot(Full() with { Filtered = 3 }, []), "filtered");
    }

    [Fact]
    public void A_filter_s_results_are_written_under_the_manifests_of_version_080()
    {
        var failed = new EventAccepted("event-1", At, Payload) { Number = 7, HasFilterError = true };
        var results = new FilterResults { LeftOut = 3, LeftOutSince = At, FailingSince = At, ChangedAt = At };
        object[] records = [failed, new EventsAccepted(null, [failed]), new SubscriptionSnapshot(Full() with { Filtered = 3, FilterResults = results }, [])];
        Assert.Equal(["ea4", "ea3", "st8"], records.Select(JournalRecords.Table.ManifestOf));
        Assert.All(records, record => GoldenFile.Check(JournalRecords.Table, "journal", record, "filter-results"));
    }

    [Fact]
    public void Null_results_and_replayed_passes_are_written_under_the_manifests_of_version_090()
    {
        var undecided = new EventAccepted("event-1", At, Payload) { Number = 7, IsFilterUndecided = true };
        object[] records =
        [
            undecided,
            new EventsAccepted(null, [undecided]),
            new DeliveredEventReplayed("event-1", At, Payload) { Number = 7, IsFilterPass = true },
            new ParkedEventReplayed("event-1", At, Payload) { IsFilterPass = true },
        ];
        Assert.Equal(["ea4", "ea3", "dr2", "pr2"], records.Select(JournalRecords.Table.ManifestOf));
        Assert.All(records, record => GoldenFile.Check(JournalRecords.Table, "journal", record, "filter-passes"));
    }

    [Fact]
    public void A_dropped_replay_is_written_under_the_manifests_of_version_0200()
    {
        var accepted = new EventAccepted("event-1", At, default) { Number = 7, Learner = new LearnerHash(1, 2) };
        GoldenFile.Check(JournalRecords.Table, "journal", new EventsAccepted(null, [accepted]), "dropped-replay");
        GoldenFile.Check(JournalRecords.Table, "journal", new EventDropped("event-1", At) { IsReplay = true }, "dropped-replay");
    }

    [Fact]
    public void Outages_keep_their_stored_format()
    {
        var outages = new OutageHistory(
            [new PastOutage(At.AddDays(-2), At.AddDays(-1), Suspended: true, "HTTP 401 Unauthorized.")],
            new OpenOutage(At, ReachedRetry: true, Suspended: false, "Connection refused."));
        var snapshot = new SubscriptionSnapshot(Full() with { Outages = outages }, []);
        GoldenFile.Check(JournalRecords.Table, "journal", snapshot, "outages");
    }

    [Fact]
    public void Certificates_keep_their_stored_format()
    {
        var settings = Settings with { Tls = new TlsSettings("certificate", new Secret("key") { IsEncrypted = true }, "CA") };
        var changed = new SettingsChanged(settings, At, IsOtherEndpoint: true);
        GoldenFile.Check(JournalRecords.Table, "journal", changed, "tls");
    }

    [Fact]
    public void The_kind_of_an_error_is_kept_beside_its_text_and_may_be_one_of_a_newer_node()
    {
        var unresolved = Attempt with { Status = null, Error = "The host name could not be resolved.", ErrorKind = ErrorKind.UnknownHost };
        GoldenFile.Check(JournalRecords.Table, "journal", new AttemptFailed(unresolved, FailureConsequence.None, null, At), "kind");
        var later = new AttemptFailed(unresolved with { ErrorKind = (ErrorKind)1_000 }, FailureConsequence.None, null, At);
        var read = (AttemptFailed)JournalRecords.Table.Read(JournalRecords.Table.Write(later), JournalRecords.Table.ManifestOf(later));
        Assert.Equal(later.Attempt, read.Attempt);
    }

    [Fact]
    public void Late_retries_are_optional_fields_of_released_formats()
    {
        var late = new LateRetries(At, new Backoff(At, At.AddHours(1)));
        var failed = new AttemptFailed(Attempt, FailureConsequence.None, null, At) { LateRetries = late };
        GoldenFile.Check(JournalRecords.Table, "journal", failed, "late");
        Assert.Equal("af1", JournalRecords.Table.ManifestOf(failed));

        var snapshot = new SubscriptionSnapshot(Full() with { LateRetries = late }, []);
        var manifest = JournalRecords.Table.ManifestOf(new SubscriptionSnapshot(Full(), []));
        Assert.Equal(manifest, JournalRecords.Table.ManifestOf(snapshot));
        var read = (SubscriptionSnapshot)JournalRecords.Table.Read(JournalRecords.Table.Write(snapshot), manifest);
        Assert.Equal(late, read.State.LateRetries);
    }

    /// <summary>A failover's repair restores a snapshot, so it would lose a dropped field and report no loss.</summary>
    [Fact]
    public void A_snapshot_keeps_every_field_of_the_state()
    {
        var state = Full() with
        {
            LastNumber = 11,
            CreationRecord = 2,
            ErasureRecord = 6,
            FollowUps = [new RecordRange(4, 6)],
            FollowUpsFrom = 3,
            Removals = [new Removal(9, new StoredPayload("event-0", 5))],
            RestoredNumber = 10,
            IsCancelled = true,
            CancelledAt = At.AddHours(1),
            IsPausedByOperator = true,
            CustomerPausedAt = At.AddHours(6),
            PausedAt = At.AddHours(2),
            IsSuspended = true,
            LateRetries = new LateRetries(At, new Backoff(At, At.AddHours(3))),
            Delivered = 12,
            Filtered = 13,
            FilterResults = new FilterResults { LeftOut = 13, LeftOutSince = At },
            DeliveredAt = At.AddHours(4),
            FailingSince = At.AddHours(5),
            Outages = new OutageHistory([], new OpenOutage(At, ReachedRetry: true, Suspended: false, "Connection refused.")),
            Notifications = new OperatorNotifications([Told], new Outage(At, 2), 10_000, At),
        };
        var (table, snapshot) = (JournalRecords.Table, new SubscriptionSnapshot(state, []));

        var read = ((SubscriptionSnapshot)table.Read(table.Write(snapshot), table.ManifestOf(snapshot))).State;

        Assert.All(typeof(SubscriptionState).GetProperties().Where(property => property.CanWrite), property =>
        {
            var written = JsonSerializer.Serialize(property.GetValue(state));
            var initial = JsonSerializer.Serialize(property.GetValue(SubscriptionState.Initial));
            Assert.True(written != initial, $"Give {property.Name} a value in this test's state.");
            Assert.Equal(written, JsonSerializer.Serialize(property.GetValue(read)));
        });
    }

    [Fact]
    public void The_start_of_a_pause_is_an_optional_field_of_the_released_snapshot()
    {
        var snapshot = new SubscriptionSnapshot(SubscriptionRules.Apply(Full(), new SubscriptionPaused(At)), []);
        var manifest = JournalRecords.Table.ManifestOf(new SubscriptionSnapshot(Full(), []));
        Assert.Equal(manifest, JournalRecords.Table.ManifestOf(snapshot));
        var read = (SubscriptionSnapshot)JournalRecords.Table.Read(JournalRecords.Table.Write(snapshot), manifest);
        Assert.Equal(At, read.State.PausedAt);
    }

    [Fact]
    public void Pending_deletions_in_snapshots_of_older_versions_are_ignored()
    {
        var read = GoldenFile.Read(JournalRecords.Table, "journal", "st4");
        Assert.Equal(JournalRecords.Table.Write(new SubscriptionSnapshot(Full(), [])), JournalRecords.Table.Write(read));
    }

    [Fact]
    public void Every_manifest_has_a_golden_file() =>
        Assert.Equal(JournalRecords.Table.Manifests.Order(StringComparer.Ordinal), GoldenFile.ManifestsOf("journal"));

    [Fact]
    public void A_snapshot_of_events_that_shared_a_record_is_read_as_it_was_written()
    {
        var several = new EventsAccepted(null, [new EventAccepted("a", At, Payload), new EventAccepted("b", At, Payload), new EventAccepted("c", At, Payload)]);
        var state = new SubscriptionEvent[] { several, new ParkedEventReplayed("event-1", At, Payload) }.Aggregate(Full(), SubscriptionRules.Apply);
        var read = ((SubscriptionSnapshot)JournalRecords.Table.Read(
            JournalRecords.Table.Write(new SubscriptionSnapshot(state, [])), JournalRecords.Snapshot)).State;
        Assert.Equal(state.Held.Queued.Values.Select(Facts), read.Held.Queued.Values.Select(Facts));
        Assert.Equal((9, 11), (read.LastRecord, read.LastPosition));

        static (string, long, long, bool) Facts(QueuedEvent e) => (e.EventId, e.Position, e.PayloadRecord, e.IsReplayed);
    }

    [Theory]
    [InlineData(3, 2)]
    [InlineData(-2, 6)]
    public void Payloads_that_are_not_as_long_as_their_record_says_are_refused(int first, int second)
    {
        var text = Encoding.UTF8.GetString(JournalRecords.Table.Write(new EventsAccepted(
            null, [new EventAccepted("a", At, "{}"u8.ToArray()), new EventAccepted("b", At, "{}"u8.ToArray())])));
        Assert.NotNull(JournalRecords.Table.Read(Encoding.UTF8.GetBytes(text), JournalRecords.EventsAccepted));
        var other = text
            .Replace("\"a\",\"bytes\":2", $"\"a\",\"bytes\":{first}", StringComparison.Ordinal)
            .Replace("\"b\",\"bytes\":2", $"\"b\",\"bytes\":{second}", StringComparison.Ordinal);
        Assert.Throws<SerializationException>(() => JournalRecords.Table.Read(Encoding.UTF8.GetBytes(other), JournalRecords.EventsAccepted));
    }

    [Fact]
    public void A_snapshot_preserves_the_deduplication_window()
    {
        var state = Enumerable.Range(0, 1_500).Aggregate(
            Full(),
            (state, i) => SubscriptionRules.Apply(
                state, new EventAccepted($"é{i}", At.AddTicks(i * 1_234_567), Encoding.UTF8.GetBytes($"{i}"))));
        var bytes = JournalRecords.Table.Write(new SubscriptionSnapshot(state, []));
        var read = (SubscriptionSnapshot)JournalRecords.Table.Read(bytes, JournalRecords.Snapshot);
        Assert.Equal(state.Deduplication.ByAge, read.State.Deduplication.ByAge);
        Assert.Equal(state.Held.Queued.Values.Select(e => e.Payload.ToArray()), read.State.Held.Queued.Values.Select(e => e.Payload.ToArray()));
        var text = Encoding.UTF8.GetString(JournalRecords.Table.Write(
            new SubscriptionSnapshot(Full() with { Deduplication = DeduplicationWindow.None, Held = EventQueue.None }, [])));
        Assert.NotNull(JournalRecords.Table.Read(Encoding.UTF8.GetBytes(text), JournalRecords.Snapshot));
        // A missing list of ids must fail, because an empty deduplication window would accept every event again.
        Assert.Throws<SerializationException>(() => JournalRecords.Table.Read(
            Encoding.UTF8.GetBytes(text.Replace(",\"remembered_ids\":[]", "", StringComparison.Ordinal)),
            JournalRecords.Snapshot));
        // A truncated snapshot must fail instead of yielding a different state.
        Assert.Throws<SerializationException>(() => JournalRecords.Table.Read(bytes[..^1], JournalRecords.Snapshot));
    }

    [Theory]
    [InlineData("[]")]
    [InlineData("[null]")]
    [InlineData("[0,null]")]
    [InlineData("\"data\"")]
    public void A_damaged_entry_in_expressions_is_an_invalid_record(string entry)
    {
        Assert.NotNull(Read("[\"data\",0]"));
        Assert.Throws<SerializationException>(() => Read(entry));

        static object Read(string entry) => JournalRecords.Table.Read(
            Encoding.UTF8.GetBytes(
                $$"""
                {"settings":{"callback_url":"https://example.com","authorization":null,"max_in_flight":1,"signing_secret":null,
                "previous_secret":null,"previous_secret_until":null,"event_types":"a.b","expressions":{"a.b":{{entry}} } },
                "at":"2026-01-02T03:04:05+00:00"}
                """),
            "sa6");
    }

    [Fact]
    public void An_unencrypted_secret_is_never_written()
    {
        Assert.ThrowsAny<Exception>(() => JournalRecords.Table.Write(new SubscriptionCreated(1, Settings with { Authorization = new Secret("Bearer a") }, At)));
        Assert.ThrowsAny<Exception>(() => JournalRecords.Table.Write(
            new SettingsChanged(Settings with { PreviousSecret = new Secret("x") }, At, IsOtherEndpoint: true)));
    }

    [Fact]
    public void A_payload_is_stored_unchanged_after_the_JSON_header()
    {
        var bytes = JournalRecords.Table.Write(new EventAccepted("event-1", At, Payload));
        Assert.True(bytes.AsSpan().EndsWith(Payload.Span));
        var read = (EventAccepted)JournalRecords.Table.Read(bytes, JournalRecords.EventAccepted);
        Assert.Equal(Payload.ToArray(), read.Payload.ToArray());
    }

    [Fact]
    public void Hostile_bytes_raise_a_SerializationException_and_nothing_else()
    {
        var manifests = Gen.OneOf(JournalRecords.Table.Manifests.ToArray());
        Gen.Select(manifests, Gen.Byte.Array[0, 200]).Seeded().Sample((manifest, bytes) =>
        {
            try
            {
                JournalRecords.Table.Read(bytes, manifest);
                return true;
            }
            catch (SerializationException)
            {
                return true;
            }
        });
    }

    [Fact]
    public void An_unknown_manifest_is_refused() =>
        Assert.Throws<SerializationException>(() => JournalRecords.Table.Read([], "zz9"));

    private static Secret Sealed(string form) => new(form) { IsEncrypted = true };

    private static SubscriptionState Full()
    {
        SubscriptionEvent[] history =
        [
            new SubscriptionCreated(1, Settings, At),
            new EventAccepted("event-1", At, Payload),
            new EventAccepted("event-2", At, "{}"u8.ToArray()),
            new EventAccepted("event-3", At, "{\"b\":1}"u8.ToArray()),
            new EventRefused(Attempt, null, true, At),
            new EventRefused(Attempt with { EventId = "event-2" }, new Backoff(At, At.AddMinutes(5)), true, At),
            new AttemptFailed(
                Attempt with { EventId = "event-3", Outcome = Outcome.Failed },
                FailureConsequence.Wait,
                new Retry(1, new Backoff(At, At.AddMinutes(5))),
                At),
        ];
        return WithHashesOfTheFile(history.Aggregate(SubscriptionState.Initial, SubscriptionRules.Apply) with
        {
            Notifications = OperatorNotifications.None,
            FailingSince = null,
            Outages = null,
            // The wording of the version that wrote the golden files.
            LastError = "The endpoint answered 422.",
        });
    }

    /// <summary>The golden file has the beginnings of SHA-256; any 128 bits are kept as they are. It predates reasons.</summary>
    private static SubscriptionState WithHashesOfTheFile(SubscriptionState state) => state with
    {
        FollowUpsFrom = null,
        Held = state.Held with
        {
            Queued = state.Held.Queued.ToImmutableSortedDictionary(e => e.Key, e => e.Value with { Hash = HashOfTheFile(e.Value.Payload), Reason = null }),
            Parked = state.Held.Parked.ToImmutableSortedDictionary(e => e.Key, e => e.Value with { Hash = HashOfTheFile(e.Value.Payload), Reason = null }),
        },
        Deduplication = DeduplicationWindow.Restore(
            [.. state.Deduplication.ByAge.Select(id => id with { Hash = HashOfTheFile(state.Held.Find(id.EventId)!.Payload) })]),
    };

    private static PayloadHash HashOfTheFile(ReadOnlyMemory<byte> payload)
    {
        var digest = SHA256.HashData(payload.Span);
        return new PayloadHash(BinaryPrimitives.ReadUInt64BigEndian(digest), BinaryPrimitives.ReadUInt64BigEndian(digest.AsSpan(8)));
    }
}
