using System.Collections.Immutable;
using Akka.Actor;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Serialization;
using Akka.TestKit;
using Akka.TestKit.Xunit2;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Webhook.Cluster.Clustering;
using Webhook.Persistence;
using Webhook.Persistence.Journal;

namespace Webhook.Tests.Persistence;

/// <summary>Adds tests for databases on which Akka.Persistence.Sql can create its own tables.</summary>
public abstract class LibraryTablesSpec : PluginSpec
{
    [Fact]
    public async Task Early_writes_wait_until_the_tables_are_initialized()
    {
        await StartAsync("akka.persistence.journal.sql.auto-initialize = on", withTables: false);
        Write(Id, 1, 3);
        AssertReplays(3, [1, 2, 3]);
    }
}

/// <summary>
/// The journal and snapshot store contract (following Akka.Persistence.TCK), plus our assumptions about the private
/// behaviour of Akka.Persistence.Sql.
/// </summary>
public abstract class PluginSpec : IAsyncLifetime
{
    protected const string Id = "actor";
    private const string Writer = "writer";
    private const int Instance = 7;

    /// <summary>The stock Akka.Persistence.Sql plugins.</summary>
    private const string Library = """
        akka.persistence.journal.sql.class = "Akka.Persistence.Sql.Journal.SqlWriteJournal, Akka.Persistence.Sql"
        akka.persistence.snapshot-store.sql.class = "Akka.Persistence.Sql.Snapshot.SqlSnapshotStore, Akka.Persistence.Sql"
        """;

    /// <summary>Remoting provides the string serializer; a node's configuration rejects types without a serializer.</summary>
    private const string Remoting = """
        akka.actor.provider = remote
        akka.remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 }
        """;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private readonly List<IHost> _hosts = [];
    private Database _database = null!;
    private TestProbe _probe = null!;
    private IActorRef _journal = null!;
    private IActorRef _snapshots = null!;

    public async Task InitializeAsync() => _database = await NewDatabaseAsync();

    public async Task DisposeAsync()
    {
        foreach (var host in _hosts)
        {
            await host.StopAndReleaseAsync();
        }
    }

    [Fact]
    public async Task Records_are_replayed_in_order_within_their_bounds_and_limit()
    {
        await StartAsync();
        Write(Id, 1, 5);
        Write("Actor", 1, 1);
        (long From, long To, long Max, long[] Expected)[] replays =
        [
            (1, long.MaxValue, long.MaxValue, [1, 2, 3, 4, 5]),
            (3, long.MaxValue, long.MaxValue, [3, 4, 5]),
            (1, 3, long.MaxValue, [1, 2, 3]),
            (1, long.MaxValue, 3, [1, 2, 3]),
            (2, 5, 2, [2, 3]),
            (3, 3, long.MaxValue, [3]),
            (3, 2, long.MaxValue, []),
            (1, long.MaxValue, 0, []),
            (6, long.MaxValue, long.MaxValue, []),
        ];
        Assert.All(replays, replay =>
        {
            var (records, _) = Replay(replay.From, replay.To, replay.Max);
            Assert.Equal(replay.Expected, records.Select(r => r.SequenceNr));
            Assert.All(records, r => Assert.Equal(
                (Id, $"event-{r.SequenceNr}", Writer, false), (r.PersistenceId, (string)r.Payload, r.WriterGuid, r.IsDeleted)));
        });
    }

    [Fact]
    public async Task Failed_snapshot_save_keeps_the_older_snapshot_with_the_same_sequence_number()
    {
        await StartAsync();
        Save(9, "nine");
        _snapshots.Tell(new SaveSnapshot(new SnapshotMetadata(Id, 9, DateTime.UtcNow), new { Of = "no known type" }), _probe);
        _probe.ExpectMsg<SaveSnapshotFailure>(Timeout);
        // Any deletion would have been sent before this request, and so would have run first.
        Save(10, "ten");
        _snapshots.Tell(new DeleteSnapshot(new SnapshotMetadata(Id, 10, DateTime.MinValue)), _probe);
        _probe.ExpectMsg<DeleteSnapshotSuccess>(Timeout);
        Assert.Equal((9, "nine"), Load(SnapshotSelectionCriteria.Latest));
    }

