using System.Net;
using System.Text;
using System.Text.Json;
using LinqToDB.Data;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Domain;
using Webhook.Domain.Events;
using Webhook.Persistence;

namespace Webhook.Tests.Subscriptions.History;

/// <summary>A delivery stays a delivery, whatever happens to its replay. The event <c>e1</c> was delivered two days ago.</summary>
public sealed class ReplayedDeliveryTests : IClassFixture<SharedNode>, IDisposable
{
    private const string Learner = "learner-1";

    private readonly string _id = $"again-{Guid.NewGuid():N}";
    private readonly DateTimeOffset _deliveredAt = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.AddDays(-2).ToUnixTimeSeconds());
    private readonly ApiNode _node;
    private readonly SimulatedJournal _journal;
    private readonly QueuedEvent _event;

    public ReplayedDeliveryTests(SharedNode shared)
    {
        _node = shared.Node;
        _journal = new SimulatedJournal(_node.Services.GetRequiredService<Database>(), _id) { Now = _deliveredAt };
        _journal.Write(new SubscriptionPaused(_deliveredAt));
        _event = _journal.Accept(1)[0];
        _journal.Deliver(_event);
        _journal.Now = _deliveredAt.AddDays(1);
    }

    private string Path => $"/v1/subscriptions/{_id}";

    public void Dispose() => _journal.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_dropped_replay_loses_its_payload_and_keeps_its_delivery_until_an_erasure(bool isUnparked)
    {
        _journal.Replay(_event);
        _journal.Park(_journal.Held[0]);
        if (isUnparked)
        {
            _journal.Replay(_event);
        }

        await DropAsync();

        await AssertDeliveredAsync();
        Assert.Equal(["e1 delivered"], await ListAsync("state=all"));
        var (status, problem) = await _node.CallAsync(HttpMethod.Get, $"{Path}/events/%231");
        Assert.Equal(HttpStatusCode.NotFound, status);
        Assert.Contains("replay", problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
        Assert.Empty((await _journal.VerifyAsync()).Damage);

        await AssertErasedAsync();
        Assert.Equal(0, await CountRecordsWithAsync("learner_hash"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_summary_of_a_dropped_replay_keeps_its_delivery_until_an_erasure(bool isSweptFirst)
    {
        _journal.Replay(_event);
        _journal.Park(_journal.Held[0]);
        _journal.Now = _deliveredAt.AddDays(10);
        await (isSweptFirst ? _journal.SweepAsync() : Task.CompletedTask);
        _journal.Write(new EventDropped("e1", _journal.Now) { IsReplay = true });
        await _journal.DeleteDiscardedAsync();
        await _journal.SweepAsync();

        Assert.Equal(0, await CountRecordsWithAsync(Learner));
        await AssertDeliveredAsync();
        await AssertErasedAsync();
    }

    [Fact]
    public async Task An_event_whose_second_replay_was_dropped_is_listed_once()
    {
        Redeliver();
        _journal.Replay(_event);

        await DropAsync();

        Assert.Equal(["e1 delivered"], await ListAsync("state=all"));
    }

    [Fact]
    public async Task Each_day_of_a_delivery_lists_the_event_once()
    {
        Redeliver();
        Redeliver();
        await _journal.FlushAsync();

        Assert.Equal(["e1 delivered"], await ListAsync($"state=delivered&{Days(0, 1)}"));
        Assert.Equal(["e1 delivered"], await ListAsync($"state=all&search=%231&{Days(0, 1)}"));
        Assert.Equal(["e1 delivered"], await ListAsync($"state=delivered&{Days(1, 1)}"));
        Assert.Equal(["e1 delivered"], await ListAsync($"state=delivered&{Days(0, 2)}"));
        Assert.Empty(await ListAsync($"state=delivered&{Days(-1, 1)}"));
    }

    [Fact]
    public async Task The_day_of_a_delivery_lists_an_event_whose_replay_is_queued()
    {
        _journal.Replay(_event);
        await _journal.FlushAsync();

        Assert.Equal(["e1 delivered"], await ListAsync($"state=delivered&{Days(0, 2)}"));
        Assert.Equal(["e1 undelivered"], await ListAsync($"state=all&{Days(0, 2)}"));
        Assert.Empty(await ListAsync("state=delivered"));
    }

    [Fact]
    public async Task An_erased_event_leaves_the_list()
    {
        Redeliver();
        _journal.Deliver(_journal.Accept(1));
        await _journal.FlushAsync();
        Assert.Equal(["e2 delivered", "e1 delivered"], await ListAsync("state=all"));

        await AssertErasedAsync();

        Assert.Equal(["e2 delivered"], await ListAsync("state=all"));
    }

    private void Redeliver()
    {
        _journal.Replay(_event);
        _journal.Deliver(_journal.Held);
    }

    private async Task DropAsync()
    {
        await _journal.FlushAsync();
        Assert.NotEqual(0, await CountRecordsWithAsync(Learner));
        await _node.OkAsync(HttpMethod.Delete, $"{Path}/events/e1");
        await Eventually.TrueAsync(async () => await CountRecordsWithAsync(Learner) == 0, "the payload is deleted");
    }

    private async Task AssertDeliveredAsync()
    {
        var found = Assert.Single(await FindLearnerAsync());
        Assert.Equal("delivered", found.GetProperty("state").GetString());
        Assert.Equal(_deliveredAt, found.GetProperty("delivered_at").GetDateTimeOffset());
        Assert.Equal("e1", (await ReadFirstLineAsync()).EventId);
    }

    private async Task AssertErasedAsync()
    {
        await _node.OkAsync(HttpMethod.Post, "/v1/erasures", JsonSerializer.Serialize(new { id = Learner, subscription = _id }));

        Assert.Empty(await FindLearnerAsync());
        Assert.Empty((await ReadFirstLineAsync()).EventId);
        Assert.DoesNotContain("e1 delivered", await ListAsync("state=all"));
        Assert.Empty(await ListAsync($"state=all&{Days(0, 1)}"));
    }

    private async Task<EventSummary> ReadFirstLineAsync()
    {
        var line = (await _journal.ReadStatementAsync(_deliveredAt.AddHours(-1), _deliveredAt.AddHours(1))).Single().Event;
        Assert.Equal(_deliveredAt, line.DeliveredAt);
        return line;
    }

    private async Task<List<JsonElement>> FindLearnerAsync()
    {
        var request = JsonSerializer.Serialize(new { id = Learner, subscription = _id });
        return [.. (await _node.OkAsync(HttpMethod.Post, "/v1/learners/search", request)).GetProperty("events").EnumerateArray()];
    }

    private string Days(int first, int count)
    {
        var since = _deliveredAt.AddDays(first).AddHours(-1).UtcDateTime;
        return $"since={since:O}&until={since.AddDays(count):O}";
    }

    private async Task<List<string>> ListAsync(string query) =>
    [
        .. (await _node.GetAsync($"{Path}/events?{query}")).GetProperty("events").EnumerateArray()
            .Select(e => $"{e.GetProperty("event_id")} {e.GetProperty("state")}"),
    ];

    private Task<long> CountRecordsWithAsync(string text) => _node.Services.GetRequiredService<Database>().ReadAsync(
        connection => connection.ExecuteAsync<long>(
            "SELECT COUNT(*) FROM journal WHERE persistence_id = @id AND instr(message, @text) > 0", CancellationToken.None,
            new DataParameter("id", $"subscription-{_id}"), new DataParameter("text", Encoding.UTF8.GetBytes(text))));
}
