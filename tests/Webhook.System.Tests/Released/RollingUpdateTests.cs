using System.Collections.Concurrent;
using System.Net;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Released;

[Trait("Category", "Gate")]
public sealed class RollingUpdateTests(SharedPostgres postgres) : IClassFixture<SharedPostgres>
{
    private const string Paused = "customer-paused";

    [Fact]
    public async Task The_previous_release_is_updated_node_by_node_under_traffic_and_loses_nothing()
    {
        var database = await postgres.NewDatabaseAsync();
        var released = await ReleasedNode.GetProgramAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        // Two are enough: at each step the old and the new version share the subscriptions.
        List<NodeSetup> setups = [new() { Database = database }, new() { Database = database }];
        var seeds = setups.ConvertAll(s => s.ContactPoint);
        var old = setups.ConvertAll(s => new NodeProcess(s with { SeedNodes = seeds, Program = released }));
        List<INode> nodes = [.. old];
        try
        {
            await Task.WhenAll(old.Select(n => n.StartAsync()));
            var ids = Enumerable.Range(0, 12).Select(i => $"customer-{i}").ToList();
            foreach (var id in ids.Append(Paused))
            {
                await nodes[0].CreateSubscriptionAsync(id, endpoint.UrlOf(id));
            }

            await nodes[0].CommandAsync(Paused, "pause");
            await using var sender = await ReleasedSender.StartAsync(ReleasedState.Previous.Version, seeds);
            Assert.Equal("Accepted", await sender.SendAsync(Paused, "event-0"));

            var receipts = new ConcurrentDictionary<(string Id, string EventId), string>();
            using var enough = new CancellationTokenSource();
            var traffic = Task.WhenAll(ids.Select(SendOnAsync));
            for (var i = 0; i < nodes.Count; i++)
            {
                await MoreAsync();
                old[i].Terminate();
                await old[i].ExitedAsync();
                nodes[i] = await LocalNode.ReplaceAsync(old[i]);
                // Each node is asked for subscriptions that live on the other.
                foreach (var node in nodes)
                {
                    var phases = await Task.WhenAll(ids.Append(Paused)
                        .Select(async id => (await node.ReadSubscriptionAsync(id)).GetProperty("phase").GetString()));
                    Assert.Equal("Paused", phases[^1]);
                }
            }

            Assert.All(
                await PutNewSettingsAsync(nodes[0]),
                response => Assert.Contains("callback_url", response, StringComparison.Ordinal));

            await MoreAsync();
            await enough.CancelAsync();
            await traffic;
            Assert.DoesNotContain(receipts, r => r.Value is not ("Accepted" or "Duplicate"));
            await Eventually.TrueAsync(
                () => receipts.Keys.All(r => endpoint.Has(r.Id, r.EventId)),
                () => $"all {receipts.Count} events arrived, {endpoint.Distinct} did; {Output()}", seconds: 90);

            // From the first that a new node sent, each event has a number of its own, and keeps it.
            var numbers = endpoint.All
                .Where(r => r.Headers.ContainsKey("webhook-sequence"))
                .Select(r => (r.Subscription, Number: r.Headers["webhook-sequence"], r.WebhookId))
                .Distinct()
                .ToList();
            Assert.Equal(
                ids.Order(StringComparer.Ordinal),
                numbers.Where(r => r.Number == "1").Select(r => r.Subscription).Order(StringComparer.Ordinal));
            Assert.Distinct(numbers.Select(r => (r.Subscription, r.Number)));
            Assert.Distinct(numbers.Select(r => (r.Subscription, r.WebhookId)));

            Assert.False(endpoint.Has(Paused, "event-0"));
            await nodes[0].CommandAsync(Paused, "resume");
            await Eventually.TrueAsync(
                () => endpoint.Has(Paused, "event-0"), "what a released node accepted before the update arrives after it");

            async Task SendOnAsync(string id, int place)
            {
                for (var i = 0; !enough.IsCancellationRequested; i++)
                {
                    receipts[(id, $"event-{i}")] = await sender.SendAsync(id, $"event-{i}");
                    await Task.Delay(Clustering.Load.PauseOf(place), CancellationToken.None);
                }
            }

            async Task MoreAsync()
            {
                var target = receipts.Count + 100;
                await Eventually.TrueAsync(
                    () => receipts.Count >= target || traffic.IsCompleted,
                    () => $"a hundred more receipts; {Output()}", seconds: 180);
            }
        }
        finally
        {
            old.ForEach(n => n.Dispose());
            await Task.WhenAll(nodes.OfType<LocalNode>().Select(n => n.DisposeAsync().AsTask()));
        }

        string Output() => string.Join("\n\n", nodes.Select(n => n.Output));
    }

    private static Task<string[]> PutNewSettingsAsync(INode node)
    {
        var certificate = TestCertificate.Create("Customer", isCa: true);
        object[] changes =
        [
            new { filter = "`true`" }, new { trusted_ca = certificate.Pem },
            new { client_certificate = certificate.Pem, client_key = certificate.Key },
        ];
        return Task.WhenAll(changes.Select(async change =>
        {
            // A node has just joined, so the subscription may be moving to it.
            var body = "";
            await Eventually.TrueAsync(
                async () =>
                {
                    using var response = await node.Api.PutAsJsonAsync($"/v1/subscriptions/{Paused}", change);
                    body = await response.Content.ReadAsStringAsync();
                    return response.StatusCode != HttpStatusCode.ServiceUnavailable;
                },
                () => $"the subscription is available: {body}");
            return body;
        }));
    }
}
