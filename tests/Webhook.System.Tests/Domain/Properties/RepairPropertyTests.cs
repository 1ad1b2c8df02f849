using System.Collections.Immutable;
using Webhook.Domain;
using Webhook.Domain.Events;

namespace Webhook.Tests.Domain.Properties;

/// <summary>
/// Runs one subscription on three nodes through random failovers, stops, shard moves, snapshots and late writes. The model knows
/// each record's true ancestors, whereas <see cref="RepairRules"/> sees only what a node can see.
/// </summary>
[Trait("Category", "Gate")]
public sealed class RepairPropertyTests
{
    [Fact]
    public void A_state_is_restored_only_onto_its_own_history_and_no_event_that_is_still_in_memory_is_lost()
    {
        var seen = new HashSet<string>();
        for (var caseNumber = 0; caseNumber < 1_500; caseNumber++)
        {
            var cluster = new ModelCluster(Generators.CreateRandom(caseNumber), seen);
            var failure = Record.Exception(cluster.Run);
            Assert.True(
                failure is null, $"{Generators.DescribeCase(caseNumber)}: {string.Join(", ", cluster.Steps)}\n{failure}");
        }

        Assert.Equal(["None", "Resend", "Restore", "discarded", "late write", "overtaken", "resent"], seen.Order(StringComparer.Ordinal));
    }

    /// <summary>A state. <paramref name="Ancestors"/> has the unique ids of the records that it was built from.</summary>
    private sealed record Copy(SubscriptionState State, Lineage Lineage, ImmutableHashSet<int> Ancestors);

    /// <summary>A journal record with its unique id. A restored record has the ids of all the state's records.</summary>
    private sealed record Row(StoredRecord Stored, SubscriptionEvent Record, ImmutableHashSet<int> Ids);

    private sealed record Database(ImmutableSortedDictionary<long, Row> Rows, ImmutableSortedDictionary<long, Copy> Snapshots)
    {
        public long LastRecord => Rows.Keys.LastOrDefault();
    }

    private sealed class ModelCluster(Random random, HashSet<string> seen)
    {
        private const string Id = TestSubscription.Id;

        /// <summary>Each commit adds a version, and a failover returns to an earlier one.</summary>
        private readonly List<Database> _versions = [new(ImmutableSortedDictionary<long, Row>.Empty, ImmutableSortedDictionary<long, Copy>.Empty)];

        private readonly Copy?[] _kept = new Copy?[3];
        private readonly List<Copy> _superseded = [];

        /// <summary>The accepted events that must still be there at the end.</summary>
        private readonly HashSet<string> _owed = [];

        private Copy? _running;
        private int _node;
        private string _writer = "";
        private Action? _lateWrite;
        private int _ticks;

        public List<string> Steps { get; } = [];

        private Database Stored => _versions[^1];

        private DateTimeOffset Now => TestSubscription.Epoch.AddTicks(_ticks);

        public void Run()
        {
            for (var i = 0; i < 60; i++)
            {
                _ticks++;
                var (name, step) = NextStep();
                Steps.Add(name);
                step();
            }

            Settle();
            Assert.Empty(_owed.Except(Events(Recover())));
        }

        private (string Name, Action Step) NextStep() => random.Next(100) switch
        {
            < 12 => ("failover", FailOver),
            < 17 => ("late write", () => _lateWrite?.Invoke()),
            _ when _running is null => ("start", () => Start(random.Next(_kept.Length))),
            _ when _running.State.Generation == 0 => ("create", Create),
            < 55 => ("accept", () => Accept($"event-{_ticks}")),
            < 57 => ("recreate", Create),
            < 63 => ("snapshot", () =>
                Commit(Stored with { Snapshots = Stored.Snapshots.SetItem(_running.State.LastRecord, _running) })),
            < 73 => ("stop", Stop),
            < 79 => ("stop during a write", StopDuringWrite),
            < 86 => ("check", () => Check()),
            < 94 => ("passivate", Passivate),
            _ => ("sweep", Sweep),
        };

        private static IEnumerable<string> Events(Copy? copy) => copy?.State.Held.Queued.Values.Select(e => e.EventId) ?? [];

        private void Commit(Database next) => _versions.Add(next);

