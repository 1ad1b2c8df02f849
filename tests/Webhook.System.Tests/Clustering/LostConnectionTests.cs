using System.Collections.Concurrent;
using System.Net;
using Npgsql;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Clustering;

public sealed class LostConnectionTests(SharedPostgres postgres) : IClassFixture<SharedPostgres>
{
    private const int Rounds = 10;
    private const int Senders = 20;

    [Fact]
    public async Task Dropped_database_connections_cause_no_rejections_duplicates_or_shard_restarts()
    {
        var database = await postgres.NewDatabaseAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        var answers = new ConcurrentQueue<HttpStatusCode>();
        await using var node = new LocalNode(new NodeSetup { Database = database });
        await node.StartAsync();
        using var enough = new CancellationTokenSource();
        var sending = Task.WhenAll(Enumerable.Range(0, Senders).Select(sender => SendAsync(sender, enough.Token)));
        for (var round = 0; round < Rounds; round++)
        {
            // Some of the connections are idle and some are busy.
            var target = answers.Count + 100;
            await EndAllAsync(database);
            await Eventually.TrueAsync(
                () => answers.Count >= target || sending.IsCompleted,
                () => $"100 more answers; the node printed:\n{node.Output}",
                seconds: 60);
        }

        await enough.CancelAsync();
        await sending;
        Assert.All(answers, code => Assert.Equal(HttpStatusCode.Accepted, code));
        await Eventually.TrueAsync(
            () => endpoint.Distinct == answers.Count,
            () => $"{answers.Count} events arrive; the node printed:\n{node.Output}",
            seconds: 60);
        Assert.Equal(0, endpoint.Duplicates);
        Assert.DoesNotContain(
            node.Output.Split('\n'),
            line => line.Contains("shard", StringComparison.OrdinalIgnoreCase)
                && line.Contains("restart", StringComparison.OrdinalIgnoreCase));

        // Create a subscription every few events, because each creation writes to the shard's remembered entities.
        async Task SendAsync(int sender, CancellationToken enough)
        {
            for (var i = 0; !enough.IsCancellationRequested; i++)
            {
                var id = $"customer-{sender}-{i / 10}";
                if (i % 10 == 0)
                {
                    using var created = await node.Api.PutAsJsonAsync(
                        $"/v1/subscriptions/{id}", new { callback_url = endpoint.UrlOf(id) }, CancellationToken.None);
                    Assert.True(created.IsSuccessStatusCode, $"{created.StatusCode}: {await created.Content.ReadAsStringAsync(CancellationToken.None)}");
                }

                using var answer = await node.HandOverAsync(id, $"event-{i}");
                answers.Enqueue(answer.StatusCode);
            }
        }
    }

    private static async Task EndAllAsync(NodeDatabase database)
    {
        await using var connection = new NpgsqlConnection($"{database.ConnectionString};Pooling=false");
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(
            "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = current_database() AND pid <> pg_backend_pid()",
            connection);
        await command.ExecuteNonQueryAsync();
    }
}
