using System.Text.Json;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Subscriptions.Rejections;
using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;
using Webhook.Messages;
using Webhook.Outbox;
using Webhook.Tests.Released;

namespace Webhook.Tests.Outbox;

/// <summary>Sends typed events to a real node, by each kind of sender.</summary>
public sealed class TypedEventTests(SharedNode shared) : IClassFixture<SharedNode>, IDisposable
{
    private const string Course = "course.completed";
    private const string Types = $"lesson.completed,{Course}";

    private readonly TempFolder _folder = new();

    private ApiNode Node => shared.Node;

    private NodeSetup SharedSetup => new() { HttpPort = Node.Http.BaseAddress!.Port };

    private string DatabaseUrl => $"sqlite:{_folder.File}";

    private ServiceDatabase Database => new(() => new SqliteConnection($"Data Source={_folder.File};Pooling=False"));

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("remoting")]
    [InlineData("http")]
    [InlineData("relay")]
    public async Task A_malformed_event_for_everyone_is_stored_only_for_those_who_selected_its_type(string way)
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        string[] ids = [$"malformed-{way}-no-list", $"malformed-{way}-other", $"malformed-{way}-selected"];
        await SubscribeAsync(ids[0], endpoint.Url, "");
        await SubscribeAsync(ids[1], endpoint.Url, "lesson.completed,user.updated");
        await SubscribeAsync(ids[2], endpoint.Url, Types);
        // The bad lessons come last, so their rejections show that the other reports have arrived.
        RenderedEvent[] events =
        [
            .. ids.Select(id => TypedEvent.Create(id, "course", Course, timestamp: default)),
            .. ids.Select(id => new RenderedEvent(id, "lesson", """{"lesson":{}}"""u8.ToArray())),
        ];

        if (way == "relay")
        {
            await CommitAsync(events);
            using var relay = new RelayProcess(DatabaseUrl, SharedSetup);
            await AssertStoredAsync();
            await Database.UntilHandedOverAsync();
            Assert.Equal(events.Length, (await Database.ReasonsAsync()).Count);
            return;
        }

        await using var sender = LessonEventSender.Connect(way == "http"
            ? new LessonEventSenderOptions { Url = $"{Node.Http.BaseAddress}" }
            : new LessonEventSenderOptions { ContactPoints = [Node.Address] });
        Assert.IsType<Accepted>(await sender.SendAsync(Typed(ids[2], "valid")));
        Assert.Equal("type", Assert.IsType<Rejected>(await sender.SendAsync(Typed(ids[0], "valid"))).Field);
        foreach (var e in events)
        {
            Assert.Equal(RejectReason.Invalid, Assert.IsType<Rejected>(await sender.SendAsync(e)).Reason);
        }

        await AssertStoredAsync();

        async Task AssertStoredAsync()
        {
            await Eventually.TrueAsync(
                async () => (await ReadRejectionsAsync(ids)).All(stored => stored.Contains("lesson", StringComparison.Ordinal)),
                "the reports arrive");
            Assert.Equal(["lesson", "lesson", "course lesson"], await ReadRejectionsAsync(ids));
        }
    }

    [Fact]
    public async Task Typed_rows_have_their_own_counter_and_outbox_erase_finds_them()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        const string id = "typed-counted";
        await SubscribeAsync(id, endpoint.Url, "");
        await CommitAsync(Typed(id, "1"), Typed(id, "2"), LessonPayload.ToRendered(Lessons.Sample(id, "lesson")));

        using var relay = new RelayProcess(DatabaseUrl, SharedSetup);
        await relay.UntilLoggedAsync("Relay is ready");
        var metrics = "";
        await Eventually.TrueAsync(
            async () =>
            {
                metrics = await relay.Http.GetStringAsync("/metrics");
                return metrics.Contains("receipt=\"accepted\"", StringComparison.Ordinal);
            },
            "the lesson is counted");
        await RunAsync("outbox", "erase", "--database", DatabaseUrl, "--id", "7", "--yes");

        Assert.Matches(@"\nwebhook_outbox_sent_typed_total\S*no_subscription\S* 2\b", metrics);
        Assert.Matches(@"\nwebhook_outbox_sent_total\S*no_subscription\S* 0\b", metrics);
        Assert.Equal(["lesson"], await Database.KeptIdsAsync());
    }

    [Fact]
    public async Task A_report_that_the_previous_release_refuses_costs_no_event()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var server = await PostgresServer.StartNewAsync();
        using var old = new NodeProcess(
            new NodeSetup { Database = server.Database, Program = await ReleasedNode.GetProgramAsync() });
        await old.StartAsync();
        await old.PutSubscriptionAsync("a", new { callback_url = endpoint.Url });
        await using var sender = LessonEventSender.Connect(new LessonEventSenderOptions { Url = $"{old.Setup.Url}" });

        for (var i = 0; i < 3; i++)
        {
            Assert.Equal("type", Assert.IsType<Rejected>(await sender.SendAsync(Typed("a", $"t{i}").AsOnceAccepted())).Field);
            Assert.IsNotType<Rejected>(await sender.SendAsync(Lessons.Sample("a", $"lesson-{i}")));
        }

        await endpoint.CountAsync(3);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task After_a_restore_has_lost_a_list_the_subscription_has_a_problem_whose_advice_delivers_the_events()
    {
        using var backup = new TempFolder();
        await using var server = await PostgresServer.StartNewAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var node = new LocalNode(new NodeSetup { Database = server.Database });
        await node.StartAsync();
        await node.CreateSubscriptionAsync("a", endpoint.UrlOf("a"));
        // Nothing is delivered before the restore, so the event can only arrive by being resent.
        (await node.Api.PostAsync("/v1/subscriptions/a/pause", null)).EnsureSuccessStatusCode();
        await CommitAsync();
        using var relay = new RelayProcess(DatabaseUrl, node.Setup);
        await relay.UntilLoggedAsync("first checkpoint");
        await server.BackUpAsync(backup.File);
        string[] select = ["subscription", "set", "a", "--event-types", Types, "--url", $"{node.Setup.Url}"];
        await RunAsync(select);
        await CommitAsync(Typed("a", "course"));
        await Database.UntilHandedOverAsync();

        await node.StopAsync();
        await server.RestoreAsync(backup.File);
        await node.RecoverAsync();
        await node.StartAsync();
        (await node.Api.PostAsync("/v1/subscriptions/a/resume", null)).EnsureSuccessStatusCode();
        await relay.UntilLoggedAsync($"Resent {Course} events for a");
        await Eventually.TrueAsync(HasAdviceAsync, "the subscription has a problem");
        await RunAsync(select);
        await RunAsync("outbox", "retry", "--database", DatabaseUrl, "--subscription", "a", "--yes");

        await Eventually.TrueAsync(() => endpoint.Has("a", "course"), () => relay.Output);
        await Eventually.TrueAsync(async () => !await HasAdviceAsync(), "the rejection is resolved");
        Assert.DoesNotContain("recreate", relay.Output, StringComparison.Ordinal);

        async Task<bool> HasAdviceAsync() =>
            (await node.Api.GetStringAsync("/v1/subscriptions/a")).Contains("outbox retry", StringComparison.Ordinal);
    }

    private static RenderedEvent Typed(string subscription, string id) => TypedEvent.Create(
        subscription, id, Course, new DateTimeOffset(2026, 3, 1, 9, 30, 0, TimeSpan.Zero), new User("7", "Ann", ""));

    private static async Task RunAsync(params string[] arguments)
    {
        var (code, output, error) = await CommandRunner.RunAsync(arguments);
        Assert.True(code == 0, output + error);
    }

    private Task<JsonElement> SubscribeAsync(string id, string url, string types) => Node.OkAsync(
        HttpMethod.Put, $"/v1/subscriptions/{id}",
        JsonSerializer.Serialize(new { callback_url = url, event_types = types.Length == 0 ? null : types.Split(',') }));

    private async Task CommitAsync(params RenderedEvent[] events)
    {
        var outbox = new LessonOutbox(Database.Connect);
        await outbox.CreateTableAsync();
        await Database.CommitEventsAsync(outbox, events);
    }

    /// <summary>The ids of each subscription's rejected events.</summary>
    private async Task<string[]> ReadRejectionsAsync(string[] ids)
    {
        await Node.Services.GetRequiredService<RejectionWriter>().FlushAsync(default);
        return await Task.WhenAll(ids.Select(async id =>
        {
            var rejections = (await Node.GetAsync($"/v1/subscriptions/{id}/rejections")).GetProperty("rejections");
            return string.Join(' ', rejections.EnumerateArray().Select(e => $"{e.GetProperty("event_id")}").Order());
        }));
    }
}
