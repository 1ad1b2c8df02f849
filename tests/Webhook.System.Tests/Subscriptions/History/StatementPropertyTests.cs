using Webhook.Cluster.Hosting;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Domain;
using Webhook.Domain.Events;
using Webhook.Persistence;

namespace Webhook.Tests.Subscriptions.History;

/// <summary>Delivery statements and <c>database verify</c> on random histories, compared with a model that never deletes anything.</summary>
public sealed class StatementPropertyTests
{
    [Theory]
    [InlineData(DatabaseProvider.Sqlite, 1, 10)]
    [InlineData(DatabaseProvider.PostgreSql, 101, 1)]
    [InlineData(DatabaseProvider.MySql, 201, 1)]
    public async Task A_statement_has_one_line_per_sequence_number_and_no_sweep_changes_it(
        string provider, int firstCase, int cases)
    {
        foreach (var caseNumber in Enumerable.Range(firstCase, cases))
        {
            using var folder = new TempFolder();
            var database = await AnyDatabase.OpenEmptyAsync(provider, folder);
            await SchemaCreationService.CreateAsync(database, CancellationToken.None);
            using var journal = new SimulatedJournal(database, $"case-{caseNumber}");
            await new RandomHistory(journal, caseNumber).RunAsync();
        }
    }

    private sealed class RandomHistory(SimulatedJournal journal, int caseNumber)
    {
        private readonly Random _random = Generators.CreateRandom(caseNumber);

        /// <summary>The current owner's events by sequence number.</summary>
        private readonly SortedDictionary<long, ModelEvent> _model = [];

        public async Task RunAsync()
        {
            while (journal.Now < SimulatedJournal.Start.AddDays(75))
            {
                for (var steps = _random.Next(14); steps > 0; steps--)
                {
                    journal.Now += TimeSpan.FromTicks(_random.NextInt64(
                        Pick([TimeSpan.TicksPerMillisecond, TimeSpan.TicksPerMinute, 10 * TimeSpan.TicksPerHour])));
                    await StepAsync();
                }

                journal.Now += TimeSpan.FromDays(Pick([0.25, 1, 3.3, 4, 12]));
                await AssertVerifiedAsync();
                journal.Expire();
                (DateTimeOffset Since, DateTimeOffset Until)[] ranges = [(SimulatedJournal.Start, journal.Now), RandomRange(), RandomRange()];
                var before = await ReadAsync(ranges);
                await journal.SweepAsync();
                AssertSame(before, await ReadAsync(ranges), "the sweep changed a statement");
                await AssertVerifiedAsync();
            }
        }

        private async Task AssertVerifiedAsync()
        {
            var (report, state) = (await journal.VerifyAsync(), journal.State);
            AssertSame([], [.. report.Damage, .. report.Warnings], "verification raised a false alarm");
            Assert.Equal(
                (state.LastNumber, state.Held.Queued.Count, state.Held.Parked.Count, 0),
                (report.Balance.Accepted, report.Balance.Queued, report.Balance.Parked, report.Balance.Unaccounted));
            // A previous owner's deliveries count for as long as their records exist.
            var delivered = _model.Values.Count(e => e.FirstDeliveredAt is not null && state.Held.Find(e.Event.EventId) is null);
            Assert.InRange(report.Balance.Delivered, delivered, delivered + state.LastNumber - _model.Count);
        }

        private async Task StepAsync()
        {
            if (journal.State.IsCancelled)
            {
                if (journal.State.HasExpired(TimeSpan.FromDays(3), journal.Now) || _random.Next(2) == 0)
                {
                    journal.Create();
                    _model.Clear();
                    await journal.DeleteDiscardedAsync();
                }
                else
                {
                    journal.Recreate();
                }

                return;
            }

            var queued = journal.State.Held.Queued.Values.OrderBy(_ => _random.Next()).Take(_random.Next(1, 4)).ToList();
            var replayable = _model.Values.Where(e => e is { IsErased: false } && journal.Now - e.LastDeliveredAt < TimeSpan.FromDays(3))
                .Select(e => e.Event).Where(e => journal.State.Held.Find(e.EventId) is null).Concat(journal.State.Held.Parked.Values).ToList();
            switch (_random.Next(100))
            {
                case < 30:
                    queued = _random.Next(2) == 0 ? queued : [];
                    NoteDelivered(queued);
                    foreach (var e in journal.Accept(_random.Next(1, 4), queued))
                    {
                        _model[e.Number] = new ModelEvent(e);
                    }

                    break;
                case < 55 when queued.Count > 0:
                    NoteDelivered(queued);
                    journal.Deliver(queued);
                    break;
                case >= 55 and < 68 when queued.Count > 0:
                    journal.Park(queued[0]);
                    break;
                case >= 68 and < 82 when replayable.Count > 0:
                    journal.Replay(Pick(replayable));
                    break;
                case >= 82 and < 90 when journal.Held.Count > 0:
                    await RemoveAsync(Pick(journal.Held), id => new EventDropped(id, journal.Now));
                    break;
                case >= 90 and < 96 when _model.Count > 0:
                    // Even numbers are erased by id alone, as by older versions.
                    var erased = Pick([.. _model.Values]).Event;
                    await RemoveAsync(
                        erased,
                        id => new EventsErased([id], journal.Now)
                        {
                            Events = erased.Number % 2 == 0 ? null : [new(id, erased.AcceptedAt)]
                        });
                    break;
                case >= 98:
                    journal.Write(new SubscriptionCancelled(journal.Now) { RetainedFrom = journal.Now });
                    break;
            }
        }

