using System.Security.Claims;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Security;
using Webhook.Domain;
using Webhook.Domain.Commands;
using static Webhook.Tests.Operations.Callers;

namespace Webhook.Tests.Operations;

[Trait("Category", "Gate")]
public sealed class OperationRunnerTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private const string Url = "https://example.com/hook";

    private static readonly Caller Operator = Staff(ApiRole.Operator);

    [Fact]
    public async Task A_change_is_audited_once_with_the_released_values_of_its_interface()
    {
        await using var node = await ApiNode.StartAsync();
        var (subscriptions, events) = (Get<SubscriptionOperations>(node), Get<EventOperations>(node));
        var view = await CreateAsync(node, "a");
        var invited = Anonymous with { Invitation = new Invitation("b", "ops", 0) };

        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/a/replay", """{"all":true}""");
        await node.OkAsync(HttpMethod.Put, "/v1/subscriptions/a", """{"max_in_flight":2}""");
        await events.ReplayParkedAsync(Operator, "a");
        await events.ReplayParkedAsync(Operator, view);
        await events.CountBetweenAsync(Operator, view, new(DateTimeOffset.UnixEpoch, DateTimeOffset.MaxValue), default);
        await events.ReplayBetweenAsync(
            CustomerOf(view), view, new(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddDays(1)));
        await subscriptions.PauseAsync(CustomerOf(view), view);
        await subscriptions.AcceptInvitationAsync(invited, "b", SettingsChange.None with { CallbackUrl = Url });
        await Assert.ThrowsAsync<TaskCanceledException>(
            () => Get<OperationRunner>(node).RunAsync<SubscriptionView>(Operator, Operation.Cancel, "a", () => throw new TaskCanceledException()));

        string[] expected =
        [
            "loopback|create|a|host: example.com|done",
            "loopback|replay|a|events: 0|done",
            "loopback|change of settings|a|max_in_flight|done",
            "staff|replay|a|events: 0|done",
            "staff|replay of all parked|a|events: 0|done",
            $"{AuditEntry.PortalLink}|replay of a time range|a|"
                + "events: 0; 1970-01-01 00:00 UTC to 1970-01-02 00:00 UTC; finished, link issued by ops|done",
            $"{AuditEntry.PortalLink}|create|b|host: example.com, invitation issued by ops|done",
            "staff|cancel|a||unknown",
        ];
        await Eventually.TrueAsync(async () => (await EntriesAsync()).Contains(expected[^1]), "the last entry is written");
        Assert.Equal(expected, await EntriesAsync());

        async Task<string[]> EntriesAsync() =>
        [
            .. (await node.GetAsync("/v1/audit")).GetProperty("changes").EnumerateArray().Reverse()
                .Select(entry => string.Join(
                    '|',
                    new[] { "by", "change", "subscription", "detail", "result" }
                        .Select(name => entry.GetProperty(name).GetString()))),
        ];
    }

    [Fact]
    public async Task A_customer_cannot_end_a_pause()
    {
        var subscriptions = Get<SubscriptionOperations>(shared.Node);
        var view = await CreateAsync(shared.Node, "op-a");
        var customer = CustomerOf(view);

        await subscriptions.PauseAsync(Operator, view);
        Assert.Equal(CommandRejected.PausedByOperator, (await subscriptions.ResumeAsync(customer, view)).Rejection);
        Assert.Equal(Phase.Idle, (await subscriptions.ResumeAsync(Operator, view)).Value?.Phase);
    }

    [Fact]
    public async Task An_outdated_page_neither_reactivates_a_subscription_nor_reaches_its_next_generation()
    {
        var node = shared.Node;
        var subscriptions = Get<SubscriptionOperations>(node);
        var view = await CreateAsync(node, "outdated");
        var url = SettingsChange.None with { CallbackUrl = Url };

        await node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/outdated");
        Assert.Equal(CommandError.Conflict, (await subscriptions.PutAsync(CustomerOf(view), view, url)).Rejection?.Reason);
        await CreateAsync(node, "outdated");
        Assert.Same(OperationRunner.NotVisible, (await subscriptions.PutAsync(CustomerOf(view), view, url)).Rejection);
        Assert.Same(OperationRunner.NotVisible, (await Get<EventOperations>(node).CompareAsync(CustomerOf(view), view, default)).Rejection);
    }

    [Fact]
    public async Task Helpdesk_troubleshoots_under_its_own_name_but_cannot_end_a_pause()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 500);
        await using var node = await ApiNode.StartAsync("--Webhook:Delivery:Retries=0");
        var (subscriptions, events, helpdesk) = (Get<SubscriptionOperations>(node), Get<EventOperations>(node), Staff(ApiRole.Helpdesk));
        await node.CreateAsync("a", endpoint.Url);
        await node.SendAsync("a", "event-1");
        await node.AwaitAsync("a", view => view.GetProperty("phase").GetString() == "Suspended", "delivery is suspended");
        var view = (await subscriptions.PauseAsync(Operator, "a")).Value!;

        Assert.Contains("operator", (await subscriptions.ResumeAsync(helpdesk, view)).Rejection?.Detail, StringComparison.Ordinal);
        Assert.Null((await events.ReplayParkedAsync(helpdesk, view)).Rejection);
        Assert.Null((await events.ReplayAsync(helpdesk, view, ["event-1"])).Rejection);
        Assert.Null((await events.ReplayBetweenAsync(helpdesk, view, new(DateTimeOffset.UnixEpoch, DateTimeOffset.MaxValue))).Rejection);
        var withLink = new ClaimsPrincipal([.. (await helpdesk.GetUserAsync()).Identities, .. (await CustomerOf(view).GetUserAsync()).Identities]);
        Assert.Null((await subscriptions.TestAsync(new Caller(Via.Dashboard, () => Task.FromResult(withLink)), view)).Rejection);

        Assert.Equal(Phase.Paused, (await subscriptions.ReadAsync(helpdesk, "a")).Value?.View.Phase);
        await Eventually.TrueAsync(async () => (await LatestAsync()).GetProperty("change").GetString() == "test", "the test is audited");
        Assert.Equal("staff", (await LatestAsync()).GetProperty("by").GetString());

        async Task<JsonElement> LatestAsync() =>
            (await node.GetAsync("/v1/audit")).GetProperty("changes").EnumerateArray()
                .DefaultIfEmpty(JsonElement.Parse("""{"change":""}""")).First();
    }

    private static T Get<T>(ApiNode node)
        where T : notnull => node.Services.GetRequiredService<T>();

    private static async Task<SubscriptionView> CreateAsync(ApiNode node, string id)
    {
        await node.CreateAsync(id, Url);
        return (await Get<SubscriptionOperations>(node).ReadAsync(Operator, id)).Value!.View;
    }
}
