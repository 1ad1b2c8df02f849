using System.Net;
using System.Text.Json;
using LinqToDB.Data;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Persistence;

namespace Webhook.Tests.Api;

public sealed class ProblemsApiTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private ApiNode Node => shared.Node;

    [Fact]
    public async Task The_subscription_the_list_and_the_CLI_show_the_same_problems()
    {
        const string id = "problems-1";
        await SetFilterAsync(id, "user.custom_fields.department == 'Sales'");
        await Node.CallAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/events", "{}", "invalid");
        for (var i = 0; i < 10; i++)
        {
            await Node.SendAsync(id, $"event-{i}");
        }

        var view = await Node.AwaitAsync(id, v => KindsOf(v) == "rejected filter_passes_nothing", "both problems are open");
        Assert.Equal(("rejected", 10), (view.GetProperty("status").GetString(), view.GetProperty("problems")[1].GetProperty("count").GetInt32()));
        await Eventually.TrueAsync(async () => await RowAsync(id, "filter_passes_nothing") is { } row && KindsOf(row) == KindsOf(view), "the list has both");
        Assert.Null(await RowAsync(id, "none"));
        Assert.Matches("status +rejected\\s+problem +rejected: 1 event.*\\s+problem +filter_passes_nothing: .*10 events", await RunAsync("show", id));
        Assert.Matches(
            $"{id}\trejected, filter_passes_nothing\t", await RunAsync("list", "--problem", "any", "--after", "problems-"));
    }

    [Fact]
    public async Task A_filter_that_fails_is_a_problem()
    {
        const string id = "problems-2";
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 200);
        await SetFilterAsync(id, "event_id() == 'fails' && abs(user.name) > `1`", endpoint.Url);
        await Node.SendAsync(id, "fails");
        await Node.AwaitAsync(id, v => KindsOf(v) == "filter_fails" && v.GetProperty("delivered").GetInt32() == 1, "the error is reported");
    }

    [Fact]
    public async Task A_row_of_an_older_version_is_unknown_until_it_is_refreshed()
    {
        const string id = "problems-3";
        var backfill = Node.Services.GetServices<IHostedService>().OfType<SubscriptionListBackfill>().Single();
        await Node.CreateAsync(id, "https://example.com/hook");
        await Eventually.TrueAsync(async () => await RowAsync(id, "none") is not null, "it is listed as healthy");
        await Eventually.TrueAsync(
            async () =>
            {
                // Repeated, because the node's own refresh may come first.
                await Node.Services.GetRequiredService<Database>()
                    .WriteAsync(connection => connection.ExecuteAsync($"UPDATE webhook_subscriptions SET facts_sequence = NULL WHERE id = '{id}'"));
                return (await RowAsync(id, "unknown"))?.GetProperty("status").GetString() == "unknown";
            },
            "its status is unknown");
        await backfill.RunOnceAsync(CancellationToken.None);
        await Eventually.TrueAsync(async () => await RowAsync(id, "none") is not null, "it is healthy again");
    }

    [Fact]
    public async Task An_unknown_problem_is_invalid_and_the_error_lists_the_kinds()
    {
        var (status, body) = await Node.CallAsync(HttpMethod.Get, "/v1/subscriptions?problem=broken");
        Assert.Equal(HttpStatusCode.UnprocessableEntity, status);
        Assert.Contains("queue_full", body.GetRawText(), StringComparison.Ordinal);
    }

    private static string KindsOf(JsonElement subscription) =>
        string.Join(' ', subscription.GetProperty("problems").EnumerateArray().Select(problem => problem.GetProperty("kind").GetString()));

    private Task<JsonElement> SetFilterAsync(string id, string filter, string url = "https://example.com/hook") =>
        Node.OkAsync(HttpMethod.Put, $"/v1/subscriptions/{id}", JsonSerializer.Serialize(new { callback_url = url, filter }));

    private async Task<JsonElement?> RowAsync(string id, string problem) =>
        (await Node.GetAsync($"/v1/subscriptions?problem={problem}&after=problems-")).GetProperty("subscriptions").EnumerateArray()
            .Cast<JsonElement?>().FirstOrDefault(row => row!.Value.GetProperty("id").GetString() == id);

    private async Task<string> RunAsync(params string[] arguments) =>
        (await CommandRunner.RunAsync(["subscription", .. arguments, "--url", Node.Http.BaseAddress!.ToString()])).Output;
}
