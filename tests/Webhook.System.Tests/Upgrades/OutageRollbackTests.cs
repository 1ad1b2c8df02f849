using System.Net.Http.Json;
using System.Text;
using System.Text.Json;
using LinqToDB.Data;
using Webhook.Harness.Nodes;
using Webhook.Tests.Released;

namespace Webhook.Tests.Upgrades;

public sealed class OutageRollbackTests
{
    [Fact]
    public async Task Outages_outlive_a_step_back_until_version_0100_takes_a_snapshot_and_failed_attempts_remain()
    {
        string[] ids = ["echoing", "missing"];
        using var folder = new TempFolder();
        await using var endpoint = await ScriptedEndpoint.StartAsync(post =>
            post.Subscription == "echoing" ? new Reply(500, Encoding.UTF8.GetString(post.Body)) : 404);
        var setup = new NodeSetup { Database = NodeDatabase.Sqlite(folder.File), Settings = ["--Webhook:Delivery:Interval=1s"] };
        using var old = new NodeProcess(setup with { Program = await ReleasedNode.ProgramOfAsync("0.10.0") });
        await using var current = new LocalNode(setup);
        await current.StartAsync();
        await Task.WhenAll(ids.Select(async id =>
        {
            await current.CreateSubscriptionAsync(id, endpoint.UrlOf(id));
            await current.HandOverUntilAcceptedAsync(id, "dropped");
            await PhaseAsync(current, id, "Suspended");
            await current.CommandAsync(id, "pause");
            await current.HandOverUntilAcceptedAsync(id, "late");
            await current.CommandAsync(id, "resume");
            await PhaseAsync(current, id, "Suspended");
            // A drop takes a snapshot, which has one ended and one open outage.
            using var drop = await current.Api.DeleteAsync(new Uri($"/v1/subscriptions/{id}/events/dropped", UriKind.Relative));
            drop.EnsureSuccessStatusCode();
        }));

        // Version 0.10.0 would take a snapshot to finish the drop.
        const string finished = "SELECT COUNT(*) FROM snapshot WHERE instr(snapshot, 'outages') "
            + "AND NOT instr(snapshot, 'discarded')";
        var database = folder.OpenDatabase();
        await Eventually.TrueAsync(
            async () => await database.ReadAsync(connection => connection.ExecuteAsync<int>(finished)) == ids.Length,
            "the dropped payloads are deleted");
        endpoint.Answer = _ => 200;
        await StepBackAsync(() => Task.WhenAll(ids.Select(async id =>
        {
            await old.CommandAsync(id, "resume");
            await PhaseAsync(old, id, "Idle");
        })));
        await AssertHistoryAsync(outages: 2, ["dropped", "late"]);

        // The command follows the cursor, and fails while a subscription has not confirmed its erasure.
        await StepBackAsync(() => Eventually.TrueAsync(
            async () => (await CommandRunner.RunAsync("learner", "erase", "--id", "1", "--url", $"{setup.Url}")).Code == 0,
            "the learner is erased"));
        await AssertHistoryAsync(outages: null, [""]);

        static Task PhaseAsync(INode node, string id, string phase) => Eventually.TrueAsync(
            async () => (await node.ReadSubscriptionAsync(id)).GetProperty("phase").ValueEquals(phase), $"{id} is {phase}");

        async Task StepBackAsync(Func<Task> work)
        {
            await current.StopAsync();
            await old.StartAsync();
            await work();
            old.Terminate();
            await old.ExitedAsync();
            await current.StartAsync();
        }

        async Task AssertHistoryAsync(int? outages, string[] eventIds)
        {
            foreach (var id in ids)
            {
                var view = await current.ReadSubscriptionAsync(id);
                Assert.Equal(outages, view.TryGetProperty("outages", out var list) ? list.GetArrayLength() : null);
                var page = await current.Api.GetFromJsonAsync<JsonElement>($"/v1/subscriptions/{id}/attempts?failed=true");
                var listed = page.GetProperty("attempts").EnumerateArray().Select(a => $"{a.GetProperty("event_id")}").ToList();
                Assert.Equal(endpoint.All.Count(post => post.Subscription == id && !post.IsDelivered), listed.Count);
                Assert.Equal(eventIds, listed.Distinct().Order(StringComparer.Ordinal));
            }
        }
    }
}