    [Fact]
    public async Task Replay_continues_across_pages()
    {
        await StartAsync();
        Write(Id, 1, 201);
        Assert.Equal(Enumerable.Range(1, 201), Replay().Records.Select(r => (int)r.SequenceNr));
        Assert.Equal(Enumerable.Range(2, 150), Replay(2, long.MaxValue, 150).Records.Select(r => (int)r.SequenceNr));
    }

    [Fact]
    public async Task Deleted_records_are_not_replayed_and_the_highest_sequence_number_survives()
    {
        await StartAsync();
        Assert.Equal(0, Replay().Highest);
        Write(Id, 1, 5);
        Delete(3);
        AssertReplays(5, [4, 5]);
        Delete(long.MaxValue);
        AssertReplays(5, []);
        await StartAsync();
        AssertReplays(5, []);
        Write(Id, 6, 6);
        AssertReplays(6, [6]);
    }

    [Fact]
    public async Task Record_with_a_missing_predecessor_fails_without_affecting_other_actors()
    {
        var system = await StartAsync(SharedBatch.OneWriter);
        const string gapless = "subscription-a";
        Write(gapless, 1, 2);
        Assert.IsType<MissingRecordException>(SharedBatch.AssertFailsAlone(system, _database.WriteGate, Record(4, id: gapless)));
        Write(gapless, 3, 5);
        // Actors without the gapless prefix may skip sequence numbers.
        Write(Id, 7, 7);
    }

    [Fact]
    public async Task Duplicate_record_fails_only_its_own_actor()
    {
        var system = await StartAsync(SharedBatch.OneWriter);
        Write(Id, 1, 1);
        SharedBatch.AssertFailsAlone(system, _database.WriteGate, new Persistent("duplicate", 1, Id, writerGuid: "other"));
        Assert.Equal("event-1", Assert.Single(Replay().Records).Payload);
    }

    [Fact]
    public async Task Closed_write_gate_lets_no_record_be_written_and_no_snapshot_be_saved_or_deleted()
    {
        await StartAsync();
        Write(Id, 1, 3);
        Save(1, "one");
        Save(2, "two");

        _database.WriteGate.Close();

        _journal.Tell(new WriteMessages([Atomic(Record(4))], _probe.Ref, Instance));
        Assert.IsType<WriteGateException>(Assert.Single(_probe.ReceiveN(2, Timeout).OfType<WriteMessageFailure>()).Cause);
        AssertReplays(3, [1, 2, 3]);

        _snapshots.Tell(new SaveSnapshot(new SnapshotMetadata(Id, 3, DateTime.UtcNow), "three"), _probe.Ref);
        Assert.IsType<WriteGateException>(_probe.ExpectMsg<SaveSnapshotFailure>(Timeout).Cause.GetBaseException());
        Assert.Equal((2, "two"), Load(SnapshotSelectionCriteria.Latest));

        _snapshots.Tell(new DeleteSnapshots(Id, new SnapshotSelectionCriteria(1)), _probe.Ref);
        Assert.IsType<WriteGateException>(_probe.ExpectMsg<DeleteSnapshotsFailure>(Timeout).Cause.GetBaseException());
        Assert.Equal((1, "one"), Load(new SnapshotSelectionCriteria(1)));
    }

    [Fact]
    public async Task Snapshot_is_not_saved_if_the_write_gate_closes_while_it_is_being_prepared()
    {
        var system = (ExtendedActorSystem)await StartAsync();
        system.Serialization.AddSerializationMap(typeof(Version), new GateClosingSerializer(system, _database.WriteGate));

        _snapshots.Tell(new SaveSnapshot(new SnapshotMetadata(Id, 1, DateTime.UtcNow), new Version()), _probe.Ref);

        Assert.IsType<WriteGateException>(_probe.ExpectMsg<SaveSnapshotFailure>(Timeout).Cause.GetBaseException());
        Assert.Null(Load(SnapshotSelectionCriteria.Latest));
    }

