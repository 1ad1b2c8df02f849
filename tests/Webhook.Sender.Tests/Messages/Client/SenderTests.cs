using System.Collections.Concurrent;
using System.Text;
using Webhook.Harness.Nodes;
using Webhook.Messages;
using Webhook.Outbox;

namespace Webhook.Tests.Messages;

/// <summary>What the sender promises with every transport.</summary>
[HasSystemTests]
public abstract class SenderTests(SenderTransport transport)
{
    private const string Id = "customer-1";
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(40);

    private readonly ConcurrentQueue<RenderedEvent> _arrived = new();

    [Fact]
    public async Task An_event_arrives_rendered_and_its_receipt_comes_back()
    {
        await using var node = await StartNodeAsync(Accept);
        await using var sender = Connect(node.Port);
        var receipt = await sender.SendAsync(Lessons.Sample(Id, "event-1")).WaitAsync(WaitTimeout);
        Assert.Equal(new Accepted(Id, "event-1"), receipt);
        Assert.Equal(LessonPayload.ToRendered(Lessons.Sample(Id, "event-1")), _arrived.First());
    }

    [Fact]
    public async Task Event_is_retried_after_timeouts_and_Overloaded()
    {
        await using var node = await StartNodeAsync(e =>
        {
            _arrived.Enqueue(e);
            return _arrived.Count switch
            {
                1 => null,
                2 => new Rejected(e.SubscriptionId, e.EventId, RejectReason.Overloaded, null, "Later."),
                _ => new Duplicate(e.SubscriptionId, e.EventId),
            };
        });
        await using var sender = Connect(node.Port);
        Assert.IsType<Duplicate>(await sender.SendAsync(Lessons.Sample(Id, "event-1")).WaitAsync(WaitTimeout));
        // A slow receipt can cause an extra retry.
        Assert.True(_arrived.Count >= 3);
        Assert.Single(_arrived.Distinct());
    }

    [Fact]
    public async Task Event_for_a_full_queue_is_retried_and_frees_its_slot_meanwhile()
    {
        var hasRoom = false;
        await using var node = await StartNodeAsync(e => e.SubscriptionId == "full" && !Volatile.Read(ref hasRoom)
            ? new Rejected(e.SubscriptionId, e.EventId, RejectReason.OutboxFull, null, "Later.") { RetryAfter = TimeSpan.FromMilliseconds(100) }
            : Accept(e));
        await using var sender = Connect(node.Port, maxInFlight: 1);
        var full = Enumerable.Range(0, 20).Select(i => sender.SendAsync(Lessons.Sample("full", $"event-{i}"))).ToList();
        Assert.IsType<Accepted>(await sender.SendAsync(Lessons.Sample(Id, "event-1")).WaitAsync(WaitTimeout));
        Assert.All(full, sending => Assert.False(sending.IsCompleted));
        Volatile.Write(ref hasRoom, true);
        Assert.All(await Task.WhenAll(full).WaitAsync(WaitTimeout), receipt => Assert.IsType<Accepted>(receipt));
    }

    [Fact]
    public async Task The_node_judges_an_outbox_rows_unknown_fields_but_no_other_fault_and_no_direct_call()
    {
        const string Known = """
            "lesson":{"id":1,"title":"T"},"completed_at":"2026-03-01T09:30:00Z"
            """;
        const string Newer = $$"""{"user":{"id":7,"name":"Zoë","zone":2.50},{{Known}}}""";
        await using var node = await StartNodeAsync(Accept);
        await using var sender = Connect(node.Port);

        Assert.IsType<Rejected>(await sender.SendAsync(new RenderedEvent(Id, "direct", Encoding.UTF8.GetBytes(Newer))));
        Assert.IsType<Rejected>(await SendRowAsync("not an id", Newer));
        Assert.IsType<Rejected>(await SendRowAsync("missing", $$"""{"zone":1,{{Known}}}"""));
        Assert.IsType<Rejected>(await SendRowAsync("malformed", Newer + "}"));
        Assert.IsType<Rejected>(await SendRowAsync("large", Newer[..^1] + $",\"x\":\"{new string('x', 70_000)}\"}}"));
        Assert.IsType<Rejected>(await SendRowAsync("deep", Newer[..^1] + $",\"x\":{new string('[', 99)}{new string(']', 99)}}}"));
        Assert.IsType<Accepted>(await SendRowAsync("plain", Newer));
        Assert.IsType<Accepted>(await SendRowAsync("repaired", $"\uFEFF {Newer[..^1]}, }}", Encoding.Unicode));

        Assert.Equal(["plain", "repaired"], _arrived.Select(e => e.EventId).Distinct());
        Assert.All(_arrived, e => Assert.Equal(Newer, Encoding.UTF8.GetString(e.Payload.Span)));

        Task<Receipt> SendRowAsync(string eventId, string json, Encoding? encoding = null) => sender
            .SendAsync(new RenderedEvent(Id, eventId, (encoding ?? Encoding.UTF8).GetBytes(json)).AsOutboxRow(_ => { }))
            .WaitAsync(WaitTimeout);
    }

