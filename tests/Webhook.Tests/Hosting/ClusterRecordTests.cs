using Akka.Actor;
using Akka.TestKit.Xunit2;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Hosting;
using Webhook.Cluster.Telemetry;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Hosting;

public sealed class ClusterRecordTests : TestKit
{
    private const string Id = "customer-1";
    private static readonly DateTimeOffset At = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);
    private static readonly ReadOnlyMemory<byte> Payload = "{\"a\":1}\n2"u8.ToArray();
    private static readonly EventView Event = new("event-1", "parked", At, null, 9, 4, At, 7);

    private static readonly CommandRejected[] RejectionKinds =
        [ReplayRules.IdInUse, ReplayRules.Outdated, ReplayRules.NoRoomYet, ReplayRules.Ended, CommandRejected.PausedByOperator];

    private static readonly SubscriptionView View = new(
        Id, 1, "https://example.com/hook", true, false, 1, Phase.Waiting, 2, 1, 3, At, new RetryView(1, 3, At, "The endpoint answered 500."), "127.0.0.1:4053");

    public static TheoryData<object> Messages() =>
    [
        new AcceptEvent(Id, "event-1", Payload),
        new PutSubscription(
            Id,
            SettingsChange.None with
            {
                CallbackUrl = "https://example.com",
                Authorization = (Secret?)null,
                MaxInFlight = 3,
                SigningSecret = new Secret("CfDJ8-new") { IsEncrypted = true }
            },
            true),
        new CreateSubscription(Id, SettingsChange.None with { CallbackUrl = "https://example.com" }, null),
        new AcceptInvitation(Id, SettingsChange.None with { CallbackUrl = "https://example.com" }),
        new CheckEndpoint(Id),
        new EndpointChecked(
            [new CheckResult("wrong_signature", "Refuses a wrong signature", false, false, 200, "Verify the signature.")],
            "Anyone can submit a result."),
        new CancelSubscription(Id), new PauseSubscription(Id), new ResumeSubscription(Id), new RemoveSubscription(Id),
        new BeginCustomerPause(Id), new EndCustomerPause(Id),
        new ReplayParkedEvents(Id, ["event-1"]),
        new ReplayDeliveredEvent(Id, "event-1", Payload),
        new DropEvent(Id, "event-1"), new SendTest(Id), new DeleteExpired(Id, At), new ExpiredDeleted(Id),
        new EraseLearnerEvents(Id, new LearnerKey("ann@example.com", null), [new EventKey("event-1", At)]),
        new GetSubscription(Id), new GetHeldEvents(Id, true, 5, 10), new GetEvent(Id, "event-1"),
        new GetAttempts(Id), new GetGenerationStart(Id),
        new FindAcceptedEvents(Id, ["event-1", "event-2"]), new AcceptedEvents(["event-1"]),
        new SubscriptionStored(true, View), View, new Replayed(2, ["event-9"]),
        new TestSent("test-1", new PostResult(Outcome.Failed, 503, null, "busy", TimeSpan.FromSeconds(30), false, At, TimeSpan.FromMilliseconds(12))),
        new CommandRejected(CommandError.Conflict, "id", "It is cancelled."),
        Event, new EventList([Event], 7), new EventFound(Event, 7, "https://example.com", true, Payload), new GenerationStart(4),
        new AttemptList([new AttemptRecord("event-1", 7, At, 1.5, Outcome.Delivered, 200, null, null, false)]),
        GetNodeReport.Instance, new NodeReport(178_000_000, [0, 5], [0, 4], [1, 0], [0, 0], [0, 2], 3, 1, 0.2, ["journal: The database did not answer."]),
        new CheckPort(), new PortChecked("TimedOut"),
        HandOff.Instance, StopPassivated.Instance,
        new Rerouted(new AcceptEvent(Id, "event-1", Payload)),
    ];

    [Theory]
    [MemberData(nameof(Messages))]
    public void Wire_format_of_cluster_messages_is_unchanged(object message) => GoldenFile.Check(ClusterRecords.Table, "cluster", message);

    [Fact]
    public void Notification_carries_its_timestamp() =>
        GoldenFile.Check(ClusterRecords.Table, "cluster", new AcceptEvent("_operations", "customer-1:7:suspended", Payload) { HappenedAt = At }, "news");

    [Fact]
    public void Typed_events_and_lists_have_their_own_manifests()
    {
        var change = SettingsChange.None with { EventTypes = "course.completed" };
        object[] messages =
        [
            new AcceptEvent(Id, "event-1", SampleEvent.Create("course.completed")),
            new PutSubscription(Id, change, Discard: null),
            new CreateSubscription(Id, change, Discard: null),
            new AcceptInvitation(Id, change),
        ];
        Assert.Equal(["ca2", "cp7", "cn6", "ci2"], messages.Select(ClusterRecords.Table.ManifestOf));
        Assert.All(messages, message => GoldenFile.Check(ClusterRecords.Table, "cluster", message));
    }

    [Fact]
    public void Expressions_for_each_type_have_their_own_manifests()
    {
        var change = (SettingsChange.None with { WithoutLessons = true }).WithEntries(new Dictionary<string, TypeExpressions?>
        {
            ["course.assigned"] = null,
            ["course.completed"] = new("user.id == '1'", null),
        });
        object[] messages =
        [
            new PutSubscription(Id, change, Discard: null),
            new CreateSubscription(Id, change, Discard: null),
            new AcceptInvitation(Id, change),
        ];
        Assert.Equal(["cp8", "cn7", "ci3"], messages.Select(ClusterRecords.Table.ManifestOf));
        Assert.All(messages, message => GoldenFile.Check(ClusterRecords.Table, "cluster", message));
    }

    [Fact]
    public void Copies_of_the_longest_expressions_for_all_types_fit_into_a_remoting_frame()
    {
        var longest = new TypeExpressions(new string('\'', 4096), new string('`', 4096));
        var entries = Enumerable.Range(0, 100).ToDictionary(number => $"type{number}", TypeExpressions? (_) => longest);
        var put = new PutSubscription(Id, SettingsChange.None.WithEntries(entries), Discard: null);

        var bytes = ClusterRecords.Table.Write(put);

        Assert.InRange(bytes.Length, 8192, 12_000);
        Assert.Equal(entries, Assert.IsType<PutSubscription>(ClusterRecords.Table.Read(bytes, "cp8")).Change.Expressions.Value);
    }

    [Fact]
    public void A_customer_or_a_name_has_its_own_manifests_unless_it_is_null()
    {
        var both = SettingsChange.None with { Customer = "acme", Name = "HR system" };

        Assert.All(Commands(both), message => GoldenFile.Check(ClusterRecords.Table, "cluster", message, "customer"));
        Assert.Equal(["cp8", "cn7", "ci3"], ManifestsOf(both with { Name = null }));
        Assert.Equal(["cp8", "cn7", "ci3"], ManifestsOf(both with { Customer = null }));
        Assert.Equal(["cp6", "cn5", "ci1"], ManifestsOf(both with { Customer = null, Name = "" }));

        static object[] Commands(SettingsChange change) =>
            [new PutSubscription(Id, change, null), new CreateSubscription(Id, change, null), new AcceptInvitation(Id, change)];

        static IEnumerable<string> ManifestsOf(SettingsChange change) => Commands(change).Select(ClusterRecords.Table.ManifestOf);
    }

    [Fact]
    public void Notifications_and_the_removal_of_a_list_keep_the_manifests_of_lessons()
    {
        object[] messages =
        [
            new AcceptEvent("_operations", "1", Webhook.Domain.Notifications.NotificationBody.Sample) { HappenedAt = At },
            new PutSubscription(Id, SettingsChange.None with { EventTypes = (string?)null }, Discard: null),
        ];
        Assert.Equal(["ca1", "cp6"], messages.Select(ClusterRecords.Table.ManifestOf));
    }

    [Fact]
    public void An_applications_commands_keep_their_role_in_manifests_that_an_older_owner_cannot_read()
    {
        ManagementCommand[] commands =
        [
            new PutSubscription(Id, SettingsChange.None, Discard: null), new CreateSubscription(Id, SettingsChange.None, null),
            new CancelSubscription(Id), new ResumeSubscription(Id), new SendTest(Id), new BeginCustomerPause(Id),
            new EndCustomerPause(Id),
        ];
        commands = [.. commands.Select(command => command with { ByApplication = true })];
        var table = ClusterRecords.Table;

        Assert.Equal(["cp8", "cn7", "cc2", "cr2", "ct2", "cb1", "cu1"], commands.Select(table.ManifestOf));
        Assert.All(commands, command => GoldenFile.Check(table, "cluster", command, "application"));
        var received = commands.Select(command => table.Read(table.Write(command), table.ManifestOf(command)));
        Assert.All(received.Cast<ManagementCommand>(), command => Assert.True(command.ByApplication));
    }

    [Fact]
    public void An_erasure_with_mentions_has_its_own_manifest()
    {
        var learner = new LearnerKey("ann@example.com", null) { WithMentions = true };
        var erasure = new EraseLearnerEvents(Id, learner, [new EventKey("event-1", At)]);
        Assert.Equal("cx3", ClusterRecords.Table.ManifestOf(erasure));
        GoldenFile.Check(ClusterRecords.Table, "cluster", erasure);
    }

    [Fact]
    public void A_resent_event_is_still_a_resend_on_another_node()
    {
        var bytes = ClusterRecords.Table.Write(new AcceptEvent(Id, "event-1", Payload) { IsResend = true });
        Assert.True(Assert.IsType<AcceptEvent>(ClusterRecords.Table.Read(bytes, "ca1")).IsResend);
    }

    [Fact]
    public void A_drop_carries_whether_the_event_must_be_parked() =>
        GoldenFile.Check(ClusterRecords.Table, "cluster", new DropEvent(Id, "event-1") { OnlyIfParked = true }, "parked");

    [Fact]
    public void A_resume_carries_which_pauses_it_keeps()
    {
        var resume = new ResumeSubscription(Id) { ByCustomer = true, KeepsPauseAfter = At };
        Assert.Equal(resume, ClusterRecords.Table.Read(ClusterRecords.Table.Write(resume), ClusterRecords.Table.ManifestOf(resume)));
    }

    [Fact]
    public void A_save_carries_its_conditions_under_the_released_manifest()
    {
        var put = new PutSubscription(Id, SettingsChange.None, Discard: null) { Generation = 2, ByCustomer = true };

        Assert.Equal("cp6", ClusterRecords.Table.ManifestOf(put));
        Assert.Equal(put, ClusterRecords.Table.Read(ClusterRecords.Table.Write(put), "cp6"));
    }

    [Fact]
    public void Test_outcome_carries_whether_the_endpoint_was_reached() => GoldenFile.Check(
        ClusterRecords.Table,
        "cluster",
        new TestSent(
            "test-1",
            new PostResult(Outcome.Failed, 503, null, "busy", null, false, At, TimeSpan.FromMilliseconds(12)) { Reached = true }),
        "reached");

    public static TheoryData<object> MessagesOfLaterSettings()
    {
        var change = SettingsChange.None with
        {
            Headers = HeaderCollection.None.With("X-Api-Key", new Secret("CfDJ8-key") { IsEncrypted = true }).With("X-Old", null),
            Transformation = "{id: user.id}",
            ContactEmail = (string?)null,
        };
        return
        [
            new PutSubscription(Id, change, null),
            new CreateSubscription(Id, SettingsChange.None with { CallbackUrl = "https://example.com", ContactEmail = "webhooks@example.com" }, null),
            View with { HeadersSet = ["X-Api-Key"], Transformation = "{id: user.id}", ContactEmail = "webhooks@example.com", PreviousSecretUntil = At },
        ];
    }

    [Theory]
    [MemberData(nameof(MessagesOfLaterSettings))]
    public void Wire_format_of_headers_transformation_and_contact_is_unchanged(object message) =>
        GoldenFile.Check(ClusterRecords.Table, "cluster", message, "later");

    public static TheoryData<object> MessagesWithOAuth()
    {
        var client = new OAuthChange("https://login.example.com/token", "client-1", new Secret("CfDJ8-client") { IsEncrypted = true }, (string?)null);
        return
        [
            new PutSubscription(Id, SettingsChange.None with { OAuth = client }, null),
            new CreateSubscription(Id, SettingsChange.None with { CallbackUrl = "https://example.com", OAuth = client }, null),
        ];
    }

    [Theory]
    [MemberData(nameof(MessagesWithOAuth))]
    public void Wire_format_of_OAuth_settings_is_unchanged(object message) =>
        GoldenFile.Check(ClusterRecords.Table, "cluster", message, "oauth");

    [Fact]
    public void Wire_format_of_an_OAuth_audience_is_unchanged()
    {
        var change = SettingsChange.None with { OAuth = OAuthChange.None with { Audience = "https://api.example.com" } };
        GoldenFile.Check(ClusterRecords.Table, "cluster", new PutSubscription(Id, change, null), "audience");
        GoldenFile.Check(ClusterRecords.Table, "cluster", new CreateSubscription(Id, change, null), "audience");

        var removal = new PutSubscription(Id, SettingsChange.None with { OAuth = OAuthChange.None with { Audience = (string?)null } }, null);
        Assert.Equal(removal, ClusterRecords.Table.Read(ClusterRecords.Table.Write(removal), "cp6"));
    }

    [Fact]
    public void Wire_format_of_a_pause_a_restored_rotation_and_the_settings_query_is_unchanged()
    {
        var (secret, previous) = (new Secret("CfDJ8-new") { IsEncrypted = true }, new Secret("CfDJ8-old") { IsEncrypted = true });
        var settings = new SubscriptionSettings("https://example.com", null, 1, secret, previous, At)
        {
            Headers = HeaderCollection.None.With("X-Api-Key", secret)
        };
        GoldenFile.Check(
            ClusterRecords.Table,
            "cluster",
            new PutSubscription(Id, SettingsChange.None with { SigningSecret = secret, PreviousSecret = previous }, null),
            "rotation");
        GoldenFile.Check(
            ClusterRecords.Table,
            "cluster",
            new CreateSubscription(Id, SettingsChange.None with { CallbackUrl = "https://example.com", Pause = true }, null),
            "paused");
        GoldenFile.Check(ClusterRecords.Table, "cluster", new GetSettings(Id));
        GoldenFile.Check(ClusterRecords.Table, "cluster", new StoredSettings(settings, Phase.Paused));
    }

    [Fact]
    public void Wire_format_of_a_filter_is_unchanged()
    {
        var put = new PutSubscription(Id, SettingsChange.None with { Filter = "score_percent >= `80`" }, null);
        GoldenFile.Check(ClusterRecords.Table, "cluster", put, "filter");
    }

    [Fact]
    public void Wire_format_of_certificates_is_unchanged()
    {
        var change = SettingsChange.None with { ClientCertificate = "certificate", ClientKey = new Secret("key") { IsEncrypted = true }, TrustedCa = "CA" };
        GoldenFile.Check(ClusterRecords.Table, "cluster", new PutSubscription(Id, change, null), "tls");
    }

    [Fact]
    public void Node_report_carries_its_heartbeat_in_optional_fields()
    {
        var report = new NodeReport(178_000_000, [], [], [], [], [], 0, 0, 0, [])
        {
            LastHeartbeat = new("Own", 2_000, new("1", 1_780_000_000), new Dictionary<string, long> { ["Peer"] = 1_000 }),
            MembersWithoutDatabase = ["akka.tcp://webhook@node-1:4053"],
        };
        GoldenFile.Check(ClusterRecords.Table, "cluster", report, "heartbeat");
    }

    [Fact]
    public void Newer_optional_fields_are_serialized_when_set()
    {
        GoldenFile.Check(
            ClusterRecords.Table,
            "cluster",
            new GetHeldEvents(Id, false, 5, 10) { Deferred = true, Search = "ann", Since = At, Until = At.AddDays(1) },
            "search");
        GoldenFile.Check(
            ClusterRecords.Table,
            "cluster",
            new GetHeldEvents(Id, false, 5, 10) { Learner = new LearnerKey("ann@example.com", null) },
            "learner");
        GoldenFile.Check(
            ClusterRecords.Table,
            "cluster",
            new EventList([Event with { Learner = new Learner("Ann", "ann@example.com") }], 7) { SearchedBackTo = At },
            "learner");
        GoldenFile.Check(ClusterRecords.Table, "cluster", View with { Deferred = 2 }, "deferred");
        GoldenFile.Check(
            ClusterRecords.Table,
            "cluster",
            View with { OAuth = new OAuthView("https://login.example.com/token", "client-1", "events") },
            "oauth");
        GoldenFile.Check(
            ClusterRecords.Table,
            "cluster",
            new NodeReport(178_000_000, [5], [4], [0], [0], [2], 3, 1, 0.2, [])
            {
                Warnings = ["The certificate for https ends on 2026-01-09."]
            },
            "warnings");
        GoldenFile.Check(ClusterRecords.Table, "cluster", new GenerationStart(4) { Latest = 9 }, "latest");
        GoldenFile.Check(ClusterRecords.Table, "cluster", new GenerationStart(4) { Latest = 9, FollowUps = [new RecordRange(5, 7)] }, "follow-ups");
        GoldenFile.Check(ClusterRecords.Table, "cluster", new EventList([Event with { Lesson = new LessonSummary("1000", "Fire safety") }], null), "lesson");
        GoldenFile.Check(ClusterRecords.Table, "cluster", new ReplayDeliveredEvent(Id, "event-1", Payload) { ReadAt = 9 }, "read");
        GoldenFile.Check(ClusterRecords.Table, "cluster", new ReplayDeliveredEvent(Id, "event-1", Payload) { ReadAt = 9, AcceptedAt = At }, "accepted");
        GoldenFile.Check(
            ClusterRecords.Table, "cluster", new ReplayDeliveredEvent(Id, "event-2", Payload) { IsInRange = true, After = "event-1" }, "range");
        GoldenFile.Check(
            ClusterRecords.Table, "cluster", new ReplayDeliveredEvent(Id, "event-2", Payload) { Generation = 2 }, "generation");
        GoldenFile.Check(
            ClusterRecords.Table,
            "cluster",
            new ReplayDeliveredEvent(Id, "event-1", Payload) { ReadAt = 9, AcceptedAt = At, Number = 7 },
            "number");
        GoldenFile.Check(
            ClusterRecords.Table,
            "cluster",
            new EventFound(Event with { Number = 7 }, 7, "https://example.com", true, Payload) { CompleteUntil = 6 },
            "number");
        var found = new EventFound(null, 7, "https://example.com", true, default)
        {
            SigningSecrets = [new Secret("CfDJ8-new") { IsEncrypted = true }],
            HeadersSet = ["X-Api-Key"],
            Transformation = "user",
        };
        GoldenFile.Check(ClusterRecords.Table, "cluster", found, "secrets");
        var transcript = new HttpTranscript(new HttpMessageText("POST / HTTP/1.1", [new HttpHeaderText("Authorization", "[secret]")], "{}"), null);
        GoldenFile.Check(
            ClusterRecords.Table,
            "cluster",
            new TestSent(
                "test-1",
                new PostResult(Outcome.Failed, null, "No answer.", "", null, true, At, TimeSpan.FromSeconds(15))
                {
                    Transcript = transcript
                }),
            "transcript");
    }

    [Fact]
    public void Another_nodes_rejection_is_recognized_however_it_is_worded()
    {
        GoldenFile.Check(ClusterRecords.Table, "cluster", ReplayRules.NoRoomYet, "code");
        Assert.All(RejectionKinds, kind =>
        {
            var received = (CommandRejected)ClusterRecords.Table.Read(
                ClusterRecords.Table.Write(kind with { Detail = "Other words." }), "ax1");
            Assert.Equal([kind], RejectionKinds.Where(received.Is));
        });
    }

    // compat: 0.22
    [Fact]
    public void An_older_nodes_rejection_is_recognized_by_its_sentence()
    {
        string[] sentences =
        [
            "Another event with the same id is queued or parked. Retry once it is delivered.",
            "A learner's data was erased or the subscription was recreated during the replay. Retry the request.",
            "Half of the queue must stay free for new events. Wait for deliveries.",
            "The subscription was cancelled during the replay. Start a new replay.",
            "Delivery was paused by the platform. Only an operator can resume it.",
        ];

        Assert.Equal(
            RejectionKinds,
            sentences.Select(sentence => RejectionKinds.Single(new CommandRejected(CommandError.Conflict, null, sentence).Is)));
    }

    [Fact]
    public void Every_manifest_has_a_golden_file() =>
        Assert.Equal(ClusterRecords.Table.Manifests.Order(StringComparer.Ordinal), GoldenFile.ManifestsOf("cluster"));

    [Fact]
    public void Omitted_field_is_distinguished_from_a_removed_field()
    {
        var put = new PutSubscription(Id, SettingsChange.None with { Authorization = (Secret?)null }, false);
        var read = (PutSubscription)ClusterRecords.Table.Read(ClusterRecords.Table.Write(put), "cp6");
        Assert.Equal(put, read);
        var omitted = ClusterRecords.Table.Write(put with { Discard = null });
        Assert.Null(((PutSubscription)ClusterRecords.Table.Read(omitted, "cp6")).Discard);
        Assert.True(read.Change.Authorization.IsGiven);
        Assert.False(read.Change.SigningSecret.IsGiven);
    }

    [Fact]
    public void Plaintext_secret_is_never_serialized()
    {
        var clear = new PutSubscription(Id, SettingsChange.None with { Authorization = new Secret("Bearer a") }, false);
        Assert.ThrowsAny<Exception>(() => ClusterRecords.Table.Write(clear));
        Assert.ThrowsAny<Exception>(() => ClusterRecords.Table.Write(new Rerouted(clear)));
    }

    [Fact]
    public void Serializer_identifiers_are_unchanged()
    {
        var system = (ExtendedActorSystem)Sys;
        Assert.Equal([8401, 8402, 8403], new[]
        {
            new Webhook.Messages.Serialization.MessagesSerializer(system).Identifier,
            new JournalSerializer(system).Identifier,
            new ClusterSerializer(system, new WebhookMeter(new Measured().Meters)).Identifier,
        });
    }
}