        /// <summary>Loses the latest commits. Only events that no node has in memory may disappear with them.</summary>
        private void FailOver()
        {
            var lost = random.Next(Math.Min(_versions.Count, 8));
            _versions.RemoveRange(_versions.Count - lost, lost);
            // A pending write's connection does not survive the failover.
            _lateWrite = null;
            _owed.IntersectWith(_kept.Concat(_superseded).Append(_running).Append(Recover()).SelectMany(Events));
        }

        private Copy Recover()
        {
            var copy = Stored.Snapshots.Values.LastOrDefault() ?? new Copy(SubscriptionState.Initial, Lineage.None, []);
            copy = copy with { Lineage = Lineage.None.ExistingAt(Now.UtcTicks) };
            return Stored.Rows.Values.Where(row => row.Stored.Record > copy.State.LastRecord).Aggregate(copy, Apply);
        }

        private static Copy Apply(Copy copy, Row row) => new(
            RecoveryRules.Apply(copy.State, row.Record, row.Stored.Record),
            copy.Lineage.WithRecord(row.Stored.Record, row.Stored.Writer),
            copy.Ancestors.Union(row.Ids));

        private void Start(int node)
        {
            (_node, _writer) = (node, $"writer-{++_ticks}");
            var recovered = Recover();
            if (_kept[node] is not { } kept)
            {
                _running = recovered;
                return;
            }

            var decision = Compare(kept);
            _kept[node] = null;
            if (decision.Action == RepairAction.Restore)
            {
                _kept[node] = kept with { Lineage = Lineage.None.ExistingAt(Now.UtcTicks) };
                return;
            }

            if (decision.Action == RepairAction.Resend)
            {
                _superseded.Add(kept with { State = RepairRules.WithOnlyLostEvents(kept.State, Now, recovered.State) });
            }

            _running = recovered;
        }

        private void Stop()
        {
            _kept[_node] = _running!.State.Generation > 0 ? _running : null;
            _running = null;
        }

        private void StopDuringWrite()
        {
            var eventId = $"event-{_ticks}";
            var row = CreateRow(new EventAccepted(eventId, Now, default) { Number = _running!.State.LastNumber + 1 });
            var ancestors = _running.Ancestors;
            Stop();
            _lateWrite = () =>
            {
                // Left out: the journal also accepts a write whose lost predecessor has been replaced (docs/decisions/database-failover.md).
                var isReplaced = Stored.Rows.GetValueOrDefault(row.Stored.Record - 1)?.Ids.IsSubsetOf(ancestors) == false;
                if (!isReplaced && TryInsert(row))
                {
                    seen.Add("late write");
                    _owed.Add(eventId);
                }
            };
        }

        private void Create()
        {
            if (TryWrite(new SubscriptionCreated(_running!.State.Generation + 1, TestSubscription.Active().Durable.Settings!, Now)))
            {
                _owed.Clear();
            }
        }

        private bool Accept(string eventId)
        {
            var state = _running!.State;
            var isStored = TryWrite(
                AcceptanceRules.IsKnown(state, eventId)
                    ? CommitBarrier.Create(Now)
                    : new EventAccepted(eventId, Now, default) { Number = state.LastNumber + 1 });
            if (isStored)
            {
                _owed.Add(eventId);
            }

            return isStored;
        }

        private Row CreateRow(SubscriptionEvent record) =>
            new(new StoredRecord(_running!.State.LastRecord + 1, _writer, Now.UtcTicks), record, [++_ticks]);

        private bool TryWrite(SubscriptionEvent record)
        {
            var row = CreateRow(record);
            if (!TryInsert(row))
            {
                Stop();
                return false;
            }

            _running = Apply(_running!, row);
            return true;
        }

        /// <summary>As in the real journal, the number must be free and the preceding number must be taken.</summary>
        private bool TryInsert(Row row)
        {
            var number = row.Stored.Record;
            if (Stored.Rows.ContainsKey(number) || (number > 1 && !Stored.Rows.ContainsKey(number - 1)))
            {
                return false;
            }

            Commit(Stored with { Rows = Stored.Rows.Add(number, row) });
            return true;
        }

