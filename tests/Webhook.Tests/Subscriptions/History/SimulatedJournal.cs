using System.Text;
using LinqToDB;
using LinqToDB.Data;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Cluster.Subscriptions.Retention;
using Webhook.Domain;
using Webhook.Domain.Events;
using Webhook.Domain.Verification;
using Webhook.Harness.Nodes;
using Webhook.Persistence;
using Webhook.Persistence.Journal;

namespace Webhook.Tests.Subscriptions.History;

/// <summary>One subscription's records in a real database, written in virtual time. The rules, the pruner and the reader are the node's.</summary>
internal sealed class SimulatedJournal : IDisposable
{
    public static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public static readonly DeliveryPolicy Policy = new(TimeSpan.FromMinutes(5), 3, 10_000, TimeSpan.FromDays(3), AllowHttp: true);
    private static readonly SubscriptionSettings Settings = new("https://example.com/hook", null, 1, null, null, null);

    private readonly Database _database;
    private readonly string _id;
    private readonly JournalPruner _pruner;
    private readonly List<JournalRecord> _unwritten = [];
    private readonly List<StoredPayload> _discarded = [];

    public SimulatedJournal(Database database, string id)
    {
        (_database, _id, _pruner) = (database, id, new JournalPruner(database, Policy));
        Create();
    }

    public SubscriptionState State { get; private set; } = SubscriptionState.Initial;

    public DateTimeOffset Now { get; set; } = Start;

    public IReadOnlyList<QueuedEvent> Held => [.. State.Held.Queued.Values, .. State.Held.Parked.Values];

    private string PersistenceId => $"subscription-{_id}";

    public void Dispose() => _pruner.Dispose();

    public void Create() => Write(new SubscriptionCreated(State.Generation + 1, Settings, Now));

    public void Recreate() => Write(new SubscriptionRecreated(Settings, Now));

    /// <summary>Accepts events in one record, which may begin with deliveries. Event number 7 gets the id <c>e7</c>.</summary>
    public IReadOnlyList<QueuedEvent> Accept(int count, params IReadOnlyList<QueuedEvent> delivered)
    {
        var accepted = Enumerable.Range((int)State.LastNumber + 1, count)
            .Select(number => new EventAccepted($"e{number}", Now, Encoding.UTF8.GetBytes($$$"""{"user":{"id":"learner-{{{number}}}"}}""")) { Number = number })
            .ToList();
        Write(count == 1 && delivered.Count == 0 ? accepted[0] : new EventsAccepted(delivered.Count == 0 ? null : DeliveriesOf(delivered), accepted));
        return [.. accepted.Select(e => State.Held.Find(e.EventId)!)];
    }

    public void Deliver(params IReadOnlyList<QueuedEvent> events) => Write(DeliveriesOf(events));

    public void Park(QueuedEvent e) =>
        Write(new EventRefused(AttemptOf(e, Outcome.Refused), Deferral: null, ResetsRetries: false, Now));

    public void Replay(QueuedEvent e) => Write(
        State.Held.IsParked(e.EventId)
            ? new ParkedEventReplayed(e.EventId, Now, e.Payload) { AcceptedAt = e.AcceptedAt }
            : new DeliveredEventReplayed(e.EventId, Now, e.Payload) { AcceptedAt = e.AcceptedAt, Number = e.Number });

    public void Write(SubscriptionEvent record)
    {
        _discarded.AddRange(RetentionRules.DiscardedBy(State, record));
        State = SubscriptionRules.Apply(State, record);
        Store(State.LastRecord, record);
    }

    /// <summary>Stores a record without applying it.</summary>
    public void Store(long position, SubscriptionEvent record) => _unwritten.Add(new JournalRecord
    {
        PersistenceId = PersistenceId,
        SequenceNumber = position,
        Created = record.At.UtcTicks,
        Message = JournalRecords.Table.Write(record),
        Manifest = JournalRecords.Table.ManifestOf(record),
        Identifier = JournalSerializer.Number,
        Writer = "",
    });

    public async Task DeleteRecordsAsync(long from, long to)
    {
        await FlushAsync();
        await _database.WriteAsync(c => JournalReader.RecordsOf(c, _id).Where(r => r.SequenceNumber >= from && r.SequenceNumber <= to).DeleteAsync());
    }

    /// <summary>Discards what a cancelled subscription holds, once its retention has ended.</summary>
    public void Expire() => State = RetentionRules.Expire(State, Now - Policy.Retention, Now);

