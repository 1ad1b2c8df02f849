using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Messages;

namespace Webhook.Tests.Api;

/// <summary>People repeat an action when they doubt that it has worked, or when the same problem returns.</summary>
public sealed class RepeatedActionTests(SharedNode shared) : IClassFixture<SharedNode>, IAsyncLifetime
{
    private readonly ApiNode _node = shared.Node;
    private readonly string _id = $"twice-{Guid.NewGuid():N}";
    private readonly DateTimeOffset _start = DateTimeOffset.UtcNow.AddMinutes(-1);
    private ScriptedEndpoint _endpoint = null!;

    private string Path => $"/v1/subscriptions/{_id}";

    public async Task InitializeAsync()
    {
        _endpoint = await ScriptedEndpoint.StartAsync();
        await _node.CreateAsync(_id, _endpoint.Url);
    }

    public async Task DisposeAsync() => await _endpoint.DisposeAsync();

    [Theory]
    [InlineData("ids")]
    [InlineData("numbers")]
    [InlineData("range")]
    [InlineData("open range")]
    public async Task A_second_replay_delivers_the_same_events_once_more(string selection)
    {
        await SendAsync("a", "b");
        await AwaitCountAsync("delivered", 2);
        var replay = SelectBoth(selection);

        Assert.Equal(2, await ReplayAsync(replay));
        await AwaitCountAsync("delivered", 4);
        Assert.Equal(2, await ReplayAsync(replay));
        await AwaitCountAsync("delivered", 6);

        Assert.Equal(["a", "b", "a", "b", "a", "b"], Posted());
    }

    [Theory]
    [InlineData("ids")]
    [InlineData("numbers")]
    [InlineData("range")]
    public async Task A_second_replay_does_not_duplicate_events_that_are_still_queued(string selection)
    {
        await SendAsync("a", "b");
        await AwaitCountAsync("delivered", 2);
        await PostAsync("pause");
        var replay = SelectBoth(selection);

        Assert.Equal((2, 0), (await ReplayAsync(replay), await ReplayAsync(replay)));

        Assert.Equal(2, await CountAsync("undelivered"));
        await PostAsync("resume");
        await AwaitCountAsync("undelivered", 0);
        Assert.Equal(["a", "b", "a", "b"], Posted());
    }

    [Fact]
    public async Task A_second_dry_run_counts_the_same_events_and_queues_none()
    {
        await SendAsync("a", "b");
        await AwaitCountAsync("delivered", 2);
        await PostAsync("pause");
        var dryRun = new { since = _start, dry_run = true };

        Assert.Equal((2, 2), (await ReplayAsync(dryRun), await ReplayAsync(dryRun)));

        Assert.Equal(0, await CountAsync("undelivered"));
    }

    [Fact]
    public async Task A_second_replay_of_filtered_events_leaves_out_those_that_the_first_delivered()
    {
        await PutAsync(new { filter = "lesson.id == 'another'" });
        await SendAsync("a", "b");
        await PutAsync(new { filter = "lesson.id != 'another'" });
        var replay = new { since = _start, only_filtered = true };

        Assert.Equal(2, await ReplayAsync(replay));
        await AwaitCountAsync("delivered", 2);
        Assert.Equal(0, await ReplayAsync(replay));

        Assert.Equal(["a", "b"], Posted());
    }

    [Fact]
    public async Task A_second_replay_of_all_parked_events_queues_those_that_were_parked_again()
    {
        await PutAsync(new { transformation = "{score: abs(score_percent)}" });
        var withoutScore = LessonPayload.Render(Lessons.Sample(_id, "a") with { ScorePercent = null });
        await _node.OkAsync(HttpMethod.Post, $"{Path}/events", Encoding.UTF8.GetString(withoutScore), "a");
        await AwaitCountAsync("parked", 1);

        Assert.Equal(1, await ReplayAsync(new { all = true }));
        await AwaitCountAsync("parked", 1);
        await PutAsync(new { transformation = "user" });
        Assert.Equal(1, await ReplayAsync(new { all = true }));

        await AwaitCountAsync("delivered", 1);
        Assert.Equal(["a"], Posted());
    }