    [Fact]
    public async Task Serialization_failure_rejects_only_its_own_atomic_write()
    {
        await StartAsync();
        var unserializable = new { Of = "no known type" };
        _journal.Tell(new WriteMessages([Atomic(Record(1)), Atomic(Record(2), Record(3, unserializable)), Atomic(Record(4))], _probe.Ref, Instance));
        Assert.Equal(1, _probe.ExpectMsg<WriteMessageSuccess>(Timeout).Persistent.SequenceNr);
        Assert.Equal(2, _probe.ExpectMsg<WriteMessageRejected>(Timeout).Persistent.SequenceNr);
        Assert.Equal(3, _probe.ExpectMsg<WriteMessageRejected>(Timeout).Persistent.SequenceNr);
        Assert.Equal(4, _probe.ExpectMsg<WriteMessageSuccess>(Timeout).Persistent.SequenceNr);
        _probe.ExpectMsg<WriteMessagesSuccessful>(Timeout);
        AssertReplays(4, [1, 4]);

        _journal.Tell(new WriteMessages([Atomic(Record(5, unserializable))], _probe.Ref, Instance));
        _probe.ExpectMsg<WriteMessageRejected>(Timeout);
        _probe.ExpectMsg<WriteMessagesSuccessful>(Timeout);
        Assert.Equal(4, Replay().Highest);
    }

    /// <summary>Akka.Persistence sends the overall result first; our journals send it last.</summary>
    [Fact]
    public async Task Persistent_actor_accepts_our_reply_order_across_many_writes_and_a_rejection()
    {
        var system = await StartAsync();
        var actor = system.ActorOf(Props.Create(() => new Recorder(_probe.Ref)));
        for (var i = 0; i < 200; i++)
        {
            actor.Tell(i == 100 ? new { Of = "no known type" } : $"{i}");
        }

        foreach (var i in Enumerable.Range(0, 200))
        {
            Assert.Equal(i == 100 ? "rejected" : $"{i}", _probe.ExpectMsg<string>(Timeout));
        }
    }

    [Fact]
    public async Task Stored_data_is_compatible_with_the_stock_plugins_in_both_directions()
    {
        await StartAsync();
        Write(Id, 1, 3);
        Delete(1);
        Save(2, "ours");
        await StartAsync(Library);
        AssertReplays(3, [2, 3]);
        Assert.Equal((2, "ours"), Load(SnapshotSelectionCriteria.Latest));
        Write(Id, 4, 4);
        Save(4, "theirs");
        await StartAsync();
        AssertReplays(4, [2, 3, 4]);
        Assert.Equal((4, "theirs"), Load(SnapshotSelectionCriteria.Latest));
        Assert.Equal((2, "ours"), Load(new SnapshotSelectionCriteria(3)));
    }

    [Fact]
    public async Task Latest_matching_snapshot_is_loaded_and_older_snapshots_can_be_deleted()
    {
        await StartAsync();
        Save(9, "nine");
        Save(5, "five");
        Assert.Equal((9, "nine"), Load(SnapshotSelectionCriteria.Latest));
        Assert.Equal((5, "five"), Load(new SnapshotSelectionCriteria(8)));
        Assert.Null(Load(SnapshotSelectionCriteria.Latest, "Actor"));
        // A restarted actor may save the same snapshot again; the latest state wins.
        Save(9, "nine again");
        Assert.Equal((9, "nine again"), Load(SnapshotSelectionCriteria.Latest));
        _snapshots.Tell(new DeleteSnapshots(Id, new SnapshotSelectionCriteria(8)), _probe.Ref);
        _probe.ExpectMsg<DeleteSnapshotsSuccess>(Timeout);
        Assert.Null(Load(new SnapshotSelectionCriteria(8)));
        Assert.Equal((9, "nine again"), Load(SnapshotSelectionCriteria.Latest));
    }

    protected abstract Task<Database> NewDatabaseAsync();

