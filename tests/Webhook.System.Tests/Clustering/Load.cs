using System.Collections.Concurrent;
using Webhook.Messages;

namespace Webhook.Tests.Clustering;

/// <summary>An external sender that keeps every subscription busy, sending each event after the previous receipt.</summary>
internal sealed class Load : IAsyncDisposable
{
    private readonly CancellationTokenSource _enough = new();
    private readonly ConcurrentQueue<Receipt> _receipts = new();
    private readonly LessonEventSender _sender;
    private readonly Task _sending;

    private Load(ThreeNodes cluster, IReadOnlyList<string> ids)
    {
        _sender = LessonEventSender.Connect(new LessonEventSenderOptions
        {
            ContactPoints = [.. cluster.Nodes.Select(n => n.ContactPoint)],
            LongestWait = TimeSpan.FromSeconds(2),
        });
        _sending = Task.WhenAll(ids.Select(SendAsync));
    }

    public IReadOnlyCollection<Receipt> Receipts => _receipts;

    public static Load Start(ThreeNodes cluster, IReadOnlyList<string> ids) => new(cluster, ids);

    /// <summary>
    /// The pause between a subscription's events. Low traffic is enough here, but some subscriptions are fast enough that their
    /// deliveries share journal records.
    /// </summary>
    public static TimeSpan PauseOf(int place) => TimeSpan.FromMilliseconds(place % 15 == 0 ? 100 : 1_000);

    /// <summary>Waits until this many more events have their receipt.</summary>
    public Task MoreAsync(int events, ThreeNodes cluster)
    {
        var target = _receipts.Count + events;
        return Eventually.TrueAsync(() => _receipts.Count >= target, () => $"{events} more receipts; {cluster.Output}", seconds: 90);
    }

    /// <summary>Stops sending, and checks that every event was accepted and arrived, in order.</summary>
    public async Task SettleAsync(ThreeNodes cluster)
    {
        await _enough.CancelAsync();
        await _sending.WaitAsync(TimeSpan.FromSeconds(90));
        Assert.All(_receipts, r => Assert.True(r is Accepted or Duplicate, r.ToString()));
        await Eventually.TrueAsync(
            () => _receipts.All(r => cluster.Endpoint.Has(r.SubscriptionId, r.EventId)),
            () => $"all {_receipts.Count} events arrived, {cluster.Endpoint.Distinct} did; {cluster.Output}",
            seconds: 90);
        Assert.All(_receipts.GroupBy(r => r.SubscriptionId), of => Assert.Equal(of.Select(r => r.EventId), cluster.Endpoint.OrderOf(of.Key)));
    }

    public async ValueTask DisposeAsync()
    {
        await _enough.CancelAsync();
        await _sender.DisposeAsync();
        _enough.Dispose();
    }

    private async Task SendAsync(string id, int place)
    {
        for (var i = 0; !_enough.IsCancellationRequested; i++)
        {
            _receipts.Enqueue(await _sender.SendAsync(Lessons.Sample(id, $"event-{i}")));
            await Task.Delay(PauseOf(place), CancellationToken.None);
        }
    }
}
