using System.Text.Json;
using System.Text.RegularExpressions;
using Akka.Actor;
using Akka.Hosting;
using LinqToDB.Data;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Persistence;

namespace Webhook.Tests.Subscriptions.History;

[HasSystemTests]
public sealed class MissedEventsTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private const string Id = "missed-1";
    private const string Route = $"/v1/subscriptions/{Id}";

    [Fact]
    public async Task A_changed_filter_warns_until_the_events_that_it_would_pass_are_replayed()
    {
        var node = shared.Node;
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await node.CreateAsync(Id, endpoint.Url);
        await LeaveOutAsync(node, "unwanted", "a", "b");
        Assert.Matches("also leaves out the 3 events.* by .*UTC", await SetFilterAsync(node, "lesson.id == 'still wrong'"));
        Assert.Matches("Could not count.*--only-filtered", await SetFilterAsync(node, "", seconds: 0));

        var warning = await SetFilterAsync(node, "event_id() != 'unwanted'");
        Assert.Contains("2 events", warning, StringComparison.Ordinal);
        Assert.Equal(2, await ReplayAsync(node, warning));
        Assert.Null(await SetFilterAsync(node, "event_id() != 'unwanted'"));
    }

    [Fact]
    public async Task Removing_the_filter_during_a_reactivation_warns_about_the_events_that_it_left_out()
    {
        const string route = "/v1/subscriptions/missed-2";
        var node = shared.Node;
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await node.CreateAsync("missed-2", endpoint.Url);
        await node.OkAsync(HttpMethod.Put, route, """{"filter":"lesson.id == 'wrong'"}""");
        await node.SendAsync("missed-2", "a");
        await node.OkAsync(HttpMethod.Delete, route);

        var settings = JsonSerializer.Serialize(new { callback_url = endpoint.Url, filter = "" });
        var view = await node.OkAsync(HttpMethod.Put, route, settings);
        Assert.Contains("--only-filtered", view.GetProperty("warning").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_replay_that_fills_the_queue_says_how_many_events_it_queued()
    {
        const string route = "/v1/subscriptions/missed-3";
        var node = shared.Node;
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await node.CreateAsync("missed-3", endpoint.Url);
        await node.OkAsync(HttpMethod.Put, route, """{"filter":"lesson.id == 'wrong'"}""");
        await node.OkAsync(HttpMethod.Post, $"{route}/pause");
        string[] events = ["a", "b", "c", "d", "e", "f"];
        foreach (var eventId in events)
        {
            await node.SendAsync("missed-3", eventId);
        }

        var (_, partial) = await node.CallAsync(HttpMethod.Post, $"{route}/replay", JsonSerializer.Serialize(new { events }));
        Assert.Matches("5 events.*full", partial.GetProperty("detail").GetString());
        var (_, none) = await node.CallAsync(HttpMethod.Post, $"{route}/replay", """{"events":["f"]}""");
        Assert.Matches("^The queue .*full", none.GetProperty("detail").GetString());
        await node.OkAsync(HttpMethod.Delete, route);
    }

    [Theory]
    [InlineData(null, 0, false, "^Nothing is left")]
    [InlineData(null, 4, false, "^4 .*expired")]
    [InlineData(null, 0, true, "^Events .*may have expired")]
    [InlineData(1, 4, true, "Replay by .*At least 4 .*expired")]
    [InlineData(4, 0, false, "Replay now")]
    public void Expired_events_are_never_reported_as_caught_up(int? age, int expired, bool isUncounted, string expected)
    {
        var counted = new Replayed(age is null ? 0 : 2, [])
        {
            OldestFilteredAt = age is { } days ? DateTimeOffset.UtcNow.AddDays(-days) : null,
            Expired = expired,
            UncountedUntil = isUncounted ? DateTimeOffset.UnixEpoch : null,
        };
        var results = new FilterResults { MissedSince = DateTimeOffset.UtcNow.AddDays(-5) };
        Assert.Matches(expected, shared.Node.Services.GetRequiredService<MissedEvents>().Describe(counted, results));
    }

    [Theory]
    [InlineData(null, 0, false)]
    [InlineData(null, 2, false)]
    [InlineData(1, 0, false)]
    [InlineData(1, 2, true)]
    [InlineData(4, 0, true)]
    public void Events_that_a_working_filter_left_out_are_no_warning(int? daysWithoutPass, int stillLeftOut, bool isWarning)
    {
        var results = new FilterResults { MissedSince = DateTimeOffset.UtcNow - (daysWithoutPass * TimeSpan.FromDays(1)) };
        var counted = new Replayed(0, []) { Expired = 500, Filtered = stillLeftOut };
        Assert.Equal(isWarning, shared.Node.Services.GetRequiredService<MissedEvents>().IsWarning(counted, results));
    }

    [Fact]
    [SystemTest]
    public async Task A_late_correction_names_the_oldest_event_s_deadline_and_counts_only_lost_events_as_expired()
    {
        using var folder = new TempFolder();
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using (var first = await StartAsync(day: -5))
        {
            await first.CreateAsync(Id, endpoint.Url);
            await LeaveOutAsync(first, "lost-1", "lost-2", "rescued");
            await AgeRecordsAsync(first);
        }

        await using (var second = await StartAsync(day: -2.5))
        {
            await LeaveOutAsync(second, "kept");
            await second.OkAsync(HttpMethod.Post, $"{Route}/replay", """{"events":["rescued"]}""");
            await second.AwaitAsync(Id, view => view.GetProperty("delivered").GetInt32() == 1, "the replay is delivered");
            await AgeRecordsAsync(second);
        }

        await using var node = await StartAsync(day: 0);
        await node.Services.GetRequiredService<IRequiredActor<SubscriptionActor>>().ActorRef
            .Ask<ExpiredDeleted>(new DeleteExpired(Id, DateTimeOffset.UtcNow.AddDays(-3)), TimeSpan.FromMinutes(1));
        var oldest = (await node.GetAsync($"{Route}/events/kept")).GetProperty("accepted_at").GetDateTimeOffset();
        var warning = await SetFilterAsync(node, "");
        Assert.Matches($"1 event .*{TimeText.Utc(oldest.AddDays(3))}.* 2 older .*expired", warning);
        Assert.Equal(1, await ReplayAsync(node, warning));
        Assert.Matches("^2 older .*expired", await SetFilterAsync(node, ""));

        Task<ApiNode> StartAsync(double day) => ApiNode.StartAsync(folder, new LaterClock(TimeSpan.FromDays(day)).AddTo);

        // The journal stamps its rows with the real time.
        static Task AgeRecordsAsync(ApiNode node) => node.Services.GetRequiredService<Database>().WriteAsync(
            connection => connection.ExecuteAsync($"UPDATE journal SET created = created - {TimeSpan.FromDays(2.5).Ticks}"));
    }

    private static async Task LeaveOutAsync(ApiNode node, params string[] eventIds)
    {
        Assert.Null(await SetFilterAsync(node, "lesson.id == 'wrong'"));
        foreach (var eventId in eventIds)
        {
            await node.SendAsync(Id, eventId);
        }
    }

    private static async Task<string?> SetFilterAsync(ApiNode node, string filter, int seconds = 60)
    {
        node.Services.GetRequiredService<MissedEvents>().MaxWait = TimeSpan.FromSeconds(seconds);
        var view = await node.OkAsync(HttpMethod.Put, Route, JsonSerializer.Serialize(new { filter }));
        return view.TryGetProperty("warning", out var warning) ? warning.GetString() : null;
    }

    private static async Task<int> ReplayAsync(ApiNode node, string? warning)
    {
        var body = new { since = Regex.Match(warning!, @"--since (\S+)").Groups[1].Value, only_filtered = true };
        var reply = await node.OkAsync(HttpMethod.Post, $"{Route}/replay", JsonSerializer.Serialize(body));
        return reply.GetProperty("queued").GetInt32();
    }
}
