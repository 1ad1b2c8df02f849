using System.Net;
using System.Net.Http.Headers;
using System.Security.Claims;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Security;
using Webhook.Messages;
using Webhook.Persistence;

namespace Webhook.Tests.Api;

public sealed class OutboxApiTests(KeyedNode keyed) : IClassFixture<KeyedNode>
{
    private const string Noon = "2026-03-01T12:00:00Z";

    [Theory]
    [InlineData(SenderTransport.Remoting)]
    [InlineData(SenderTransport.Http)]
    [Trait("Category", "Gate")]
    public async Task Sender_key_reads_and_writes_a_checkpoint_that_the_library_sees_too_but_cannot_list_outboxes(SenderTransport transport)
    {
        var outbox = $"lessons-{transport}";
        var route = $"/v1/outboxes/{outbox}/checkpoint";
        var node = AsSender();
        var read = await node.GetAsync(route);
        Assert.Equal(JsonValueKind.Null, read.GetProperty("checkpoint").ValueKind);
        var epoch = read.GetProperty("epoch").GetString()!;
        await node.OkAsync(HttpMethod.Put, route, $$"""{"time":"{{Noon}}","epoch":"{{epoch}}"}""");
        var (status, problem) = await node.CallAsync(HttpMethod.Put, route, """{"time":"2027-01-01T00:00:00Z","epoch":"former"}""");
        Assert.Equal((HttpStatusCode.Conflict, "epoch"), (status, problem.GetProperty("field").GetString()));
        Assert.Equal(HttpStatusCode.Forbidden, (await node.CallAsync(HttpMethod.Get, "/v1/outboxes")).Status);

        await using var sender = LessonEventSender.Connect(transport.OptionsFor(node.Address, node.Http.BaseAddress!, KeyedNode.SenderKey));
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        var written = new Checkpoint(new DateTimeOffset(2026, 3, 1, 12, 0, 0, TimeSpan.Zero), epoch);
        Assert.Equal(new CheckpointState(epoch, written), await sender.ReadCheckpointAsync(outbox, timeout.Token));
        Assert.False(await sender.WriteCheckpointAsync(outbox, written with { Epoch = "former" }, timeout.Token));
        var next = new Checkpoint(written.Time.AddMilliseconds(1_234), epoch, Resending: 7, Incomplete: true);
        Assert.True(await sender.WriteCheckpointAsync(outbox, next, timeout.Token));
        Assert.Equal(new CheckpointState(epoch, next), await sender.ReadCheckpointAsync(outbox, timeout.Token));
        Assert.Equal(new CheckpointState(epoch), await sender.ReadCheckpointAsync("unused", timeout.Token));
        await Assert.ThrowsAsync<CheckpointException>(() => sender.ReadCheckpointAsync("not an id", timeout.Token));
    }

    [Theory]
    [InlineData("a%20b", $$"""{"time":"{{Noon}}","epoch":"e"}""", "id")]
    [InlineData("a", """{"time":"noon","epoch":"e"}""", "time")]
    [InlineData("a", $$"""{"time":"{{Noon}}"}""", "epoch")]
    [InlineData("a", $$"""{"time":"{{Noon}}","epoch":"e","resending":-1}""", "resending")]
    [InlineData("a", $$"""{"time":"{{Noon}}","epoch":"e","resending":1.5}""", "resending")]
    [InlineData("a", $$"""{"time":"{{Noon}}","epoch":"e","incomplete":"no"}""", "incomplete")]
    [Trait("Category", "Gate")]
    public async Task Invalid_checkpoint_is_rejected_with_its_field(string id, string body, string field)
    {
        var (status, problem) = await AsSender().CallAsync(HttpMethod.Put, $"/v1/outboxes/{id}/checkpoint", body);
        Assert.Equal((HttpStatusCode.UnprocessableEntity, field), (status, problem.GetProperty("field").GetString()));
    }

