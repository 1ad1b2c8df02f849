using System.Net;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Subscriptions.Learners;
using Webhook.Domain;

namespace Webhook.Tests.Subscriptions.Learners;

/// <summary>A learner has an event in both subscriptions of one customer, and in another customer's.</summary>
public sealed class CustomerScopeTests(SharedNode shared) : IClassFixture<SharedNode>, IAsyncLifetime
{
    private readonly ApiNode _node = shared.Node;
    private readonly string _customer = $"c{Guid.NewGuid():N}";

    private string Learner => $"learner-of-{_customer}";

    private string[] Own => [$"{_customer}.hr", $"{_customer}.warehouse"];

    private string Foreign => $"{_customer}.other";

    public async Task InitializeAsync()
    {
        foreach (var id in Own.Prepend(Foreign))
        {
            var customer = id == Foreign ? Foreign : _customer;
            var settings = JsonSerializer.Serialize(new { callback_url = "http://127.0.0.1:1/hook", customer, pause = true });
            await _node.OkAsync(HttpMethod.Put, $"/v1/subscriptions/{id}", settings);
            var payload = new
            {
                user = new { id = Learner, name = "A Learner" },
                lesson = new { id = "1", title = id == Own[1] ? null : "Fire Safety" },
                completed_at = "2026-01-01T00:00:00Z",
            };
            await _node.CallAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/events", JsonSerializer.Serialize(payload), "event");
        }

        await Eventually.TrueAsync(
            async () => (await _node.GetAsync($"/v1/subscriptions?customer={_customer}&rejected=true"))
                .GetProperty("subscriptions").GetArrayLength() == 1,
            "the list has the last subscription, and its rejection is stored");
    }

    public Task DisposeAsync() => Task.CompletedTask;

    [Fact]
    public async Task A_search_covers_and_names_only_the_customers_subscriptions()
    {
        var (code, output, error) = await RunAsync("find", Learner, "--customer", _customer);

        Assert.Equal(0, code);
        Assert.Matches($@"(?s)rejected\s+{Own[1]}.*undelivered\s+{Own[0]}", output);
        Assert.Contains($"{Own[0]}, {Own[1]}", error, StringComparison.Ordinal);
        Assert.DoesNotContain(Foreign, output + error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_search_that_runs_out_of_time_continues_only_for_the_same_customer()
    {
        var hurried = ActivatorUtilities.CreateInstance<LearnerFinder>(_node.Services, TimeSpan.Zero);
        var query = new LearnerQuery(new LearnerKey(null, Learner)) { Customer = _customer };
        var found = (await hurried.FindAsync(query, null, default)).Value!;
        var cursor = ScanPosition.Parse(found.Next!);

        Assert.Equal("after", (await hurried.FindAsync(query with { Customer = null }, cursor, default)).Rejection?.Field);
        Assert.Equal("after", (await hurried.FindAsync(query with { Customer = Foreign }, cursor, default)).Rejection?.Field);
        while (found.Next is { } next)
        {
            found = found.Merge((await hurried.FindAsync(query, ScanPosition.Parse(next), default)).Value!);
        }

        Assert.Equal(Own, found.Covered);
        Assert.Equal(Own, found.Events.Select(e => e.Subscription).Order());
    }

    [Theory]
    [InlineData("""{"id":"1","customer":"nobody-has-this-id"}""", HttpStatusCode.NotFound)]
    [InlineData("""{"id":"1","customer":""}""", HttpStatusCode.UnprocessableEntity)]
    [InlineData("""{"id":"1","customer":"a b"}""", HttpStatusCode.UnprocessableEntity)]
    [InlineData("""{"id":"1","customer":"a","subscription":"b"}""", HttpStatusCode.UnprocessableEntity)]
    public async Task An_unknown_or_empty_customer_is_an_error(string body, HttpStatusCode expected)
    {
        var (status, problem) = await _node.CallAsync(HttpMethod.Post, "/v1/learners/search", body);

        Assert.Equal((expected, "customer"), (status, problem.GetProperty("field").GetString()));
    }

    [Fact]
    public async Task An_erasure_in_one_subscription_names_the_customers_others()
    {
        var (_, withSiblings, _) = await RunAsync("erase", Learner, "--subscription", Own[0], "--dry-run");
        var (_, json, _) = await RunAsync("erase", Learner, "--subscription", Own[0], "--dry-run", "--output", "json");
        var (_, alone, _) = await RunAsync("erase", Learner, "--subscription", Foreign, "--dry-run");

        Assert.Matches($"1 other subscription.*{Own[1]}", withSiblings);
        Assert.Equal(Own[1], Assert.Single(JsonElement.Parse(json).GetProperty("siblings").EnumerateArray()).GetString());
        Assert.Matches("not searched", alone);
        Assert.DoesNotContain("customer", alone, StringComparison.Ordinal);
    }

    private Task<(int Code, string Output, string Error)> RunAsync(params string[] arguments) =>
        CommandRunner.RunAsync(["learner", .. arguments, "--url", $"{_node.Http.BaseAddress}"]);
}
