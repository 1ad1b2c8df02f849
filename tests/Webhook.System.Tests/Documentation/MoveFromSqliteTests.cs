using System.Text.Json;
using LinqToDB.Data;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Security;
using Webhook.Harness.Nodes;
using Webhook.Persistence;

namespace Webhook.Tests.Documentation;

public sealed class MoveFromSqliteTests
{
    private static readonly string[] Customers = ["live", "paused"];

    [Fact]
    public async Task Customers_notice_only_a_delay_when_a_busy_node_moves_to_a_cluster_and_the_copy_is_killed_once()
    {
        using var shell = new OperatorShell();
        var file = Path.Combine(shell.DataFolder, "webhook.db");
        var command = OperatorShell.Block("databases.md", "env -C /etc/webhook /opt/webhook/webhook database copy");
        var target = await new SharedPostgres().NewDatabaseAsync();
        (shell.Variables["Webhook__Persistence__Provider"], shell.Variables["Webhook__Persistence__ConnectionString"]) = target;
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        using var old = new NodeProcess(new NodeSetup { Database = NodeDatabase.Sqlite(file) });
        await old.StartAsync();
        foreach (var id in Customers)
        {
            await old.CreateSubscriptionAsync(id, endpoint.UrlOf(id), authorization: "Bearer their-token");
        }

        await PostAsync(old, "paused/pause");
        var link = new Uri((await PostAsync(old, "live/link")).GetProperty("link").GetString()!);
        await using var service = await BusyService.StartAsync(old.ContactPoint);
        service.StartLessons(Customers);
        await endpoint.CountAsync(5);
        Assert.Contains("Stop the node", (await shell.TryAsync(command)).Error, StringComparison.Ordinal);
        old.Terminate();
        await old.ExitedAsync();

        await shell.RunAsync("webhook database migrate");
        await KillCopyAfterTheJournalAsync(file, target);
        await using var first = new LocalNode(old.Setup with { Database = target, SeedNodes = [old.ContactPoint] });
        var waiting = first.StartAsync();
        await Eventually.TrueAsync(() => first.Output.Contains("will start when", StringComparison.Ordinal), () => first.Output);
        await service.MoreLessonsAsync();
        Assert.Contains("The copy is complete.", await shell.RunAsync(command), StringComparison.Ordinal);
        Directory.Delete(shell.DataFolder, recursive: true);
        await using var second = new LocalNode(new NodeSetup { Database = target, SeedNodes = [old.ContactPoint] });
        await using var third = new LocalNode(new NodeSetup { Database = target, SeedNodes = [old.ContactPoint] });
        await Task.WhenAll(waiting, second.StartAsync(), third.StartAsync());
        await service.MoreLessonsAsync();
        await service.StopLessonsAsync();
        await PostAsync(third, "paused/resume");

        var committed = Customers.Sum(id => service.EventsOf(id).Count);
        await Eventually.TrueAsync(() => endpoint.Distinct == committed, "all events arrive");
        Assert.All(Customers, id => Assert.Equal(
            service.EventsOf(id).Select((eventId, i) => $"{i + 1} {eventId} Bearer their-token"),
            endpoint.All.Where(post => post.Subscription == id)
                .Select(post => $"{post.Headers["webhook-sequence"]} {post.WebhookId} {post.Headers["Authorization"]}")));
        Assert.NotNull(first.Services.GetRequiredService<CustomerLinks>().Decrypt(link.Fragment[1..]));
    }

    private static async Task KillCopyAfterTheJournalAsync(string file, NodeDatabase target)
    {
        await using var blocker = Database.Open(target.Provider, target.ConnectionString).Connect();
        await blocker.BeginTransactionAsync();
        await blocker.ExecuteAsync("SET LOCAL idle_in_transaction_session_timeout = 0; LOCK snapshot IN SHARE MODE");
        using var copy = new NodeProcess(new NodeSetup { Database = target, Command = ["database", "copy", "--from", file] });
        await copy.StartAsync(untilReady: false);
        await Eventually.TrueAsync(() => copy.Output.Contains("100%", StringComparison.Ordinal), () => copy.Output);
        copy.Kill();
        await copy.ExitedAsync();
    }

    private static async Task<JsonElement> PostAsync(INode node, string path)
    {
        using var response = await node.Api.PostAsync(new Uri($"/v1/subscriptions/{path}", UriKind.Relative), null);
        return await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>();
    }
}