    [Fact]
    public async Task Command_calls_an_outbox_current_only_once_it_has_resent_everything_also_with_delivery_off()
    {
        using var folder = new TempFolder();
        await using (var before = await ApiNode.StartAsync(folder))
        {
            await WriteAsync(before, "a-behind");
        }

        await using var node = await ApiNode.StartAsync(folder, "--Webhook:Delivery:Enabled=false");
        await WriteAsync(node, "b-resending", resending: 7);
        await WriteAsync(node, "c-incomplete", incomplete: true);
        await WriteAsync(node, "d-current");

        var json = await CommandRunner.RunAsync("outbox", "list", "--output", "json", "--url", $"{node.Http.BaseAddress}");
        Assert.Equal(
            ["behind", "resending", "incomplete", "current"],
            JsonSerializer.Deserialize<JsonElement>(json.Output).GetProperty("outboxes").EnumerateArray().Select(o => o.GetProperty("status").GetString()));
        Assert.Matches(
            @"b-resending\s+resending\s+7\s+2026-03-01",
            (await CommandRunner.RunAsync("outbox", "list", "--url", $"{node.Http.BaseAddress}")).Output);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Silent_outbox_is_reported_only_to_staff_until_an_operator_retires_it()
    {
        var node = AsSender();
        await WriteAsync(node, "stopped");
        Assert.Equal(HttpStatusCode.Forbidden, (await node.CallAsync(HttpMethod.Post, "/v1/outboxes/stopped/retire")).Status);
        node.Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", KeyedNode.OperatorKey);
        await node.Services.GetRequiredService<Database>().ExecuteAsync(
            $"UPDATE webhook_checkpoints SET updated_at = updated_at - {TimeSpan.TicksPerHour} WHERE outbox = 'stopped'", []);

        Assert.Matches(@"(?s)stopped\s+silent.*true\s+false.*silent since .*60 min", await RunAsync("outbox", "list"));
        Assert.Matches("stopped.*silent", await RunAsync("learner", "find", "ann@example.com"));
        await node.CreateAsync("returning", "https://example.com/hook");
        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/returning/pause");
        await node.SendAsync("returning", "earlier");
        Assert.Matches("(?s)earlier.*stopped.*silent", await RunAsync("learner", "find", "--id", "1"));
        var session = CustomerSession.Create(new CustomerLink("a", 1, "ops", 0), DateTimeOffset.MaxValue, DateTimeOffset.UtcNow);
        var customer = new Caller(Via.Dashboard, () => Task.FromResult(new ClaimsPrincipal(session)));
        Assert.Null(await node.Services.GetRequiredService<ClusterOperations>().DescribeSilentOutboxesAsync(customer, default));

        Assert.StartsWith("Retired", await RunAsync("outbox", "retire", "stopped"), StringComparison.Ordinal);

        Assert.Matches(@"stopped\s+current.*false\s+true", await RunAsync("outbox", "list"));
        Assert.DoesNotMatch("stopped.*silent", await RunAsync("learner", "find", "ann@example.com"));
        await Eventually.TrueAsync(
            async () => $"{await node.GetAsync("/v1/audit")}".Contains("retire", StringComparison.Ordinal),
            "the change is audited");
        Assert.Matches(@"ops\s+retire an outbox.*stopped", await RunAsync("audit", "list"));

        async Task<string> RunAsync(params string[] command)
        {
            var (_, output, error) = await CommandRunner.RunAsync(
                [.. command, "--url", $"{node.Http.BaseAddress}", "--key", KeyedNode.OperatorKey]);
            return output + error;
        }
    }

    private static async Task WriteAsync(ApiNode node, string id, int resending = 0, bool incomplete = false)
    {
        var route = $"/v1/outboxes/{id}/checkpoint";
        var epoch = (await node.GetAsync(route)).GetProperty("epoch").GetString();
        await node.OkAsync(HttpMethod.Put, route, JsonSerializer.Serialize(new { time = Noon, epoch, resending, incomplete }));
    }

    private ApiNode AsSender()
    {
        keyed.Node.Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", KeyedNode.SenderKey);
        return keyed.Node;
    }
}
