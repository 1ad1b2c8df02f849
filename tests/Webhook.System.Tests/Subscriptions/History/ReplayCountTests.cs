using System.Text.Json;
using LinqToDB;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Persistence;

namespace Webhook.Tests.Subscriptions.History;

[Trait("Category", "Gate")]
public sealed class ReplayCountTests : IAsyncLifetime
{
    private ApiNode Node { get; set; } = null!;

    private Database Database => Node.Services.GetRequiredService<Database>();

    public async Task InitializeAsync() => Node = await ApiNode.StartAsync();

    public async Task DisposeAsync() => await Node.DisposeAsync();

    [Fact]
    public async Task Count_does_not_read_an_earlier_replays_copy_of_a_payload_that_it_has_found()
    {
        const string id = "replay-count-1";
        await using var endpoint = await DeliverAndReplayAsync(id);

        // Reading the copy would now fail.
        var damaged = 0;
        await Database.WriteAsync(async connection => damaged = await JournalReader.RecordsOf(connection, id)
            .Where(record => record.Manifest == JournalRecords.NumberedEventReplayed)
            .Set(record => record.Message, new byte[] { 0xff })
            .UpdateAsync());

        Assert.Equal(1, damaged);
        Assert.Equal(1, (await ReplayAsync(id, isDryRun: true)).GetProperty("queued").GetInt32());
    }

    [Fact]
    public async Task Count_includes_an_event_whose_only_copy_is_in_an_earlier_replay()
    {
        const string id = "replay-count-2";
        await using var endpoint = await DeliverAndReplayAsync(id);

        var deleted = 0;
        await Database.WriteAsync(async connection => deleted = await JournalReader.RecordsOf(connection, id)
            .Where(record => JournalRecords.Acceptances.Contains(record.Manifest))
            .DeleteAsync());

        Assert.Equal(1, deleted);
        Assert.Equal("""{"queued":1,"not_found":[]}""", $"{await ReplayAsync(id, isDryRun: true)}");
    }

    private async Task<ScriptedEndpoint> DeliverAndReplayAsync(string id)
    {
        var endpoint = await ScriptedEndpoint.StartAsync();
        await Node.CreateAsync(id, endpoint.Url);
        await Node.SendAsync(id, "event-1");
        await Node.AwaitAsync(id, view => view.GetProperty("delivered").GetInt32() == 1, "the event is delivered");
        await ReplayAsync(id, isDryRun: false);
        await Node.AwaitAsync(id, view => view.GetProperty("delivered").GetInt32() == 2, "the replay is delivered");
        return endpoint;
    }

    private Task<JsonElement> ReplayAsync(string id, bool isDryRun) => Node.OkAsync(
        HttpMethod.Post, $"/v1/subscriptions/{id}/replay",
        JsonSerializer.Serialize(new { since = DateTimeOffset.UtcNow.AddHours(-1), dry_run = isDryRun }));
}
