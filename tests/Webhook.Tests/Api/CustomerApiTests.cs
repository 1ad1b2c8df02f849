using System.Net;
using System.Text.Json;
using LinqToDB.Data;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Security;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Persistence;
using Webhook.Tests.Operations;

namespace Webhook.Tests.Api;

public sealed class CustomerApiTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private const string Url = "http://127.0.0.1:1/hook";

    private readonly ApiNode _node = shared.Node;
    private readonly string _customer = $"c{Guid.NewGuid():N}";

    private string Id => $"{_customer}.hr";

    private string Path => $"/v1/subscriptions/{Id}";

    [Fact]
    public async Task The_list_and_the_CLI_show_one_customers_subscriptions_with_their_names_and_pauses()
    {
        await PutAsync(Id, new { callback_url = Url, customer = $" {_customer}\n", name = " HR système " });
        await PutAsync($"{_customer}.test", new { callback_url = Url, customer = _customer, event_types = "course.completed" });
        await PutAsync($"{_customer}.other", new { callback_url = Url, customer = $"{_customer}2" });
        Assert.Matches(@"paused_by:? +customer", await RunAsync("customer-pause", Id));

        await Eventually.TrueAsync(
            async () => await ListAsync() is [var hr, _] && hr.TryGetProperty("paused_by", out _), "the list has the pause");
        var lines = (await RunAsync("list", "--customer", _customer)).Trim().Split('\n');
        Assert.Equal(3, lines.Length);
        Assert.Matches($@"^{Id}\s.*\s{_customer}\s+HR système\s+customer", lines[1]);
        var typed = await RunAsync("list", "--customer", _customer, "--type", "course.completed");
        Assert.StartsWith($"{_customer}.test", Assert.Single(typed.Trim().Split('\n')[1..]), StringComparison.Ordinal);
        Assert.DoesNotContain("paused_by", await RunAsync("customer-resume", Id), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("customer", "")]
    [InlineData("customer", "%20")]
    [InlineData("customer", "a%00")]
    [InlineData("type", "course.*")]
    public async Task An_empty_or_invalid_filter_lists_nothing(string field, string value)
    {
        var (status, problem) = await _node.CallAsync(HttpMethod.Get, $"/v1/subscriptions?{field}={value}");

        Assert.Equal((HttpStatusCode.UnprocessableEntity, field), (status, problem.GetProperty("field").GetString()));
    }

    [Theory]
    [InlineData("PUT", "")]
    [InlineData("POST", "/validate")]
    [InlineData("POST", "/dry-run")]
    public async Task A_request_and_its_dry_runs_refuse_to_remove_the_customer(string method, string route)
    {
        await PutAsync(Id, new { callback_url = Url, customer = _customer });

        var (status, problem) = await _node.CallAsync(new HttpMethod(method), Path + route, """{"customer":null}""");

        Assert.Equal((HttpStatusCode.UnprocessableEntity, "customer"), (status, problem.GetProperty("field").GetString()));
    }

    [Fact]
    public async Task Only_a_valid_move_to_another_customer_revokes_the_portal_links()
    {
        var revocations = _node.Services.GetRequiredService<LinkRevocations>();
        await PutAsync(Id, new { callback_url = Url });
        await PutAsync(Id, new { customer = _customer });
        await PutAsync(Id, new { customer = $" {_customer} " });
        var (status, _) = await _node.CallAsync(HttpMethod.Put, Path, """{"customer":"globex","callback_url":"none"}""");
        Assert.Equal((HttpStatusCode.UnprocessableEntity, 0), (status, await revocations.ReadAsync(Id)));

        await PutAsync(Id, new { customer = "globex" });

        Assert.NotEqual(0, await revocations.ReadAsync(Id));
    }

    [Theory]
    [InlineData("POST", "resume", "customer")]
    [InlineData("DELETE", "customer-pause", "operator")]
    public async Task Ending_one_pause_says_that_the_other_still_holds(string method, string route, string remaining)
    {
        await PutAsync(Id, new { callback_url = Url, customer = _customer, pause = true });
        var paused = await _node.OkAsync(HttpMethod.Post, $"{Path}/customer-pause");
        Assert.Equal("""["operator","customer"]""", paused.GetProperty("paused_by").GetRawText());

        foreach (var isRepeated in new[] { false, true })
        {
            var view = await _node.OkAsync(new HttpMethod(method), $"{Path}/{route}");

            Assert.Equal($"""["{remaining}"]""", view.GetProperty("paused_by").GetRawText());
            Assert.Contains(remaining, view.GetProperty("warning").GetString(), StringComparison.Ordinal);
            Assert.Equal(isRepeated, view.TryGetProperty("unchanged", out _));
        }
    }

    [Fact]
    public async Task A_links_holder_pauses_and_resumes_and_helpdesk_cannot_retry_meanwhile()
    {
        await PutAsync(Id, new { callback_url = Url, customer = _customer });
        var operations = _node.Services.GetRequiredService<SubscriptionOperations>();
        var client = _node.Services.GetRequiredService<SubscriptionClient>();
        var view = (await client.AskAsync(new GetSubscription(Id), default)).Value!;

        var paused = await operations.BeginCustomerPauseAsync(Callers.CustomerOf(view), view);
        Assert.Equal([PauseOwner.Customer], paused.Value!.PausedBy);
        var retry = await operations.ResumeAsync(Callers.Staff(ApiRole.Helpdesk), view);
        Assert.Equal(CommandRejected.PausedByCustomer, retry.Rejection);
        Assert.Equal(Phase.Idle, (await operations.EndCustomerPauseAsync(Callers.CustomerOf(view), view)).Value!.Phase);
    }

    // old data: 0.22
    [Fact]
    public async Task The_list_names_a_filters_type_as_the_view_does_also_after_the_refresh_of_an_older_row()
    {
        var expressions = JsonElement.Parse("""{"course.completed":{"filter":"`false`","transformation":null}}""");
        await PutAsync(Id, new { callback_url = Url, customer = _customer, event_types = "course.completed", expressions });
        for (var i = 0; i < 10; i++)
        {
            const string course = """{"type":"course.completed","timestamp":"2026-01-02T03:04:05Z"}""";
            await _node.OkAsync(HttpMethod.Post, $"{Path}/events", course, $"event-{i}");
        }

        var problems = (await _node.GetAsync(Path)).GetProperty("problems")[0].GetProperty("message").GetString();
        Assert.Contains("course.completed", problems, StringComparison.Ordinal);
        await AwaitProblemAsync();

        await _node.Services.GetRequiredService<Database>().WriteAsync(connection => connection.ExecuteAsync(
            $"UPDATE webhook_subscriptions SET details_sequence = NULL, filter_left_out_types = NULL WHERE id = '{Id}'"));
        await _node.Services.GetServices<IHostedService>().OfType<SubscriptionListBackfill>().Single().RunAsync(default);
        await AwaitProblemAsync();

        Task AwaitProblemAsync() => Eventually.TrueAsync(
            async () => await ListAsync() is [var row]
                && $"{row.GetProperty("problems")}".Contains(problems!, StringComparison.Ordinal),
            "the list has the view's problem");
    }

    private Task<JsonElement> PutAsync(string id, object body) =>
        _node.OkAsync(HttpMethod.Put, $"/v1/subscriptions/{id}", JsonSerializer.Serialize(body));

    private async Task<JsonElement[]> ListAsync() =>
        [.. (await _node.GetAsync($"/v1/subscriptions?customer={_customer}")).GetProperty("subscriptions").EnumerateArray()];

    private async Task<string> RunAsync(params string[] arguments)
    {
        var (code, output, error) =
            await CommandRunner.RunAsync(["subscription", .. arguments, "--url", $"{_node.Http.BaseAddress}"]);
        Assert.True(code == 0, error);
        return output;
    }
}
