using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Webhook.Cluster.Hosting;
using Webhook.Cluster.Subscriptions.Rejections;

namespace Webhook.Tests.Subscriptions.Rejections;

public sealed class RejectionFlushTests
{
    [Fact]
    [Trait("Category", "Gate")]
    public void Wire_format_is_unchanged()
    {
        GoldenFile.Check(ClusterRecords.Table, "cluster", new FlushRejections());
        GoldenFile.Check(ClusterRecords.Table, "cluster", new RejectionsFlushed(IsComplete: true));
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task An_erasure_includes_the_rejections_that_another_node_has_not_stored_yet()
    {
        const string discovery = "--Webhook:Cluster:Discovery=Database";
        using var folder = new TempFolder();
        await using var erasing = await ApiNode.StartAsync(folder, discovery);
        // This node's writer never runs by itself.
        await using var rejecting = await ApiNode.StartAsync(
            folder, services => services.AddSingleton(s => ActivatorUtilities.CreateInstance<RejectionWriter>(s, new FakeTimeProvider())), discovery);
        await erasing.CreateAsync("acme", "https://example.com/hook");
        var (status, _) = await rejecting.CallAsync(HttpMethod.Post, "/v1/subscriptions/acme/events", """{"user":{"email":"ann@example.com"}}""", "event-1");
        Assert.Equal(HttpStatusCode.UnprocessableEntity, status);

        var erasure = await erasing.OkAsync(HttpMethod.Post, "/v1/erasures", """{"email":"ann@example.com"}""");

        Assert.True(await rejecting.Services.GetRequiredService<RejectionWriter>().FlushAsync(default));
        Assert.Empty((await erasing.GetAsync("/v1/subscriptions/acme/rejections")).GetProperty("rejections").EnumerateArray());
        Assert.Equal("rejected", Assert.Single(erasure.GetProperty("events").EnumerateArray()).GetProperty("state").GetString());
    }
}
