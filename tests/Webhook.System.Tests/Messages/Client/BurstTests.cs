using System.Collections.Concurrent;
using Webhook.Messages;

namespace Webhook.Tests.Messages;

/// <summary>A burst of more events than one subscription's queue can hold.</summary>
public class BurstTests
{
    private const int Events = 12_000;
    private const string Busy = "busy";
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(5);

    [Theory]
    [InlineData(SenderTransport.Remoting)]
    [InlineData(SenderTransport.Http)]
    public async Task Bulk_import_arrives_completely_without_blocking_other_subscriptions(SenderTransport transport)
    {
        using var isFull = new ManualResetEventSlim();
        var arrived = new ConcurrentDictionary<string, int>();
        await using var endpoint = await ScriptedEndpoint.StartAsync(post =>
        {
            if (post.WebhookId != $"{Busy}-0" && post.WebhookId.StartsWith(Busy, StringComparison.Ordinal))
            {
                isFull.Wait(WaitTimeout);
            }

            arrived.TryAdd(post.WebhookId, post.Body.Length);
            return 200;
        });
        await using var node = await ApiNode.StartAsync("--Webhook:Delivery:Timeout=00:05:00");
        await node.CreateAsync(Busy, endpoint.Url);
        var others = Enumerable.Range(0, 100).Select(i => $"other-{i}").ToList();
        foreach (var other in others)
        {
            await node.CreateAsync(other, endpoint.Url);
        }

        await using var sender = LessonEventSender.Connect(transport.OptionsFor(node.Address, node.Http.BaseAddress!));
        Assert.IsType<Accepted>(await SendAsync(Busy, 0));
        await node.AwaitAsync(Busy, view => view.GetProperty("delivered").GetInt64() == 1, "the endpoint works");

        var import = Task.WhenAll(Enumerable.Range(1, Events - 1).Select(i => SendAsync(Busy, i)));
        await node.AwaitAsync(Busy, view => view.GetProperty("undelivered").GetInt32() == 10_000, "the subscription is full");
        for (var i = 0; i < 3; i++)
        {
            var receipts = await Task.WhenAll(others.Select(other => SendAsync(other, i))).WaitAsync(WaitTimeout);

            // The sender retries an event whose receipt is slow, and may then get Duplicate.
            Assert.All(receipts, receipt => Assert.IsNotType<Rejected>(receipt));
        }

        await Eventually.TrueAsync(
            () => arrived.Keys.Count(id => id.StartsWith("other", StringComparison.Ordinal)) == 300,
            "the others' events arrive meanwhile");
        Assert.False(import.IsCompleted);

        isFull.Set();
        Assert.All(await import.WaitAsync(WaitTimeout), receipt => Assert.IsNotType<Rejected>(receipt));
        await Eventually.TrueAsync(
            () => arrived.Keys.Count(id => id.StartsWith(Busy, StringComparison.Ordinal)) == Events,
            "all events of the import arrive",
            seconds: 300);

        Task<Receipt> SendAsync(string subscription, int number) => sender.SendAsync(Lessons.Sample(subscription, $"{subscription}-{number}"));
    }
}
