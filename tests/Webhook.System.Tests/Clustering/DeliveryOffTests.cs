using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;
using Webhook.Cluster.Mail;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Clustering;

public sealed class DeliveryOffTests(SharedPostgres postgres, Chromium chromium) : IClassFixture<SharedPostgres>, IClassFixture<Chromium>
{
    private const string Off = "--Webhook:Delivery:Enabled=false";
    private const string Discovery = "--Webhook:Cluster:Discovery=Database";

    [Fact]
    [Trait("Category", "Gate")]
    public async Task A_node_with_delivery_off_sends_nothing_says_so_and_leaves_the_queue_to_the_next_node()
    {
        using var folder = new TempFolder();
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        string[] mail =
        [
            "--Webhook:Mail:Host=127.0.0.1", $"--Webhook:Mail:Port={Ports.Free()}", "--Webhook:Mail:From=webhooks@example.com",
            "--Webhook:Http:PublicUrl=https://webhooks.example.com",
        ];
        await using (var node = await ApiNode.StartAsync(folder, [Off, .. mail]))
        {
            await node.CreateAsync("acme", endpoint.UrlOf("acme"));
            await node.SendAsync("acme", "event-1");
            var (status, problem) = await node.CallAsync(HttpMethod.Post, "/v1/subscriptions/acme/test");
            Assert.Equal(HttpStatusCode.Conflict, status);
            string[] texts =
            [
                problem.ToString(),
                (await node.Services.GetRequiredService<TestMail>().SendAsync("someone@example.com", default)).Value!.Answer,
                await node.Http.GetStringAsync(new Uri("/healthz/ready", UriKind.Relative)),
            ];
            Assert.All(texts, text => Assert.Contains("Delivery is off", text, StringComparison.Ordinal));
            await using var window = await chromium.OpenAsync(node.Http.BaseAddress!);
            await window.GoAsync("/subscriptions/acme");
            await window.SaysAsync("no requests or emails are sent");
            await window.By(AriaRole.Heading, "Delivery is off").WaitForAsync();
            await window.SaysAsync("event-1");
            await window.ShootAsync("delivery-off");
        }

        Assert.Empty(endpoint.All);
        await using var delivering = await ApiNode.StartAsync(folder);
        await Eventually.TrueAsync(() => endpoint.Has("acme", "event-1"), "the event is delivered without a request that wakes it");
    }

    [Fact]
    public Task A_node_that_delivers_stays_out_of_a_cluster_with_delivery_off() =>
        Nodes_that_differ_in_whether_they_deliver_never_form_a_cluster(firstDelivers: false);

    [Theory]
    [InlineData(true)]
    [Trait("Category", "Gate")]
    public async Task Nodes_that_differ_in_whether_they_deliver_never_form_a_cluster(bool firstDelivers)
    {
        var database = await postgres.NewDatabaseAsync();
        await using var first = new LocalNode(Setup(database, firstDelivers));
        await first.StartAsync();
        using var second = new NodeProcess(Setup(database, !firstDelivers));
        await second.StartAsync(untilReady: false);
        await Eventually.TrueAsync(
            () => second.Output.Contains("different Webhook:Delivery:Enabled", StringComparison.Ordinal), "the second node says why it stays out", seconds: 90);
        Assert.False(await second.IsReadyAsync());
        Assert.True(await first.HasMembersAsync(1));
    }

    private static NodeSetup Setup(NodeDatabase database, bool delivers) =>
        new() { Database = database, Settings = delivers ? [Discovery] : [Discovery, Off] };
}