    [Theory]
    [InlineData("a")]
    [InlineData("#1")]
    public async Task A_second_drop_finds_nothing_and_leaves_the_next_event(string reference)
    {
        await PostAsync("pause");
        await SendAsync("a", "b");
        var drop = new { events = new[] { reference } };

        var first = await PostAsync("drop", drop);
        var second = await PostAsync("drop", drop);

        Assert.Equal((1, 0), (first.GetProperty("dropped").GetInt32(), second.GetProperty("dropped").GetInt32()));
        Assert.Equal(reference, Assert.Single(second.GetProperty("not_found").EnumerateArray()).GetString());
        Assert.Equal(["b"], EventIds(await _node.GetAsync($"{Path}/events")));
    }

    [Fact]
    public async Task A_second_erasure_erases_only_what_has_arrived_since_the_first()
    {
        await PostAsync("pause");
        await SendAsync("a");

        Assert.Equal(["a"], await EraseAsync());
        Assert.Empty(await EraseAsync());
        await SendAsync("b");
        Assert.Equal(["b"], await EraseAsync());

        Assert.Equal(0, await CountAsync("undelivered"));

        async Task<List<string>> EraseAsync()
        {
            var request = JsonSerializer.Serialize(new { email = "sample@example.com", subscription = _id });
            var erasure = await _node.OkAsync(HttpMethod.Post, "/v1/erasures", request);
            Assert.Empty(erasure.GetProperty("unanswered").EnumerateArray());
            return EventIds(erasure);
        }
    }

    [Fact]
    public async Task Resolving_a_rejection_twice_counts_it_once_and_leaves_the_other_rejection()
    {
        foreach (var eventId in new[] { "a", "b" })
        {
            var (status, _) = await _node.CallAsync(HttpMethod.Post, $"{Path}/events", "{}", eventId);
            Assert.Equal(HttpStatusCode.UnprocessableEntity, status);
        }

        await _node.AwaitAsync(
            _id, view => view.TryGetProperty("rejected", out var rejected) && rejected.GetProperty("count").GetInt32() == 2,
            "both rejections are stored");

        Assert.Equal((1, 1), await ResolveAsync("""{"events":["a"]}"""));
        Assert.Equal((0, 1), await ResolveAsync("""{"events":["a"]}"""));
        Assert.Equal((1, 0), await ResolveAsync("""{"all":true}"""));
        Assert.Equal((0, 0), await ResolveAsync("""{"all":true}"""));

        async Task<(int Resolved, int Remaining)> ResolveAsync(string selection)
        {
            var response = await _node.OkAsync(HttpMethod.Post, $"{Path}/rejections/resolve", selection);
            return (response.GetProperty("resolved").GetInt32(), response.GetProperty("remaining").GetInt32());
        }
    }

    [Fact]
    public async Task A_repeated_action_says_that_it_changed_nothing_and_is_not_audited()
    {
        Func<Task<JsonElement>>[] actions =
        [
            () => PostAsync("pause"), () => PostAsync("customer-pause"), () => PostAsync("resume"),
            () => _node.OkAsync(HttpMethod.Delete, $"{Path}/customer-pause"), () => _node.OkAsync(HttpMethod.Delete, Path),
        ];
        await _node.OkAsync(HttpMethod.Put, Path, """{"customer":"acme"}""");
        await PostAsync("rejections/resolve", new { all = true });
        await PostAsync("drop", new { all = true });

        foreach (var action in actions)
        {
            Assert.False((await action()).TryGetProperty("unchanged", out _));
            Assert.True((await action()).GetProperty("unchanged").GetBoolean());
        }

        // Entries are written in order, so this one comes last.
        await _node.OkAsync(HttpMethod.Delete, $"{Path}/links");
        await Eventually.TrueAsync(async () => (await ListChangesAsync()).Contains("revoke links"), "the audit log is written");
        Assert.Equal(
            ["revoke links", "cancel", "customer resume", "resume", "customer pause", "pause", "change of settings", "create"],
            await ListChangesAsync());

        async Task<IEnumerable<string?>> ListChangesAsync() =>
            (await _node.GetAsync($"/v1/audit?subscription={_id}")).GetProperty("changes").EnumerateArray()
                .Select(entry => entry.GetProperty("change").GetString());
    }

