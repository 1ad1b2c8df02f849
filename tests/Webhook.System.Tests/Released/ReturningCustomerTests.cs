using System.Net;
using System.Text.Json;
using Webhook.Harness.Nodes;
using Webhook.Persistence;

namespace Webhook.Tests.Released;

public sealed class ReturningCustomerTests
{
    [Fact]
    public async Task A_late_reactivation_keeps_the_statement_and_expired_events_stay_expired_after_a_rollback()
    {
        using var folder = new TempFolder();
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        var settings = new { callback_url = endpoint.UrlOf("a") };
        var setup = new NodeSetup { Database = await EmptyDatabase.CreateAsync(DatabaseProvider.Sqlite, folder) };
        await using (var first = new LocalNode(setup))
        {
            await first.StartAsync();
            await first.PutSubscriptionAsync("a", settings);
            await first.HandOverUntilAcceptedAsync("a", "delivered");
            await AwaitStatementAsync(first, "delivered");
            await first.CommandAsync("a", "pause");
            await first.HandOverUntilAcceptedAsync("a", "expired");
            await first.HandOverUntilAcceptedAsync("a", "resent");
            (await first.Api.DeleteAsync(new Uri("/v1/subscriptions/a", UriKind.Relative))).EnsureSuccessStatusCode().Dispose();
        }

        // The period has passed three hours ago, which is too recent for a sweep.
        setup = setup with
        {
            Environment = await FakeTime.EnvironmentAsync(days: 4),
            Settings = ["--Webhook:Persistence:Retention=3.21:00:00"],
        };
        using (var current = new NodeProcess(setup))
        {
            await current.StartAsync();
            Assert.Equal(2, (await current.ReadSubscriptionAsync("a")).GetProperty("undelivered").GetInt32());
            await current.PutSubscriptionAsync("a", settings);
            await AwaitStatementAsync(current, "delivered", "removed", "removed");
            await Eventually.TrueAsync(
                async () => (await current.Api.GetStringAsync(new Uri("/v1/audit", UriKind.Relative)))
                    .Contains("had expired", StringComparison.Ordinal),
                "the audit log says why the events were discarded");
            using var replay = await current.Api.PostAsJsonAsync(
                "/v1/subscriptions/a/replay", new { events = (string[])["expired"] });
            Assert.Equal(0, (await replay.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("queued").GetInt32());
            current.Kill();
            await current.ExitedAsync();
        }

        using var old = new NodeProcess(setup with { Program = await ReleasedNode.GetProgramAsync() });
        await old.StartAsync();
        await old.ReadSubscriptionAsync("a");
        using var resent = await old.HandOverAsync("a", "resent");

        Assert.Equal(HttpStatusCode.Accepted, resent.StatusCode);
        await AwaitStatementAsync(old, "delivered", "delivered", "removed", "removed");
        Assert.Equal(["delivered", "resent"], endpoint.All.Select(post => post.WebhookId));
    }

    private static async Task AwaitStatementAsync(INode node, params string[] states)
    {
        JsonElement events = default;
        await Eventually.TrueAsync(
            async () =>
            {
                using var request = new HttpRequestMessage(HttpMethod.Get, "/v1/subscriptions/a/statement");
                request.Headers.Accept.ParseAdd("application/json");
                using var response = await node.Api.SendAsync(request);
                events = (await response.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("events");
                return events.EnumerateArray().Select(e => e.GetProperty("state").GetString()).Order().SequenceEqual(states);
            },
            () => $"the statement is complete: {events}");
    }
}