    /// <summary>Starts a non-clustered system. <paramref name="hocon"/> overrides all other settings.</summary>
    protected async Task<ActorSystem> StartAsync(string hocon = "", bool withTables = true)
    {
        if (withTables)
        {
            await DatabaseSchema.CreateAsync(_database, []);
        }

        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddAkka("plugins", akka => akka
            .AddHocon(NetworkSetup.Hocon, HoconAddMode.Prepend)
            .WithPersistence(_database)
            .AddHocon(Remoting, HoconAddMode.Prepend)
            .AddHocon(hocon, HoconAddMode.Prepend));
        var host = builder.Build();
        _hosts.Add(host);
        await host.StartAsync();
        var system = host.Services.GetRequiredService<ActorSystem>();
        _probe = new TestKit(system).CreateTestProbe();
        _journal = Akka.Persistence.Persistence.Instance.Apply(system).JournalFor("");
        _snapshots = Akka.Persistence.Persistence.Instance.Apply(system).SnapshotStoreFor("");
        return system;
    }

    private static Persistent Record(long number, object? payload = null, string id = Id) =>
        new(payload ?? $"event-{number}", number, id, "", isDeleted: false, ActorRefs.NoSender, Writer);

    private static AtomicWrite Atomic(params IPersistentRepresentation[] records) => new(records.ToImmutableList());

    protected void Write(string id, long from, long to)
    {
        var writes = Enumerable.Range((int)from, (int)(to - from + 1)).Select(i => Atomic(Record(i, id: id))).ToList();
        _journal.Tell(new WriteMessages(writes, _probe.Ref, Instance));
        var answers = _probe.ReceiveN(writes.Count + 1, Timeout);
        Assert.Single(answers.OfType<WriteMessagesSuccessful>());
        Assert.Equal(writes.Count, answers.OfType<WriteMessageSuccess>().Count(a => a.ActorInstanceId == Instance));
    }

    private void Delete(long to)
    {
        _journal.Tell(new DeleteMessagesTo(Id, to, _probe.Ref));
        _probe.ExpectMsg<DeleteMessagesSuccess>(Timeout);
    }

    private (List<IPersistentRepresentation> Records, long Highest) Replay(long from = 1, long to = long.MaxValue, long max = long.MaxValue)
    {
        _journal.Tell(new ReplayMessages(from, to, max, Id, _probe.Ref));
        var records = new List<IPersistentRepresentation>();
        while (true)
        {
            switch (_probe.ReceiveOne(Timeout))
            {
                case ReplayedMessage replayed:
                    records.Add(replayed.Persistent);
                    break;
                case RecoverySuccess success:
                    return (records, success.HighestSequenceNr);
                case var other:
                    Assert.Fail($"The replay ended with {other ?? "nothing"}.");
                    break;
            }
        }
    }

    protected void AssertReplays(long highest, long[] numbers)
    {
        var replayed = Replay();
        Assert.Equal(numbers, replayed.Records.Select(r => r.SequenceNr));
        Assert.Equal(highest, replayed.Highest);
    }

    private void Save(long number, string state)
    {
        _snapshots.Tell(new SaveSnapshot(new SnapshotMetadata(Id, number, DateTime.UtcNow), state), _probe.Ref);
        _probe.ExpectMsg<SaveSnapshotSuccess>(Timeout);
    }

    private (long Number, string State)? Load(SnapshotSelectionCriteria criteria, string id = Id)
    {
        _snapshots.Tell(new LoadSnapshot(id, criteria, long.MaxValue), _probe.Ref);
        return _probe.ExpectMsg<LoadSnapshotResult>(Timeout).Snapshot is { } found ? (found.Metadata.SequenceNr, (string)found.Snapshot) : null;
    }

    /// <summary>Persists each message without waiting for the previous write, and reports each outcome.</summary>
    private sealed class Recorder(IActorRef probe) : UntypedPersistentActor
    {
        public override string PersistenceId => "recorder";

        protected override void OnCommand(object message) => PersistAsync(message, probe.Tell);

        protected override void OnRecover(object message)
        {
        }

        protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr) => probe.Tell("rejected");
    }

    private sealed class GateClosingSerializer(ExtendedActorSystem system, WriteGate gate) : Serializer(system)
    {
        public override int Identifier => 9_999;

        public override bool IncludeManifest => false;

        public override byte[] ToBinary(object obj)
        {
            gate.Close();
            return [1];
        }

        public override object FromBinary(byte[] bytes, Type type) => throw new NotSupportedException();
    }
}
