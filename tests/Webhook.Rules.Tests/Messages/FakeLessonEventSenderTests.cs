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
}
