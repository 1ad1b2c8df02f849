using System.Net;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Webhook.Cluster.Hosting;
using Webhook.Cluster.Subscriptions.Rejections;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Subscriptions.Rejections;

[Trait("Category", "Gate")]
public sealed class RejectionResolverTests
{
    [Fact]
    public async Task Only_an_acceptance_after_the_rejection_resolves_it()
    {
        await using var node = await ApiNode.StartAsync("--Webhook:Delivery:Enabled=false");
        await node.CreateAsync("acme", "https://example.com/hook");
        await node.SendAsync("acme", "regraded");
        foreach (var eventId in new[] { "regraded", "corrected" })
        {
            var (status, _) = await node.CallAsync(HttpMethod.Post, "/v1/subscriptions/acme/events", """{"user":{"email":"sample@example.com"}}""", eventId);
            Assert.Equal(HttpStatusCode.UnprocessableEntity, status);
        }

        await node.SendAsync("acme", "corrected");
        Assert.True(await node.Services.GetRequiredService<RejectionWriter>().FlushAsync(default));
        using var resolver = ActivatorUtilities.CreateInstance<RejectionResolver>(node.Services);
        await resolver.RunOnceAsync(default);

        var rejections = (await node.GetAsync("/v1/subscriptions/acme/rejections")).GetProperty("rejections");
        Assert.Equal(["corrected"], IdsOf(rejections, r => r.TryGetProperty("accepted_later", out _)));
        var found = await node.OkAsync(HttpMethod.Post, "/v1/learners/search", """{"email":"sample@example.com"}""");
        Assert.Equal(["regraded"], IdsOf(found.GetProperty("events"), e => e.GetProperty("state").GetString() == "rejected"));
    }

    [Fact]
    public async Task One_slow_round_does_not_postpone_the_next()
    {
        await using var node = await ApiNode.StartAsync("--Webhook:Delivery:Enabled=false");
        await node.CreateAsync("acme", "https://example.com/hook");
        await node.SendAsync("acme", "lesson-1");
        var slowClock = new FakeTimeProvider(DateTimeOffset.UtcNow) { AutoAdvanceAmount = TimeSpan.FromSeconds(4) };
        using var resolver = ActivatorUtilities.CreateInstance<RejectionResolver>(node.Services, slowClock);

        // A pause would never end, because nothing advances the clock meanwhile.
        var round = resolver.RunOnceAsync(default);

        Assert.Null(await Record.ExceptionAsync(() => round.WaitAsync(TimeSpan.FromSeconds(30))));
    }

    [Fact]
    public void Acceptance_times_are_an_optional_field_between_nodes() =>
        GoldenFile.Check(ClusterRecords.Table, "cluster", new AcceptedEvents(["event-1"]) { AcceptedAt = [DateTimeOffset.UnixEpoch] }, "times");

    [Fact]
    public void Payload_records_are_an_optional_field_between_nodes() =>
        GoldenFile.Check(ClusterRecords.Table, "cluster", new AcceptedEvents(["event-1"]) { PayloadRecords = [7] }, "records");

    private static IEnumerable<string?> IdsOf(JsonElement list, Func<JsonElement, bool> matches) =>
        list.EnumerateArray().Where(matches).Select(e => e.GetProperty("event_id").GetString());
}