    [Fact]
    public async Task An_outbox_learns_of_a_full_queue_that_the_sender_is_retrying()
    {
        var full = new FullQueues();
        await using var node = await StartNodeAsync(e => full.HasGrown
            ? Accept(e)
            : new Rejected(Id, e.EventId, RejectReason.OutboxFull, null, "Later.") { RetryAfter = TimeSpan.FromMilliseconds(1) });
        await using var sender = Connect(node.Port);

        var row = LessonPayload.ToRendered(Lessons.Sample(Id, "event-1")).AsOutboxRow(full.Observe);

        Assert.IsType<Accepted>(await sender.SendAsync(row).WaitAsync(WaitTimeout));
    }

    [Fact]
    public async Task Unresponsive_subscription_does_not_block_others()
    {
        await using var node = await StartNodeAsync(e => e.SubscriptionId == "silent" ? null : Accept(e));
        await using var sender = Connect(node.Port, maxInFlight: 1);
        var silent = sender.SendAsync(Lessons.Sample("silent", "event-1"));
        Assert.IsType<Accepted>(await sender.SendAsync(Lessons.Sample(Id, "event-1")).WaitAsync(WaitTimeout));
        Assert.False(silent.IsCompleted);
        await sender.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => silent);
    }

    [Fact]
    public async Task OutboxFull_without_RetryAfter_is_not_retried()
    {
        await using var node = await StartNodeAsync(e => new Rejected(e.SubscriptionId, e.EventId, RejectReason.OutboxFull, null, "It is full."));
        await using var sender = Connect(node.Port);
        Assert.Equal(RejectReason.OutboxFull, Assert.IsType<Rejected>(await sender.SendAsync(Lessons.Sample(Id, "event-1")).WaitAsync(WaitTimeout)).Reason);
    }

    [Fact]
    public async Task An_outbox_row_does_not_wait_in_the_sender_for_over_a_minute()
    {
        await using var node = await StartNodeAsync(e =>
            new Rejected(e.SubscriptionId, e.EventId, RejectReason.OutboxFull, null, "Later.")
            {
                RetryAfter = TimeSpan.FromMinutes(3),
            });
        await using var sender = Connect(node.Port);
        var row = LessonPayload.ToRendered(Lessons.Sample(Id, "event-1")).AsOutboxRow(_ => { });

        var receipt = await sender.SendAsync(row).WaitAsync(WaitTimeout);

        Assert.Equal(RejectReason.OutboxFull, Assert.IsType<Rejected>(receipt).Reason);
    }

    [Fact]
    public async Task Concurrent_events_are_batched_and_each_gets_a_receipt()
    {
        var batches = new ConcurrentQueue<EventBatch>();
        await using var node = await StartNodeAsync(Accept, takesBatch: batch =>
        {
            batches.Enqueue(batch);
            return true;
        });
        await using var sender = Connect(node.Port, maxInFlight: 5_000);
        // Include the largest events, to check that every batch fits in a frame.
        var large = Lessons.Sample(Id, "x") with { User = new User("1", new string('n', 60_000), "a@example.com") };
        var lessons = Enumerable.Range(0, 2_000).Select(i => (i % 100 == 0 ? large : Lessons.Sample(Id, "x")) with { EventId = $"event-{i}" }).ToList();
        var receipts = await Task.WhenAll(lessons.Select(l => Task.Run(() => sender.SendAsync(l)))).WaitAsync(WaitTimeout);
        Assert.Equal(lessons.Select(l => new Accepted(Id, l.EventId)), receipts);
        Assert.NotEmpty(batches);
        Assert.All(batches, batch => Assert.InRange(batch.Events.Count, 2, 120));
        Assert.All(batches, batch => Assert.InRange(batch.Events.Sum(e => e.Payload.Length), 0, 80_000));
        if (transport == SenderTransport.Remoting)
        {
            // Events with slow receipts are retried, but never in a batch.
            Assert.Distinct(batches.SelectMany(batch => batch.Events).Select(e => e.EventId));
        }

        Assert.Equal(2_000, _arrived.Distinct().Count());
    }

    [Fact]
    public async Task A_subscriptions_events_arrive_in_the_order_of_the_calls()
    {
        await using var node = await StartNodeAsync(Accept);
        await using var sender = Connect(node.Port, maxInFlight: 5_000);
        await sender.SendAsync(Lessons.Sample("connects", "event-0")).WaitAsync(WaitTimeout);
        var lessons = Enumerable.Range(0, 1_500).Select(i => Lessons.Sample($"customer-{i % 3}", $"event-{i}")).ToList();
        await Task.WhenAll(lessons.Select(lesson => sender.SendAsync(lesson))).WaitAsync(WaitTimeout);
        Assert.All(
            lessons.GroupBy(lesson => lesson.SubscriptionId),
            sent => Assert.Equal(sent.Select(l => l.EventId), _arrived.Where(e => e.SubscriptionId == sent.Key).Select(e => e.EventId).Distinct()));
    }

    [Fact]
    public async Task Each_event_carries_its_own_trace_context()
    {
        await using var node = await StartNodeAsync(Accept);
        await using var sender = Connect(node.Port);
        var events = Enumerable.Range(1, 20)
            .Select(i => LessonPayload.ToRendered(Lessons.Sample(Id, $"event-{i}")) with { TraceParent = $"00-{i:x32}-b7ad6b7169203331-01" }).ToList();
        await Task.WhenAll(events.Select(e => sender.SendAsync(e))).WaitAsync(WaitTimeout);
        Assert.All(events, sent => Assert.Equal(sent.TraceParent![..35], _arrived.First(e => e.EventId == sent.EventId).TraceParent![..35]));
    }

    [Fact]
    public async Task Invalid_event_is_rejected_without_contacting_a_node()
    {
        using var silent = new SilentNode();
        await using var sender = Connect(silent.Port);
        var untitled = Lessons.Sample(Id, "event-1") with { Lesson = new Lesson("1", "") };
        var rejected = Assert.IsType<Rejected>(await sender.SendAsync(untitled));
        Assert.Equal((RejectReason.Invalid, "lesson.title"), (rejected.Reason, rejected.Field));
        Assert.Equal("event_id", Assert.IsType<Rejected>(await sender.SendAsync(Lessons.Sample(Id, "a b"))).Field);
        Assert.Equal("subscription_id", Assert.IsType<Rejected>(await sender.SendAsync(Lessons.Sample("", "event-1"))).Field);
        Assert.Equal("user", Assert.IsType<Rejected>(await sender.SendAsync(Lessons.Sample(Id, "event-1") with { User = null! })).Field);
    }

    [Fact]
    public async Task Concurrent_calls_with_the_same_id_each_get_their_own_receipt()
    {
        await using var node = await StartNodeAsync(e =>
        {
            _arrived.Enqueue(e);
            if (!e.Payload.Span.SequenceEqual(_arrived.First().Payload.Span))
            {
                return new Rejected(e.SubscriptionId, e.EventId, RejectReason.Conflict, null, "Another payload.");
            }

            return _arrived.Count == 1 ? new Accepted(e.SubscriptionId, e.EventId) : new Duplicate(e.SubscriptionId, e.EventId);
        });
        await using var sender = Connect(node.Port);
        var receipts = await Task.WhenAll(
            sender.SendAsync(Lessons.Sample(Id, "event-1")),
            sender.SendAsync(Lessons.Sample(Id, "event-1") with { ScorePercent = 1m })).WaitAsync(WaitTimeout);
        Assert.Single(receipts.OfType<Accepted>());
        Assert.Single(receipts.OfType<Rejected>());
    }

    [Fact]
    public async Task Calls_beyond_MaxInFlight_wait_for_a_slot()
    {
        var answering = false;
        await using var node = await StartNodeAsync(e =>
        {
            _arrived.Enqueue(e);
            return Volatile.Read(ref answering) ? new Accepted(e.SubscriptionId, e.EventId) : null;
        });
        var options = transport.OptionsFor(node.Port);
        // At the longest wait, an event would yield its slot to another subscription.
        (options.MaxInFlight, options.LongestWait) = (2, TimeSpan.FromHours(1));
        await using var sender = LessonEventSender.Connect(options);
        // Separate subscriptions, because over HTTP an event also waits for the earlier events of its own subscription.
        var sending = Enumerable.Range(0, 5).Select(i => sender.SendAsync(Lessons.Sample($"customer-{i}", $"event-{i}"))).ToList();
        await Eventually.TrueAsync(() => _arrived.CountBy(e => e.EventId).Count(sent => sent.Value > 1) >= 2, "the first two were retried");
        Assert.Equal(["event-0", "event-1"], _arrived.Select(e => e.EventId).Distinct().Order(StringComparer.Ordinal));
        Volatile.Write(ref answering, true);
        await Task.WhenAll(sending).WaitAsync(WaitTimeout);
    }

    [Fact]
    public async Task Cancelled_call_releases_its_slot()
    {
        await using var node = await StartNodeAsync(e => e.EventId == "event-1" ? null : Accept(e));
        await using var sender = Connect(node.Port, maxInFlight: 1);
        using var cancel = new CancellationTokenSource();
        var stuck = sender.SendAsync(Lessons.Sample(Id, "event-1"), cancel.Token);
        var waiting = sender.SendAsync(Lessons.Sample(Id, "event-2"));
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => stuck);
        Assert.IsType<Accepted>(await waiting.WaitAsync(WaitTimeout));
    }

    [Fact]
    public async Task Cancellation_exception_always_carries_the_callers_token()
    {
        await using var node = await StartNodeAsync(e =>
        {
            _arrived.Enqueue(e);
            return e.SubscriptionId == "full"
                ? new Rejected(e.SubscriptionId, e.EventId, RejectReason.OutboxFull, null, "Later.") { RetryAfter = WaitTimeout }
                : null;
        });
        await using var sender = Connect(node.Port, maxInFlight: 1);
        using var cancel = new CancellationTokenSource();
        var forRoom = sender.SendAsync(Lessons.Sample("full", "event-1"), cancel.Token);
        await Eventually.TrueAsync(() => !_arrived.IsEmpty, "the node says that the subscription is full");
        var forReceipt = sender.SendAsync(Lessons.Sample(Id, "event-1"), cancel.Token);
        await Eventually.TrueAsync(() => _arrived.Any(e => e.SubscriptionId == Id), "the node has the event and says nothing");
        var forPlace = sender.SendAsync(Lessons.Sample(Id, "event-2"), cancel.Token);
        var forTheSameId = sender.SendAsync(Lessons.Sample(Id, "event-1"), cancel.Token);
        await cancel.CancelAsync();
        foreach (var sending in new[] { forRoom, forReceipt, forPlace, forTheSameId, sender.SendAsync(Lessons.Sample(Id, "event-3"), cancel.Token) })
        {
            Assert.Equal(cancel.Token, (await Assert.ThrowsAnyAsync<OperationCanceledException>(() => sending)).CancellationToken);
        }
    }

    [Fact]
    public async Task Disposing_fails_pending_calls_with_ObjectDisposedException()
    {
        using var silent = new SilentNode();
        var sender = Connect(silent.Port);
        var stuck = sender.SendAsync(Lessons.Sample(Id, "event-1"));
        await sender.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => stuck);
        await Assert.ThrowsAsync<ObjectDisposedException>(() => sender.SendAsync(Lessons.Sample(Id, "event-2")));
    }

    [Fact]
    [SystemTest]
    public async Task A_node_that_dies_and_comes_back_on_its_address_is_found_again()
    {
        var port = Ports.Free();
        await using var sender = Connect(port);
        var sending = sender.SendAsync(Lessons.Sample(Id, "event-1"));
        await using (await StartNodeAsync(Accept, port))
        {
            Assert.IsType<Accepted>(await sending.WaitAsync(WaitTimeout));
        }

        sending = sender.SendAsync(Lessons.Sample(Id, "event-2"));
        await using var third = await StartNodeAsync(Accept, port);
        Assert.IsType<Accepted>(await sending.WaitAsync(WaitTimeout));
    }

    private Task<IScriptedNode> StartNodeAsync(Func<RenderedEvent, Receipt?> answer, int port = 0, Func<EventBatch, bool>? takesBatch = null) =>
        transport.StartNodeAsync(answer, port, takesBatch);

    private LessonEventSender Connect(int port, int maxInFlight = 100)
    {
        var options = transport.OptionsFor(port);
        (options.MaxInFlight, options.DisposeTimeout) = (maxInFlight, TimeSpan.FromMilliseconds(500));
        return LessonEventSender.Connect(options);
    }

    private Receipt Accept(RenderedEvent rendered)
    {
        _arrived.Enqueue(rendered);
        return new Accepted(rendered.SubscriptionId, rendered.EventId);
    }
}

public sealed class RemotingSenderTests() : SenderTests(SenderTransport.Remoting);

public sealed class HttpSenderTests() : SenderTests(SenderTransport.Http);