        /// <summary>Returns whether the incarnation is still running.</summary>
        private bool Check()
        {
            var decision = Compare(_running!);
            if (RepairRules.IsOvertaken(decision, _running!.State))
            {
                seen.Add("overtaken");
                Stop();
            }
            else if (decision.Action == RepairAction.Restore)
            {
                _running = _running with { Lineage = Lineage.None.ExistingAt(Now.UtcTicks) };
                Stop();
            }

            return _running is not null;
        }

        private void Passivate()
        {
            if (Check())
            {
                // Nothing wakes a passivated subscription, so it must have seen every record.
                Assert.Equal(Recover().Ancestors.Order(), _running!.Ancestors.Order());
                _running = null;
            }
        }

        /// <summary>Resolves the states that the running incarnation did not get, as <c>FailoverRepair</c> does.</summary>
        private void Sweep()
        {
            _superseded.RemoveAll(TryResolve);
            for (var node = 0; node < _kept.Length; node++)
            {
                if (_kept[node] is { } kept && TryResolve(kept))
                {
                    _kept[node] = null;
                }
            }
        }

        private bool TryResolve(Copy kept)
        {
            if (_running?.State is not { } owner)
            {
                return false;
            }

            if (Compare(kept, owner.LastRecord).Action == RepairAction.None)
            {
                return true;
            }

            var events = RepairRules.EventsToResend(kept.State, Now).Select(e => e.EventId).ToList();
            var view = owner.Generation == 0 ? null : SubscriptionViews.View(TestSubscription.Standard, owner, Id, "node", 0, Now);
            if (RepairRules.ReasonToDiscard(kept.State, view) is not null)
            {
                Assert.NotEqual(kept.State.Generation, owner.Generation);
                seen.Add("discarded");
                _owed.ExceptWith(events);
                return true;
            }

            Assert.Equal(kept.State.Generation, owner.Generation);
            seen.Add("resent");
            return events.TrueForAll(Accept);
        }

        private RepairDecision Compare(Copy copy, long? otherOwnerAt = null)
        {
            var sequence = copy.State.LastRecord;
            var closest = Stored.Rows.Values.LastOrDefault(row => row.Stored.Record <= sequence);
            var decision = RepairRules.Decide(
                sequence, copy.Lineage, new StoredJournal(closest?.Stored, Stored.LastRecord, Stored.Snapshots.Keys.LastOrDefault()), otherOwnerAt);
            seen.Add(decision.Action.ToString());
            Steps.Add($"({decision.Action} {sequence} at {decision.LastRecord})");
            var journal = Stored.Rows.Values.SelectMany(row => row.Ids).ToHashSet();
            var isOwnHistory = journal.IsSubsetOf(copy.Ancestors);
            switch (decision.Action)
            {
                case RepairAction.None:
                    Assert.True(journal.IsSupersetOf(copy.Ancestors), "The journal lacks the state.");
                    break;
                case RepairAction.Restore:
                    Assert.True(otherOwnerAt is null && isOwnHistory, "The state hides another writer's records.");
                    var rows = new SubscriptionSnapshot(copy.State, []).RecordsAfter(decision.LastRecord, Now).Select(record =>
                        KeyValuePair.Create(record.Key, new Row(new StoredRecord(record.Key, "restore", Now.UtcTicks), record.Value, copy.Ancestors)));
                    Commit(new Database(Stored.Rows.AddRange(rows), Stored.Snapshots.SetItem(sequence, copy)));
                    break;
                default:
                    // A resend loses settings, so it needs a reason. Restored records do not show whose they are.
                    Assert.True(
                        otherOwnerAt is not null || !isOwnHistory || Stored.Snapshots.Keys.LastOrDefault() > sequence || closest?.Stored.Writer == "restore",
                        "The state could have been restored.");
                    break;
            }

            return decision;
        }

        /// <summary>Without further faults, every state in memory must be resolved after a few rounds.</summary>
        private void Settle()
        {
            Steps.Add("settle");
            for (var round = 0; _running is not null || _superseded.Count > 0 || _kept.Any(kept => kept is not null); round++)
            {
                Assert.True(round < 10, "The repair does not end.");
                if (_running is null)
                {
                    Start(_node);
                }

                Sweep();
                if (_running?.State.Generation > 0)
                {
                    Passivate();
                }

                _running = null;
            }
        }
    }
}
