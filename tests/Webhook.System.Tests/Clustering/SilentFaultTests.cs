using Akka.Actor;
using LinqToDB;
using LinqToDB.Data;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;
using Webhook.Persistence;
using static Webhook.Tests.Clustering.TwoNodes;

namespace Webhook.Tests.Clustering;

/// <summary>Machines and links that drop packets. <c>SilentHostTests</c> covers the same faults for single statements.</summary>
public sealed class SilentFaultTests(SharedPostgres postgres) : IClassFixture<SharedPostgres>
{
    [Fact]
    [Trait("Category", "Gate")]
    public async Task Node_that_loses_only_the_database_says_why_it_is_not_ready_and_leaves_its_subscriptions_to_the_other()
    {
        Linux.Require("socket filters");
        var database = await postgres.NewDatabaseAsync();
        using var links = new DatabaseLinks(database);
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 503);
        var setups = Plan(2, database);
        await using LocalNode cut = new(setups[0] with { Database = links.SingleHost }), survivor = new(setups[1]);
        await cut.StartAsync();
        await survivor.StartAsync();
        await QueueEventsAsync(survivor, endpoint);
        var system = cut.Services.GetRequiredService<ActorSystem>();

        links.Silence();

        await Eventually.TrueAsync(async () => (await ReadReadinessAsync(cut)).Contains("Writes have stopped", StringComparison.Ordinal), () => cut.Output);
        await Eventually.TrueAsync(() => system.WhenTerminated.IsCompleted, () => $"the node exits; {cut.Output}", seconds: 60);
        links.First.Restart();
        Assert.Matches("Writes have stopped.*(timed out|cannot connect)", cut.Output);
        Assert.DoesNotContain("table: TaskCanceledException", cut.Output, StringComparison.Ordinal);
        await AwaitMembersAsync(survivor, 1);
        await DeliverAsync(survivor, endpoint);
    }

    [Fact]
    public async Task Node_and_the_primary_go_silent_together_and_the_other_node_takes_over_on_the_standby()
    {
        Linux.Require("socket filters");
        await using var servers = await ServerPair.StartPostgreSqlAsync();
        await servers.StartStandbyAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 503);
        // The survivor has the lower address here, so it also stays if a busy machine delays the promotion.
        var setups = Plan(2, servers.Direct).ConvertAll(s => s with { Database = servers.AddLinks().BothHosts });
        setups = setups.ConvertAll(s => s with { SeedNodes = [setups[1].ContactPoint] });
        using var victim = new NodeProcess(setups[1]);
        await using var survivor = new LocalNode(setups[0]);
        await victim.StartAsync();
        await survivor.StartAsync();
        await QueueEventsAsync(survivor, endpoint);

        victim.Freeze();
        servers.SilencePrimary();
        await servers.PromoteAsync();

        await AwaitMembersAsync(survivor, 1);
        await DeliverAsync(survivor, endpoint);
        Assert.DoesNotContain("back in time", survivor.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task Node_does_not_join_while_its_row_is_locked(string provider)
    {
        await using var joining = await StoredNode.CreateAsync(provider);
        var memberSetup = new NodeSetup { Database = joining.Setup.Database };
        await using var member = new LocalNode(memberSetup with { SeedNodes = [memberSetup.ContactPoint] });
        joining.Setup = joining.Setup with { SeedNodes = [member.ContactPoint] };
        await member.StartAsync();
        var options = member.Services.GetRequiredService<Database>().Options.ConnectionOptions;
        // Like a node of 0.8.0 on MySQL, this connection has no timeout for idle transactions.
        await using (var predecessor = new DataConnection(new DataOptions().UseConnectionString(
            options.ProviderName!, $"{memberSetup.Database!.ConnectionString};Pooling=false")))
        {
            await predecessor.BeginTransactionAsync();
            await predecessor.ExecuteAsync($"INSERT INTO webhook_members (address, seen_at) VALUES ('akka.tcp://webhook@{joining.Setup.ContactPoint}', 0)");

            await joining.StartAsync(health: "is locked");
            Assert.True(await member.HasMembersAsync(1), member.Output);
        }

        await joining.UntilHealthAsync("Healthy");
    }

    private static async Task<string> ReadReadinessAsync(LocalNode node)
    {
        using var response = await node.Api.GetAsync(new Uri("/healthz/ready", UriKind.Relative));
        return response.IsSuccessStatusCode ? "" : await response.Content.ReadAsStringAsync();
    }
}
