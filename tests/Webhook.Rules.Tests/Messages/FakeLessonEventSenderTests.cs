using Webhook.Messages;

namespace Webhook.Tests.Messages;

public sealed class FakeLessonEventSenderTests
{
    private static readonly LessonCompleted Lesson = Lessons.Sample("customer-1", "event-1");

    private readonly FakeLessonEventSender _sender = new();

    [Fact]
    public async Task Fake_records_sent_events_and_returns_the_same_receipts_as_a_cluster()
    {
        var wrong = Lesson with { EventId = "event-2", Lesson = new Lesson("1", "") };
        Assert.Equal(new Accepted("customer-1", "event-1"), await _sender.SendAsync(Lesson));
        Assert.IsType<Duplicate>(await _sender.SendAsync(LessonPayload.ToRendered(Lesson)));
        Assert.Equal(RejectReason.Conflict, Assert.IsType<Rejected>(await _sender.SendAsync(Lesson with { ScorePercent = 1 })).Reason);
        Assert.Equal("lesson.title", Assert.IsType<Rejected>(await _sender.SendAsync(wrong)).Field);
        Assert.Equal([Lesson, Lesson with { ScorePercent = 1 }, wrong], _sender.Sent);
        Assert.Equal(["event-1", "event-1", "event-1", "event-2"], _sender.Rendered.Select(e => e.EventId));
    }

    [Fact]
    public async Task Receipt_can_be_overridden_and_a_cancelled_call_sends_nothing()
    {
        _sender.Answer = e => e.SubscriptionId == "nobody" ? new Rejected("nobody", e.EventId, RejectReason.NoSubscription, null, "") : null;
        Assert.IsType<Rejected>(await _sender.SendAsync(Lesson with { SubscriptionId = "nobody" }));
        Assert.IsType<Accepted>(await _sender.SendAsync(Lesson));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _sender.SendAsync(Lesson, new CancellationToken(canceled: true)));
        Assert.Equal(2, _sender.Sent.Count);
    }

    [Fact]
    public async Task Waiting_returns_the_first_matching_event_whether_it_is_sent_before_or_afterwards()
    {
        var second = _sender.WaitForEventAsync(e => e.EventId == "event-2");
        await _sender.SendAsync(Lesson);
        await _sender.SendAsync(Lesson with { EventId = "event-2" });

        Assert.Equal("event-2", (await second).EventId);
        Assert.Equal("event-1", (await _sender.WaitForEventAsync()).EventId);
    }

    [Fact]
    public async Task Waiting_ends_with_a_timeout_or_a_cancellation()
    {
        await Assert.ThrowsAsync<TimeoutException>(() => _sender.WaitForEventAsync(timeout: TimeSpan.FromMilliseconds(1)));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => _sender.WaitForEventAsync(cancellation: new CancellationToken(canceled: true)));
    }

    [Fact]
    public async Task A_conflict_says_how_to_send_a_regraded_result()
    {
        await _sender.SendAsync(Lesson);
        var regraded = Lesson with { ScorePercent = 90 };

        Assert.Contains("revision", Assert.IsType<Rejected>(await _sender.SendAsync(regraded)).Detail, StringComparison.Ordinal);
        Assert.IsType<Accepted>(await _sender.SendAsync(regraded with { EventId = "event-1-2" }));
    }
}