    /// <summary>Loses the records after <paramref name="highest"/>, and restores the state as a node does.</summary>
    public async Task FailOverAsync(long highest)
    {
        await DeleteRecordsAsync(highest + 1, long.MaxValue);
        var restored = ResendRules.Prepare(new SubscriptionSnapshot(State, []), highest);
        State = restored.State;
        foreach (var (position, record) in restored.RecordsAfter(highest, Now))
        {
            Store(position, record);
        }
    }

    public Task DeleteDiscardedAsync() => PruneAsync(writtenBefore: null);

    public Task SweepAsync() => PruneAsync(Now - Policy.Retention - RetentionRules.LateAfter);

    /// <param name="since">Start of the range.</param>
    /// <param name="until">End of the range.</param>
    /// <param name="afterFirstLine">Runs while the statement is being read.</param>
    public async Task<List<StatementLine>> ReadStatementAsync(DateTimeOffset since, DateTimeOffset until, Func<Task>? afterFirstLine = null)
    {
        await FlushAsync();
        // Small pages, so that short histories are searched and paged too.
        var journal = new JournalReader(_database, pageSize: 8);
        var held = Held.ToDictionary(e => e.Number, e => SubscriptionViews.Event(e, State.Held.IsParked(e.EventId)));
        var start = SubscriptionViews.StartOf(State);
        var scan = new StatementScan(
            journal, new StatementScope(_id, since, until, Now - Policy.Statement, start, State.CompleteUntil, held));
        var lines = new List<StatementLine>();
        await foreach (var line in scan.ReadAsync(await scan.FindStartAsync(CancellationToken.None), CancellationToken.None))
        {
            lines.Add(line);
            await (lines.Count == 1 && afterFirstLine is not null ? afterFirstLine() : Task.CompletedTask);
        }

        return lines;
    }

    public async Task<SubscriptionReport> VerifyAsync(Action<VerificationProgress>? onProgress = null)
    {
        await FlushAsync();
        var database = new NodeDatabase(_database.Provider, _database.Options.ConnectionOptions.ConnectionString!);
        return (await Verifier.RunAsync(database, now: Now, onProgress: onProgress)).Single(report => report.Id == _id);
    }

    /// <summary>Leaves record numbers unused, for rows that the test inserts itself.</summary>
    public void SkipRecords(long count) => State = State with { LastRecord = State.LastRecord + count };

    public async Task SaveSnapshotAsync(bool withDiscarded = true)
    {
        await FlushAsync();
        var snapshot = new SubscriptionSnapshot(State, withDiscarded ? _discarded : []);
        await _database.WriteAsync(async connection =>
        {
            var id = new DataParameter("id", PersistenceId);
            await connection.ExecuteAsync("DELETE FROM snapshot WHERE persistence_id = @id", id);
            await connection.ExecuteAsync(
                "INSERT INTO snapshot (persistence_id, sequence_number, created, snapshot, manifest, serializer_id) VALUES (@id, @last, 0, @state, @manifest, 8402)",
                id, new DataParameter("last", State.LastRecord), new DataParameter("state", JournalRecords.Table.Write(snapshot)),
                new DataParameter("manifest", JournalRecords.Table.ManifestOf(snapshot)));
        });
    }

    private async Task PruneAsync(DateTimeOffset? writtenBefore)
    {
        await SaveSnapshotAsync();
        var deletion = new PayloadDeletion(_id, State.LastRecord, writtenBefore, [.. _discarded], State.Held);
        await _pruner.RunAsync(deletion with { Start = SubscriptionViews.StartOf(State) });
        _discarded.Clear();
    }

    public async Task FlushAsync()
    {
        if (_unwritten.Count > 0)
        {
            var options = new BulkCopyOptions(MaxBatchSize: 100, BulkCopyType: BulkCopyType.MultipleRows);
            await _database.WriteAsync(connection => connection.BulkCopyAsync(options, _unwritten));
            _unwritten.Clear();
        }
    }

    private EventsDelivered DeliveriesOf(IReadOnlyList<QueuedEvent> events) => new(
        [
            .. events.Select(e => new EventDelivered(AttemptOf(e, Outcome.Delivered), false)
            {
                Late = RetentionRules.CopyFor(State, Attempt.Create(State, e), Now)
            })
        ],
        Now);

    private AttemptRecord AttemptOf(QueuedEvent e, Outcome outcome) =>
        new(e.EventId, e.PayloadRecord, Now, 0, outcome, outcome == Outcome.Delivered ? 200 : 422, null, null, false) { Number = e.Number };
}
