using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using LinqToDB.Data;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Subscriptions.Learners;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Harness.Nodes;
using Webhook.Messages;
using Webhook.Persistence;

namespace Webhook.Tests.Persistence;

/// <summary>After an erasure, a node rewrites its SQLite file, which blocks all other writes.</summary>
public sealed class SqliteRewriteTests
{
    private static readonly TimeSpan RewriteTime = TimeSpan.FromSeconds(15);

    [Fact]
    public async Task Rewrite_of_15_seconds_delays_receipts_but_restarts_no_shard()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        using var log = new LogLines();
        await using var node = await ApiNode.StartAsync(
            null, services => services.AddSingleton<ILoggerProvider>(log), "--Webhook:Cluster:PassivateAfter=00:00:01");
        await node.CreateAsync("acme", endpoint.Url);
        // Waking a passivated subscription is a write by its shard.
        await Eventually.TrueAsync(async () => !await IsRunningAsync(node, "acme"), "the subscription is passivated");
        var database = node.Services.GetRequiredService<Database>();
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var rewrite = database.SqliteWrites.RunAsync(
            _ =>
            {
                // Like VACUUM, this also holds the file's write lock.
                using var connection = database.OpenSqlite();
                using var transaction = connection.BeginTransaction();
                started.SetResult();
                Thread.Sleep(RewriteTime);
            },
            CancellationToken.None);
        await await Task.WhenAny(started.Task, rewrite);

        await Eventually.TrueAsync(() => TrySendAsync(node, "acme"), "the event is accepted");

        Assert.True(rewrite.IsCompletedSuccessfully);
        await endpoint.CountAsync(1);
        Assert.DoesNotContain(log, line => Regex.IsMatch(line, "write timed out|shard.*restart", RegexOptions.IgnoreCase));
    }

    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task Only_an_embedded_database_gives_sharding_the_timeout_of_the_journal(string provider)
    {
        using var folder = new TempFolder();
        var database = await EmptyDatabase.CreateAsync(provider, folder);
        await using var node = await ApiNode.StartAsync(
            $"--Webhook:Persistence:Provider={provider}", $"--Webhook:Persistence:ConnectionString={database.ConnectionString}");

        const string Setting = "akka.cluster.sharding.updating-state-timeout";
        var config = node.System.Settings.Config;
        var expected = provider == DatabaseProvider.Sqlite
            ? config.GetTimeSpan("akka.persistence.journal.sql.circuit-breaker.call-timeout")
            : ClusterSharding.DefaultConfig().GetTimeSpan(Setting);
        Assert.Equal(expected, config.GetTimeSpan(Setting));
    }

    [Fact]
    public async Task A_cluster_on_SQLite_keeps_the_short_sharding_timeout_that_its_failover_needs()
    {
        var port = Ports.Free();
        await using var node = await ApiNode.StartAsync(
            $"--Webhook:Remoting:Port={port}", $"--Webhook:Cluster:SeedNodes:0=akka.tcp://webhook@127.0.0.1:{port}");

        var timeout = node.System.Settings.Config.GetTimeSpan("akka.cluster.sharding.updating-state-timeout");
        Assert.Equal(TimeSpan.FromSeconds(5), timeout);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("acme")]
    [Trait("Category", "Gate")]
    public async Task Neither_an_erasure_nor_its_repeat_is_confirmed_until_the_rewrite_has_finished(string? scope)
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var node = await ApiNode.StartAsync();
        await node.CreateAsync("acme", endpoint.Url);
        await node.SendAsync("acme", "e1");
        var database = node.Services.GetRequiredService<Database>();
        // An open read keeps the rewritten pages from replacing the old ones. Each VACUUM increments the schema version.
        await using var reader = database.Connect();
        await reader.ExecuteAsync("BEGIN");
        var version = await reader.ExecuteAsync<long>("PRAGMA schema_version");

        var erasure = node.OkAsync(HttpMethod.Post, "/v1/erasures", """{"email":"sample@example.com"}""");
        await Eventually.TrueAsync(
            async () => await database.ReadAsync(other => other.ExecuteAsync<long>("PRAGMA schema_version")) > version,
            "the rewritten pages are in the WAL");
        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/acme/pause");
        var withoutTime = ActivatorUtilities.CreateInstance<LearnerErasure>(node.Services, TimeSpan.Zero);
        var repeat = await RepeatAsync(after: null);
        for (var i = 0; i < 3; i++)
        {
            Assert.Empty(repeat.Events);
            Assert.NotNull(repeat.Next);
            repeat = await RepeatAsync(ScanPosition.Parse(repeat.Next));
        }

        Assert.False(erasure.IsCompleted);
        await reader.ExecuteAsync("ROLLBACK");
        Assert.Single((await erasure).GetProperty("events").EnumerateArray());
        Assert.NotNull(repeat.Next);
        Assert.Null((await RepeatAsync(ScanPosition.Parse(repeat.Next))).Next);

        async Task<Erasure> RepeatAsync(ScanPosition? after)
        {
            var learner = new LearnerKey("sample@example.com", null);
            var result = await withoutTime.RunAsync(learner, scope, after, isDryRun: false, _ => Task.CompletedTask, default);
            Assert.False(result.IsRejected);
            return result.Value;
        }
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Erasure_reports_a_failed_rewrite_and_succeeds_once_the_file_is_free()
    {
        await using var node = await ApiNode.StartAsync();
        var erasure = ActivatorUtilities.CreateInstance<LearnerErasure>(node.Services, TimeSpan.FromMinutes(3));
        var learner = new LearnerKey("sample@example.com", null);
        await using var reader = node.Services.GetRequiredService<Database>().Connect();
        await reader.ExecuteAsync("BEGIN");
        await reader.ExecuteAsync<long>("PRAGMA schema_version");

        var blocked = await erasure.RunAsync(learner, null, null, isDryRun: false, _ => Task.CompletedTask, default);

        Assert.True(blocked.IsRejected);
        Assert.Equal(CommandError.Unavailable, blocked.Rejection.Reason);
        Assert.Contains("rewritten", blocked.Rejection.Detail, StringComparison.Ordinal);

        await reader.ExecuteAsync("ROLLBACK");
        var repeated = await erasure.RunAsync(learner, null, null, isDryRun: false, _ => Task.CompletedTask, default);

        Assert.False(repeated.IsRejected);
        Assert.Null(repeated.Value.Next);
    }

    private static async Task<bool> IsRunningAsync(ApiNode node, string id)
    {
        var region = node.Services.GetRequiredService<IRequiredActor<SubscriptionActor>>().ActorRef;
        var state = await region.Ask<CurrentShardRegionState>(GetShardRegionState.Instance, TimeSpan.FromSeconds(30));
        return state.Shards.Any(shard => shard.EntityIds.Contains(id));
    }

    private static async Task<bool> TrySendAsync(ApiNode node, string id)
    {
        var payload = Encoding.UTF8.GetString(LessonPayload.Render(Lessons.Sample(id, "e1")));
        var (status, _) = await node.CallAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/events", payload, "e1");
        return status is HttpStatusCode.Accepted or HttpStatusCode.OK;
    }
}
