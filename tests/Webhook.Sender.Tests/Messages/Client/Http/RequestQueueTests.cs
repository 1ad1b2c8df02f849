using CsCheck;
using Microsoft.Extensions.Time.Testing;
using Webhook.Messages;

namespace Webhook.Tests.Messages;

public sealed class RequestQueueTests : IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly FakeTimeProvider _clock = new();
    private readonly PendingReceipts _receipts = new(TimeSpan.FromSeconds(1));

    public void Dispose() => _receipts.Dispose();

    [Fact]
    public void Each_subscriptions_events_complete_once_and_in_order_whichever_requests_fail() =>
        Gen.Select(Gen.Int[0, 9], Gen.Int[0, 3], Gen.Int[1, 65_000]).List[0, 200].Seeded().Sample(steps =>
        {
            var queue = new RequestQueue(_clock);
            List<PendingReceipt> added = [], completed = [];
            List<RequestQueue.Batch> inFlight = [];
            foreach (var (action, subscription, bytes) in steps)
            {
                if (action < 5)
                {
                    added.Add(Pending($"customer-{subscription}", $"event-{added.Count}", action == 0 ? bytes : 600));
                    queue.Add(added[^1]);
                }
                else if (action < 7)
                {
                    Take();
                }
                else if (inFlight.Count > 0)
                {
                    End(inFlight[bytes % inFlight.Count], fails: action == 9, split: subscription == 0);
                }
            }

            for (var round = 0; completed.Count < added.Count && round <= added.Count; round++)
            {
                inFlight.ToList().ForEach(batch => End(batch, fails: false, split: false));
                // Retry, as the sender does after a timeout.
                added.Except(completed).ToList().ForEach(pending => queue.Add(pending));
                Take();
            }

            Assert.Equal(
                added.OrderBy(p => p.Event.SubscriptionId, StringComparer.Ordinal),
                completed.OrderBy(p => p.Event.SubscriptionId, StringComparer.Ordinal));

            void Take()
            {
                var batch = queue.Take();
                Assert.InRange(batch.Events.Sum(p => EventBatch.SizeOf(p.Event)), 0, EventBatch.MaxBytes);
                Assert.Empty(SubscriptionsOf(batch).Intersect(inFlight.SelectMany(SubscriptionsOf)));
                inFlight.Add(batch);
            }

            void End(RequestQueue.Batch batch, bool fails, bool split)
            {
                inFlight.Remove(batch);
                if (fails)
                {
                    queue.Fail(batch, TimeSpan.Zero, split);
                }
                else
                {
                    queue.Complete(batch);
                    completed.AddRange(batch.Events);
                }
            }
        });

    [Fact]
    public void Failed_subscription_pauses_while_others_continue()
    {
        var queue = new RequestQueue(_clock);
        var failed = Pending("failed", "event-1");
        queue.Add(failed);
        queue.Fail(queue.Take(), Pause, split: false);
        Assert.False(queue.Add(failed));
        queue.Add(Pending("other", "event-1"));
        Assert.Equal(["other"], SubscriptionsOf(queue.Take()));
        _clock.Advance(Pause);
        Assert.True(queue.Add(failed));
        Assert.Equal([failed], queue.Take().Events);
    }

    [Fact]
    public void New_event_resumes_a_subscription_whose_failed_event_was_cancelled()
    {
        var queue = new RequestQueue(_clock);
        var (cancelled, next) = (Pending("customer-1", "event-1"), Pending("customer-1", "event-2"));
        queue.Add(cancelled);
        queue.Fail(queue.Take(), Pause, split: false);
        cancelled.Dispose();
        _clock.Advance(Pause);
        queue.Add(next);
        Assert.Equal([next], queue.Take().Events);
    }

    private static IEnumerable<string> SubscriptionsOf(RequestQueue.Batch batch) => batch.Events.Select(p => p.Event.SubscriptionId);

    private PendingReceipt Pending(string subscription, string eventId, int bytes = 600) =>
        new(_receipts, new RenderedEvent(subscription, eventId, new byte[bytes]));
}
