using System.Text.Json;
using Akka.Actor;
using Akka.Util;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Hosting;
using Webhook.Cluster.Ingestion;
using Webhook.Messages;

namespace Webhook.Tests.Clustering;

[Trait("Category", "Gate")]
public sealed class NodeShutdownTests
{
    [Fact]
    public async Task Host_shutdown_timeout_covers_all_coordinated_shutdown_phases()
    {
        await using var node = await ApiNode.StartAsync();
        var timeout = node.Services.GetRequiredService<IOptions<HostOptions>>().Value.ShutdownTimeout;
        Assert.Equal(TimeSpan.FromSeconds(90), timeout);
        Assert.InRange(CoordinatedShutdown.Get(node.System).TotalTimeout, TimeSpan.FromSeconds(30), timeout);
    }

    [Fact]
    public async Task Member_reports_the_application_version()
    {
        await using var node = await ApiNode.StartAsync();
        Assert.Equal(
            AppVersion.Create(typeof(Node).Assembly.GetName().Version!.ToString(3)),
            Akka.Cluster.Cluster.Get(node.System).SelfMember.AppVersion);
    }

    [Fact]
    public async Task Closed_gateway_tells_senders_to_retry()
    {
        await using var node = await ApiNode.StartAsync();
        var gateway = node.System.ActorSelection($"/user/{LessonGateway.Name}");
        gateway.Tell(LessonGateway.Close.Instance);
        var receipt = await gateway.Ask<Rejected>(LessonPayload.ToRendered(Lessons.Sample("customer-1", "event-1")), TimeSpan.FromSeconds(30));
        Assert.Equal(RejectReason.Overloaded, receipt.Reason);
    }

    [Fact]
    public async Task Leaving_node_tells_HTTP_senders_to_retry_on_a_new_connection()
    {
        await using var node = await ApiNode.StartAsync();
        // Another system's shutdown signals the first stage, while the node keeps serving requests.
        using var other = ActorSystem.Create("other");
        node.Services.GetRequiredService<NodeShutdown>().Follow(
            other,
            () => { },
            await node.System.ActorSelection($"/user/{LessonGateway.Name}").ResolveOne(TimeSpan.FromSeconds(30)));
        await CoordinatedShutdown.Get(other).Run(CoordinatedShutdown.UnknownReason.Instance);

        using var response = await node.Http.PostAsJsonAsync(
            "/v1/events", new { events = new[] { new { subscription = "customer-1", event_id = "event-1" } } });
        Assert.True(response.Headers.ConnectionClose);
        var receipt = (await response.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("receipts")[0];
        Assert.Equal(("Overloaded", 1), (receipt.GetProperty("reason").GetString(), receipt.GetProperty("retry_after").GetInt32()));
    }
}