        private async Task RemoveAsync(QueuedEvent e, Func<string, SubscriptionEvent> record)
        {
            var inFlight = _random.Next(4) == 0 ? journal.State.Held.Queued.Values.Where(queued => queued.Number == e.Number).ToList() : [];
            journal.Write(record(e.EventId));
            _model[e.Number].IsErased = true;
            if (inFlight.Count > 0)
            {
                NoteDelivered(inFlight);
                journal.Deliver(inFlight);
            }

            await journal.DeleteDiscardedAsync();
        }

        private void NoteDelivered(List<QueuedEvent> events)
        {
            foreach (var e in events.Select(e => _model[e.Number]))
            {
                (e.FirstDeliveredAt, e.LastDeliveredAt) = (e.FirstDeliveredAt ?? journal.Now, journal.Now);
            }
        }

        /// <summary>Often starts or ends exactly at an event.</summary>
        private (DateTimeOffset, DateTimeOffset) RandomRange()
        {
            var (a, b) = (RandomTime(), RandomTime());
            return a < b ? (a, b) : (b, a);

            DateTimeOffset RandomTime() => _model.Count > 0 && _random.Next(3) > 0
                ? Pick([.. _model.Values]).Event.AcceptedAt
                : SimulatedJournal.Start + ((journal.Now - SimulatedJournal.Start) * _random.NextDouble());
        }

        /// <summary>Checks each statement against the model, and returns all lines in the order in which they were read.</summary>
        private async Task<List<string>> ReadAsync((DateTimeOffset Since, DateTimeOffset Until)[] ranges)
        {
            var all = new List<string>();
            foreach (var (since, until) in ranges)
            {
                var lines = await journal.ReadStatementAsync(since, until);
                var expected = _model.Values.Where(e => Stored(e.Event.AcceptedAt) >= since && Stored(e.Event.AcceptedAt) < until).Select(ExpectedLine);
                AssertSame(expected.Select(Format), lines.OrderBy(line => line.Event.Number).Select(Format), $"wrong statement from {since:O} to {until:O}");
                all.AddRange(lines.Select(Format));
            }

            return all;
        }

        private StatementLine ExpectedLine(ModelEvent e)
        {
            var summary = new EventSummary(e.Event.Number, e.IsErased ? "" : e.Event.EventId) { AcceptedAt = Stored(e.Event.AcceptedAt) };
            return e.FirstDeliveredAt is { } deliveredAt ? new StatementLine(summary with { DeliveredAt = Stored(deliveredAt) }, "delivered")
                : journal.State.Held.Find(e.Event.EventId) is null ? new StatementLine(new EventSummary(summary.Number, ""), "removed")
                : new StatementLine(summary, journal.State.Held.IsParked(e.Event.EventId) ? "parked" : "undelivered");
        }

        private void AssertSame(IEnumerable<string> expected, IEnumerable<string> actual, string problem) => Assert.True(
            expected.SequenceEqual(actual),
            $"{Generators.DescribeCase(caseNumber)}, {journal.Now:O}: {problem}.\n"
                + $"Missing:\n{string.Join('\n', expected.Except(actual))}\n"
                + $"Unexpected:\n{string.Join('\n', actual.Except(expected))}");

        private static string Format(StatementLine line) =>
            $"{line.Event.Number},{line.Event.EventId},{line.Event.AcceptedAt:O},{line.Event.DeliveredAt:O},{line.State}";

        private static DateTimeOffset Stored(DateTimeOffset at) => DateTimeOffset.FromUnixTimeMilliseconds(at.ToUnixTimeMilliseconds());

        private T Pick<T>(IReadOnlyList<T> choices) => choices[_random.Next(choices.Count)];
    }

    private sealed record ModelEvent(QueuedEvent Event)
    {
        public DateTimeOffset? FirstDeliveredAt { get; set; }

        public DateTimeOffset? LastDeliveredAt { get; set; }

        public bool IsErased { get; set; }
    }
}