    [Fact]
    public async Task A_second_pause_keeps_the_subscription_paused_until_one_resume()
    {
        await PostAsync("pause");
        await SendAsync("a");

        Assert.Equal("Paused", (await PostAsync("pause")).GetProperty("phase").GetString());

        Assert.Empty(Posted());
        await PostAsync("resume");
        await AwaitCountAsync("delivered", 1);
    }

    [Fact]
    public async Task A_second_resume_neither_pauses_nor_delivers_an_event_again()
    {
        await PostAsync("pause");
        await SendAsync("a");

        await PostAsync("resume");
        Assert.NotEqual("Paused", (await PostAsync("resume")).GetProperty("phase").GetString());

        await SendAsync("b");
        await AwaitCountAsync("undelivered", 0);
        Assert.Equal(["a", "b"], Posted());
    }

    [Fact]
    public async Task A_second_cancellation_keeps_the_queued_events_and_does_not_restart_their_retention()
    {
        await PostAsync("pause");
        await SendAsync("a");

        await _node.OkAsync(HttpMethod.Delete, Path);
        Assert.Equal("Cancelled", (await _node.OkAsync(HttpMethod.Delete, Path)).GetProperty("phase").GetString());

        // Retention starts at the latest cancellation record.
        var journal = _node.Services.GetRequiredService<JournalReader>();
        Assert.Single(await journal.ReadAsync(new(_id, 1, long.MaxValue, ["sx1"])).ToListAsync());
        Assert.Equal(["a"], EventIds(await _node.GetAsync($"{Path}/events")));
    }

    [Fact]
    public async Task After_a_second_rotation_only_the_two_newest_secrets_sign()
    {
        string[] secrets = [await CreateSecretAsync(), await CreateSecretAsync(), await CreateSecretAsync()];

        await SendAsync("a");
        await _endpoint.CountAsync(1);

        var post = _endpoint.All[0];
        Assert.Equal([Sign(secrets[2]), Sign(secrets[1])], post.Headers["webhook-signature"].Split(' ').Distinct());

        async Task<string> CreateSecretAsync() => (await PostAsync("secret")).GetProperty("secret").GetString()!;

        string Sign(string secret)
        {
            byte[] signed = [.. Encoding.ASCII.GetBytes($"a.{post.Headers["webhook-timestamp"]}."), .. post.Body];
            var key = Convert.FromBase64String(secret["whsec_".Length..]);
            return $"v1,{Convert.ToBase64String(HMACSHA256.HashData(key, signed))}";
        }
    }

    private static List<string> EventIds(JsonElement response) =>
        [.. response.GetProperty("events").EnumerateArray().Select(e => e.GetProperty("event_id").GetString()!)];

    private Dictionary<string, object> SelectBoth(string selection) => selection switch
    {
        "ids" => new() { ["events"] = new List<string> { "a", "b" } },
        "numbers" => new() { ["events"] = new List<string> { "#1", "#2" } },
        "range" => new() { ["since"] = _start, ["until"] = DateTimeOffset.UtcNow },
        _ => new() { ["since"] = _start },
    };

    private IEnumerable<string> Posted() => _endpoint.All.Select(post => post.WebhookId);

    private async Task SendAsync(params string[] eventIds)
    {
        foreach (var eventId in eventIds)
        {
            await _node.SendAsync(_id, eventId);
        }
    }

    private Task<JsonElement> PutAsync(object settings) =>
        _node.OkAsync(HttpMethod.Put, Path, JsonSerializer.Serialize(settings));

    private Task<JsonElement> PostAsync(string action, object? body = null) =>
        _node.OkAsync(HttpMethod.Post, $"{Path}/{action}", body is null ? null : JsonSerializer.Serialize(body));

    private async Task<int> ReplayAsync(object selection) =>
        (await PostAsync("replay", selection)).GetProperty("queued").GetInt32();

    private async Task<int> CountAsync(string counter) => (await _node.GetAsync(Path)).GetProperty(counter).GetInt32();

    private Task<JsonElement> AwaitCountAsync(string counter, int count) =>
        _node.AwaitAsync(_id, view => view.GetProperty(counter).GetInt32() == count, $"{count} events are {counter}");
}
