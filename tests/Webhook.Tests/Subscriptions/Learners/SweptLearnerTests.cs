using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Subscriptions.Learners;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Subscriptions.Learners;

/// <summary>A sweep runs between the pages of an erasure or a search. Without time, each page advances by one record.</summary>
[HasSystemTests]
public sealed class SweptLearnerTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private readonly ApiNode _node = shared.Node;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task An_erasure_leaves_nothing_of_the_learner_and_keeps_another_learners_payload(int sweepAfterPage)
    {
        var id = $"erased-{sweepAfterPage}";
        var path = $"/v1/subscriptions/{id}";
        var (learner, other) = HashCollision.Ids;
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await _node.CreateAsync(id, endpoint.Url);
        await DeliverAsync(_node, id, learner, "first", "second");
        await DeliverAsync(_node, id, other, "collision");
        await _node.OkAsync(HttpMethod.Post, $"{path}/pause");
        await _node.OkAsync(HttpMethod.Post, $"{path}/replay", """{"events":["collision"]}""");
        await SendAsync(_node, id, learner, "third");
        await SendAsync(_node, id, learner, "fourth");
        var erasure = ActivatorUtilities.CreateInstance<LearnerErasure>(_node.Services, TimeSpan.Zero);

        ScanPosition? after = null;
        var pages = 0;
        do
        {
            var reply = await erasure.RunAsync(new(null, learner), id, after, isDryRun: false, _ => Task.CompletedTask, default);
            Assert.Empty(reply.Value!.Unanswered);
            var next = reply.Value.Next is { } cursor ? ScanPosition.Parse(cursor) : null;
            Assert.False(next is { Record: > 0, Waits: 0 } && next.Record <= after?.Record, $"{next} follows {after}.");
            after = next;
            if (++pages == sweepAfterPage)
            {
                await SweepAsync(_node, id);
                // Now only the replay's record shows whose event the summary has.
                await _node.OkAsync(HttpMethod.Post, $"{path}/resume");
                await _node.AwaitAsync(id, view => view.GetProperty("undelivered").GetInt32() == 0, "the queue is empty");
            }
        }
        while (after is not null);

        Assert.True(pages > sweepAfterPage, $"The erasure had only {pages} pages.");
        Assert.Empty(await FindAsync(learner));
        Assert.Equal(other, Assert.Single(await FindAsync(other)).Learner?.Id);

        async Task<IReadOnlyList<LearnerEvent>> FindAsync(string learnerId)
        {
            var query = new LearnerQuery(new LearnerKey(null, learnerId)) { Subscription = id };
            return (await _node.Services.GetRequiredService<LearnerFinder>().FindAsync(query, null, default)).Value!.Events;
        }
    }

    [Fact]
    public async Task A_search_lists_each_event_once()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await _node.CreateAsync("searched", endpoint.Url);
        await DeliverAsync(_node, "searched", "swept", "first", "second", "third");
        var finder = ActivatorUtilities.CreateInstance<LearnerFinder>(_node.Services, TimeSpan.Zero);
        var query = new LearnerQuery(new LearnerKey(null, "swept")) { Subscription = "searched" };

        var found = (await finder.FindAsync(query, null, default)).Value!;
        Assert.Single(found.Events);
        await SweepAsync(_node, "searched");
        while (found.Next is { } next)
        {
            found = found.Merge((await finder.FindAsync(query, ScanPosition.Parse(next), default)).Value!);
        }

        Assert.Equal(["third", "second", "first"], found.Events.Select(e => e.EventId));
        Assert.All(found.Events, e => Assert.Equal("delivered", e.State));
    }

    [Fact]
    [SystemTest]
    [Trait("Category", "Gate")]
    public async Task The_commands_count_an_event_once_although_several_pages_have_it()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var node = await ApiNode.StartAsync(folder: null, services => services
            .AddSingleton(s => ActivatorUtilities.CreateInstance<LearnerFinder>(s, TimeSpan.Zero))
            .AddSingleton(s => ActivatorUtilities.CreateInstance<LearnerErasure>(s, TimeSpan.Zero)));
        await node.CreateAsync("counted", endpoint.Url);
        await DeliverAsync(node, "counted", "swept", "first", "second", "third");
        await SweepAsync(node, "counted");
        await DeliverAsync(node, "counted", "swept", "fourth");
        string[] options = ["--id", "swept", "--subscription", "counted", "--url", $"{node.Http.BaseAddress}"];

        var found = await CommandRunner.RunAsync(["learner", "find", "--limit", "1", .. options]);
        var preview = await CommandRunner.RunAsync(["learner", "erase", "--dry-run", .. options]);
        var json = await CommandRunner.RunAsync(["learner", "erase", "--dry-run", "--output", "json", .. options]);

        Assert.Matches("(?s)4 events.*newest 1", found.Error);
        Assert.Contains("4 events would be erased", preview.Output, StringComparison.Ordinal);
        Assert.All([preview.Output, json.Output], output => Assert.Single(Regex.Matches(output, "first")));
    }

    private static async Task SweepAsync(ApiNode node, string id)
    {
        var client = node.Services.GetRequiredService<SubscriptionClient>();
        Assert.False((await client.AskAsync(new DeleteExpired(id, DateTimeOffset.UtcNow.AddDays(1)), default)).IsRejected);
    }

    private static async Task DeliverAsync(ApiNode node, string id, string learner, params string[] eventIds)
    {
        foreach (var eventId in eventIds)
        {
            await SendAsync(node, id, learner, eventId);
            await node.AwaitAsync(id, view => view.GetProperty("undelivered").GetInt32() == 0, "the event is delivered");
        }
    }

    private static Task<JsonElement> SendAsync(ApiNode node, string id, string learner, string eventId)
    {
        var payload = new
        {
            user = new { id = learner, name = "A Learner" },
            lesson = new { id = "1", title = "Fire Safety" },
            completed_at = "2026-01-01T00:00:00Z",
        };
        return node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/events", JsonSerializer.Serialize(payload), eventId);
    }
}
