using System.Net;
using System.Text.Json;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Released;

// compat: 0.22
/// <summary>The previous release hosts the subscription <c>a</c> when a node of this build joins.</summary>
public sealed class MixedVersionCustomerTests(SharedPostgres postgres) : IClassFixture<SharedPostgres>, IAsyncLifetime
{
    private const string Url = "http://127.0.0.1:1/hook";

    private MixedCluster _cluster = null!;

    private LocalNode Current => _cluster.Current;

    public async Task InitializeAsync()
    {
        _cluster = await MixedCluster.StartAsync(await postgres.NewDatabaseAsync());
        await _cluster.Previous.PutSubscriptionAsync("a", new { callback_url = Url, event_types = "course.completed" });
        await _cluster.StartUpgradeAsync();
    }

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    [Trait("Category", "Gate")]
    public async Task A_customer_a_name_and_a_customers_pause_are_refused_until_the_upgrade_is_complete()
    {
        (string Method, string Path, object? Body)[] requests =
        [
            ("PUT", "a", new { name = "HR" }),
            ("POST", "a/dry-run", new { customer = "acme" }),
            ("PUT", "a", new { customer = "acme" }),
            ("PUT", "new", new { callback_url = Url, customer = "acme" }),
            ("POST", "a/customer-pause", null),
            ("DELETE", "a/customer-pause", null),
        ];
        foreach (var (method, path, body) in requests)
        {
            using var refused = await SendAsync(method, path, body);
            Assert.Equal(HttpStatusCode.Conflict, refused.StatusCode);
            Assert.Contains("0.23.0", await refused.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        }

        await _cluster.AssertPreviousHostsAsync("a");
        await _cluster.FinishUpgradeAsync();
        foreach (var (method, path, body) in requests)
        {
            using var accepted = await SendAsync(method, path, body);
            accepted.EnsureSuccessStatusCode();
        }
    }

    [Fact]
    public async Task A_platform_without_customers_imports_nulls_during_the_upgrade_and_can_roll_back()
    {
        await Current.PutSubscriptionAsync("a", new { customer = (string?)null, name = "", pause = true });
        Assert.Equal("""["operator"]""", (await Current.ReadSubscriptionAsync("a")).GetProperty("paused_by").GetRawText());
        var exported = (await GetAsync("export")).GetProperty("subscriptions")[0];
        Assert.True(exported.GetProperty("paused").GetBoolean());
        Assert.False(exported.GetProperty("customer_paused").GetBoolean());
        const string fields =
            $$""" "callback_url":"{{Url}}","max_in_flight":2,"customer":null,"name":null,"customer_paused":false""";
        using var folder = new TempFolder();
        await File.WriteAllTextAsync(folder.File, $$"""[{"id":"a","paused":false,{{fields}}},{"id":"b",{{fields}}}]""");

        var (code, output, error) =
            await CommandRunner.RunAsync("subscription", "import", folder.File, "--url", $"{Current.Api.BaseAddress}");

        Assert.True(code == 0, output + error);
        await _cluster.AssertPreviousHostsAsync("a");
        await _cluster.FinishUpgradeAsync();
        await Current.PutSubscriptionAsync("b", new { customer = (string?)null, name = (string?)null, max_in_flight = 3 });
        await _cluster.RollBackAsync();
        foreach (var (id, concurrency) in new[] { ("a", 2), ("b", 3) })
        {
            var view = await _cluster.Previous.ReadSubscriptionAsync(id);
            Assert.Equal("Idle", view.GetProperty("phase").GetString());
            Assert.Equal(concurrency, view.GetProperty("max_in_flight").GetInt32());
        }
    }

    [Fact]
    public async Task A_row_of_the_previous_release_is_unchecked_until_it_is_refreshed_after_the_upgrade()
    {
        const string filter = "subscriptions?type=course.completed";
        await Eventually.TrueAsync(async () => (await GetAsync(filter)).TryGetProperty("unchecked", out _), "the row is listed");
        var row = (await GetAsync("subscriptions")).GetProperty("subscriptions")[0];
        Assert.Equal("unknown", row.GetProperty("status").GetString());

        await _cluster.FinishUpgradeAsync();

        await Eventually.TrueAsync(
            async () => (await GetAsync($"{filter}&problem=none")).GetProperty("subscriptions").GetArrayLength() == 1,
            () => "the row is refreshed", seconds: 90);
    }

    private Task<JsonElement> GetAsync(string path) => Current.Api.GetFromJsonAsync<JsonElement>($"/v1/{path}");

    private async Task<HttpResponseMessage> SendAsync(string method, string path, object? body)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), $"/v1/subscriptions/{path}");
        request.Content = body is null ? null : JsonContent.Create(body);
        return await Current.Api.SendAsync(request);
    }
}
