using System.Net;
using System.Net.Sockets;
using LinqToDB.Data;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Persistence;

namespace Webhook.Tests.Api;

[Trait("Category", "Gate")]
public sealed class DatabaseFaultTests
{
    [Fact]
    public async Task Missing_tables_return_a_retryable_503_that_names_the_fix()
    {
        await using var node = await ApiNode.StartAsync();
        await node.CreateAsync("customer-1", "https://example.com/hook");
        await ExecuteAsync(node, $"ALTER TABLE {SubscriptionListTable.Name} RENAME TO away");
        await ExecuteAsync(node, "ALTER TABLE journal RENAME TO journal_away");
        foreach (var path in new[]
        {
            "/v1/subscriptions",
            "/v1/subscriptions/customer-1/events?state=delivered",
            "/v1/subscriptions/customer-1/events/event-1"
        })
        {
            using var answer = await node.Http.GetAsync(new Uri(path, UriKind.Relative));
            Assert.Equal((path, HttpStatusCode.ServiceUnavailable), (path, answer.StatusCode));
            Assert.NotNull(answer.Headers.RetryAfter);
            Assert.Contains("database migrate", await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        }

        using var statement = await node.Http.GetAsync(new Uri("/subscriptions/customer-2/statement/2026/1", UriKind.Relative));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, statement.StatusCode);
        await ExecuteAsync(node, "ALTER TABLE journal_away RENAME TO journal");
        await ExecuteAsync(node, $"ALTER TABLE away RENAME TO {SubscriptionListTable.Name}");
        await node.GetAsync("/v1/subscriptions");
    }

    [Fact]
    public void Unresolvable_or_unresponsive_host_is_a_database_error_but_a_programming_error_is_not()
    {
        Assert.True(Database.IsFault(new SocketException((int)SocketError.HostNotFound)));
        Assert.True(Database.IsFault(new TimeoutException()));
        Assert.True(Database.IsFault(new Npgsql.NpgsqlException()));
        Assert.False(Database.IsFault(new InvalidOperationException()));
        Assert.False(Database.IsFault(new OperationCanceledException()));
    }

    private static async Task ExecuteAsync(ApiNode node, string statement)
    {
        await using var connection = node.Services.GetRequiredService<Database>().Connect();
        await connection.ExecuteAsync(statement);
    }
}
