using System.Net;
using System.Text.Json;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Tools.Client;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Ingestion;
using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;
using Webhook.Messages;
using Webhook.Persistence;
using Webhook.Tests.Messages;
using static Webhook.Tests.Clustering.TwoNodes;

namespace Webhook.Tests.Clustering;

/// <summary>The lost node is the oldest. Unless a test says otherwise it has the lower address, so the resolver alone would keep it.</summary>
public sealed class EvictionTests(SharedPostgres postgres) : IClassFixture<SharedPostgres>
{
    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task One_of_two_nodes_takes_over_alone(string provider)
    {
        using var folder = new TempFolder();
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 503);
        var setups = Plan(2, await EmptyDatabase.CreateAsync(provider, folder));
        using var victim = new NodeProcess(setups[0]);
        await using var survivor = new LocalNode(setups[1]);
        await victim.StartAsync();
        await survivor.StartAsync();
        await QueueEventsAsync(survivor, endpoint);

        victim.Kill();
        var system = survivor.Services.GetRequiredService<ActorSystem>();
        await Eventually.TrueAsync(() => Akka.Cluster.Cluster.Get(system).State.Unreachable.Count > 0, "the victim is unreachable", seconds: 60);
        // These events are sent only once, so the gateway has to retry those that go to the victim.
        var receipts = Task.WhenAll(Customers.Select(id =>
            system.ActorSelection($"/user/{LessonGateway.Name}").Ask<Receipt>(Lessons.Sample(id, "during"), TimeSpan.FromMinutes(2))));
        await AwaitMembersAsync(survivor, 1);
        Assert.Contains("Evicting member", survivor.Output, StringComparison.Ordinal);
        Assert.All(await receipts, receipt => Assert.IsNotType<Rejected>(receipt));
        await DeliverAsync(survivor, endpoint);
    }

    [Fact]
    public async Task Leaving_node_passes_HTTP_batches_to_another_member()
    {
        using var folder = new TempFolder();
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        var setups = Plan(2, NodeDatabase.Sqlite(folder.File));
        await using LocalNode other = new(setups[0]), leaving = new(setups[1]);
        await other.StartAsync();
        await leaving.StartAsync();
        await QueueEventsAsync(other, endpoint);
        // Another system's shutdown signals the first stage, while the node keeps serving requests.
        using var signal = ActorSystem.Create("signal");
        var gateway = await leaving.Services.GetRequiredService<ActorSystem>()
            .ActorSelection($"/user/{LessonGateway.Name}")
            .ResolveOne(TimeSpan.FromSeconds(30));
        leaving.Services.GetRequiredService<NodeShutdown>().Follow(signal, () => gateway.Tell(LessonGateway.Close.Instance), gateway);
        await CoordinatedShutdown.Get(signal).Run(CoordinatedShutdown.UnknownReason.Instance);

        var payload = JsonSerializer.Deserialize<JsonElement>(LessonPayload.ToRendered(Lessons.Sample(Customers[0], "during")).Payload.Span);
        using var response = await leaving.Api.PostAsJsonAsync(
            "/v1/events", new { events = Customers.Select(id => new { subscription = id, event_id = "during", payload }) });
        var receipts = (await response.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("receipts").EnumerateArray();
        Assert.Equal(Customers.Select(_ => "accepted"), receipts.Select(receipt => receipt.GetProperty("receipt").GetString()));
    }

    [Fact]
    public async Task Leaving_leader_runs_until_the_other_member_knows_that_it_is_exiting()
    {
        using var folder = new TempFolder();
        var setups = Plan(2, NodeDatabase.Sqlite(folder.File));
        // The leader joins last, because the oldest member would wait for its singletons' hand-off anyway.
        setups = setups.ConvertAll(setup => setup with { SeedNodes = [setups[1].ContactPoint] });
        await using var other = new LocalNode(setups[1]);
        await other.StartAsync();
        await using var leader = await ApiNode.StartAsync(folder, AddObservingPhase, [.. setups[0].Arguments(folder.Path)]);
        await AwaitMembersAsync(other, 2);
        var view = Akka.Cluster.Cluster.Get(other.Services.GetRequiredService<ActorSystem>());
        var shutdown = CoordinatedShutdown.Get(leader.System);
        List<MemberStatus> seen = [];
        shutdown.AddTask("observe", "observe", () =>
        {
            seen.AddRange(view.State.Members.Select(member => member.Status));
            return Task.FromResult(Akka.Done.Instance);
        });

        var membership = (IInternalActorRef)await view.System.ActorSelection("/system/cluster/core/daemon")
            .ResolveOne(TimeSpan.FromSeconds(30));

        var exited = shutdown.Run(CoordinatedShutdown.ClrExitReason.Instance);
        await Eventually.TrueAsync(
            () => exited.IsCompleted || view.State.Members[0].Status != MemberStatus.Up, "the leader is leaving");
        // The other member stalls for long enough that a leader which did not wait would exit first.
        membership.Suspend();
        await exited.EndsWithinAsync(TimeSpan.FromSeconds(2));
        membership.Resume();
        await exited;

        Assert.Equal([MemberStatus.Exiting, MemberStatus.Up], seen);

        // The phase comes just before Akka confirms the exit, after which the other member would remove the leader.
        static void AddObservingPhase(IServiceCollection services)
        {
            const string phases = "akka.coordinated-shutdown.phases";
            const string dependencies = $"{phases}.{CoordinatedShutdown.PhaseClusterExitingDone}.depends-on";
            var create = services.Single(service => service.ServiceType == typeof(AkkaConfigurationBuilder));
            services.AddSingleton(provider =>
            {
                var akka = (AkkaConfigurationBuilder)create.ImplementationFactory!(provider);
                var previous = akka.Configuration.Value.GetStringList(dependencies).Single();
                return akka.AddHocon(
                    $"{phases}.observe.depends-on = [{previous}]\n{dependencies} = [observe]", HoconAddMode.Prepend);
            });
        }
    }

    [Fact]
    public async Task Leaving_node_sends_remoting_senders_to_another_member_before_it_hands_off()
    {
        using var folder = new TempFolder();
        var setups = Plan(2, NodeDatabase.Sqlite(folder.File));
        await using LocalNode other = new(setups[0]), leaving = new(setups[1]);
        await other.StartAsync();
        await leaving.StartAsync();
        await AwaitMembersAsync(leaving, 2);
        var system = leaving.Services.GetRequiredService<ActorSystem>();
        var receptionistStopped = ClusterClientReceptionist.Get(system).Underlying.WatchAsync();
        var shutdown = CoordinatedShutdown.Get(system);
        var stoppedBeforeHandOff = false;
        shutdown.AddTask(CoordinatedShutdown.PhaseBeforeClusterShutdown, "observe", async () =>
        {
            await receptionistStopped;
            stoppedBeforeHandOff = Akka.Cluster.Cluster.Get(system).SelfMember.Status == MemberStatus.Up;
            return Akka.Done.Instance;
        });

        await shutdown.Run(CoordinatedShutdown.ClrExitReason.Instance);

        Assert.True(stoppedBeforeHandOff);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Node_that_was_cut_off_from_everything_keeps_its_write_gate_closed_when_it_returns_and_exits()
    {
        var database = await postgres.NewDatabaseAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 503);
        var server = new NpgsqlConnectionStringBuilder(database.ConnectionString);
        // Both nodes listen on another loopback address, and announce that of a relay.
        var setups = Plan(2, database).ConvertAll(
            s => s with { Settings = ["--Webhook:Remoting:HostName=127.0.0.2", "--Webhook:Remoting:PublicHostName=127.0.0.1"] });
        using TcpRelay toDatabase = new(server.Port), toFirst = RelayTo(setups[0]), toSecond = RelayTo(setups[1]);
        TcpRelay[] network = [toDatabase, toFirst, toSecond];
        server.Port = toDatabase.Port;
        await using var cut = new LocalNode(setups[0] with { Database = NodeDatabase.PostgreSql(server.ConnectionString) });
        await using var survivor = new LocalNode(setups[1]);
        await cut.StartAsync();
        await survivor.StartAsync();
        await QueueEventsAsync(survivor, endpoint);
        var system = cut.Services.GetRequiredService<ActorSystem>();
        var gate = cut.Services.GetRequiredService<Database>().WriteGate;

        Array.ForEach(network, relay => relay.IsCut = true);
        Array.ForEach(network, relay => relay.BreakConnections());
        await AwaitMembersAsync(survivor, 1);
        await DeliverAsync(survivor, endpoint);
        // Its own resolver keeps the node, which now believes that it is alone.
        await Eventually.TrueAsync(() => Akka.Cluster.Cluster.Get(system).State.Members.Count == 1, () => $"the resolver decides; {cut.Output}", seconds: 60);
        Assert.False(gate.IsOpen);

        Array.ForEach(network, relay => relay.IsCut = false);
        await Eventually.TrueAsync(() => system.WhenTerminated.IsCompleted, () => $"the node exits; {cut.Output}", seconds: 60);
        Assert.False(gate.IsOpen);
        Assert.Contains("marked this node", cut.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("back in time", cut.Output, StringComparison.Ordinal);
        Assert.True(await survivor.HasMembersAsync(1), survivor.Output);

        static TcpRelay RelayTo(NodeSetup node) => new(node.RemotingPort, new IPEndPoint(IPAddress.Parse("127.0.0.2"), node.RemotingPort));
    }

    [Fact]
    public async Task Node_and_the_primary_fail_together_and_the_other_node_takes_over_on_the_standby()
    {
        await using var primary = await PostgresServer.StartNewAsync();
        await using var standby = await primary.StartSynchronousStandbyAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 503);
        // The survivor has the lower address here, so it also stays if the promotion is slow and the resolver decides.
        var setups = Plan(2, primary.Database);
        setups = setups.ConvertAll(s => s with { SeedNodes = [setups[1].ContactPoint] });
        using var victim = new NodeProcess(setups[1]);
        await using var survivor = new LocalNode(setups[0]);
        await victim.StartAsync();
        await survivor.StartAsync();
        await QueueEventsAsync(survivor, endpoint);

        victim.Kill();
        await primary.FailOverToAsync(standby, TimeSpan.Zero);
        await AwaitMembersAsync(survivor, 1);
        await DeliverAsync(survivor, endpoint);
        var rows = await survivor.Services.GetRequiredService<MemberTable>().ReadAsync(TimeSpan.Zero, CancellationToken.None);
        Assert.EndsWith(victim.ContactPoint, Assert.Single(rows, row => row.MarkedUids is not null).Address, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Saturated_connection_pool_evicts_nobody()
    {
        var database = await postgres.NewDatabaseAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 503);
        var setups = Plan(2, database);
        await using var saturated = new LocalNode(setups[0] with
        {
            Database = NodeDatabase.PostgreSql($"{database.ConnectionString};Maximum Pool Size=2;Application Name=saturated")
        });
        await using var other = new LocalNode(setups[1]);
        await saturated.StartAsync();
        await other.StartAsync();
        await QueueEventsAsync(other, endpoint);

        var pool = saturated.Services.GetRequiredService<Database>();
        await using (LinqToDB.Data.DataConnection first = pool.Connect(), second = pool.Connect())
        {
            await first.OpenDbConnectionAsync(CancellationToken.None);
            await second.OpenDbConnectionAsync(CancellationToken.None);
            var until = await ReadHeartbeatAsync() + (PeerFailure.MinStableAfter.TotalMilliseconds * 1.2);
            await Eventually.TrueAsync(async () => await ReadHeartbeatAsync() > until, () => $"heartbeats continue; {saturated.Output}", seconds: 60);
        }

        await AwaitMembersAsync(other, 2);
        await DeliverAsync(other, endpoint);

        async Task<long> ReadHeartbeatAsync() =>
            (await other.Services.GetRequiredService<MemberTable>().ReadAsync(TimeSpan.Zero, CancellationToken.None))
                .Single(row => row.Address.EndsWith(saturated.ContactPoint, StringComparison.Ordinal)).SeenAt;
    }
}
