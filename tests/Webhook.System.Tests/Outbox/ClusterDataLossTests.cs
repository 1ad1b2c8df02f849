using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;
using Webhook.Messages;

namespace Webhook.Tests.Outbox;

/// <summary>The outbox heals a restore and a failover by itself, while its service keeps completing lessons.</summary>
public sealed class ClusterDataLossTests(ServiceDatabases databases) : IClassFixture<ServiceDatabases>
{
    private const string Live = "live";

    /// <summary>Receives nothing before the data loss, so its events can only arrive by being resent.</summary>
    private const string Paused = "paused";

    /// <summary>Subscribes after the backup.</summary>
    private const string Late = "late";

    private static readonly TimeSpan Keep = TimeSpan.FromDays(2);

    [Theory]
    [InlineData(SenderTransport.Remoting)]
    [InlineData(SenderTransport.Http)]
    public async Task Every_committed_lesson_arrives_after_an_old_dump_is_restored_under_load(SenderTransport transport)
    {
        using var folder = new TempFolder();
        await using var server = await PostgresServer.StartNewAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var node = new LocalNode(new NodeSetup { Database = server.Database });
        await node.StartAsync();
        await SubscribeAsync(node, endpoint);
        var database = await databases.NewAsync(ServiceDatabases.PostgreSql, Keep);
        await using var sender = Connect(transport.OptionsFor(node.ContactPoint, node.Setup.Url));
        await using var service = await ServiceInstance.StartAsync(database.Connect, sender, Keep);
        await using var learners = new Learners(database, service, Live, Paused);
        await learners.MoreReceiptsAsync();
        await UntilCurrentAsync(node);

        var (since, dump) = (DateTimeOffset.UtcNow, Path.Combine(folder.Path, "dump"));
        await server.BackUpAsync(dump);
        await node.CreateSubscriptionAsync(Late, endpoint.UrlOf(Late));
        await PostAsync(node, Late, "pause");
        await using var lateLearners = new Learners(database, service, Late);
        await lateLearners.MoreReceiptsAsync();
        await learners.MoreReceiptsAsync();
        await node.StopAsync();
        await server.RestoreAsync(dump);
        await node.RecoverAsync();

        // The nodes reject the late customer's events, which must be resent by name.
        await node.StartAsync();
        await Eventually.TrueAsync(
            async () => await database.ReadAsync("SELECT id FROM lesson_outbox_kept WHERE NOT accepted") is not [],
            "events are rejected as NoSubscription");
        await UntilCurrentAsync(node);
        await learners.MoreReceiptsAsync();
        await Eventually.TrueAsync(
            () => service.Log.Collector.GetSnapshot()
                .Any(line => line.Message.Contains($"{Late} are being rejected", StringComparison.Ordinal)),
            "the log names the lost subscription");
        await lateLearners.StopAsync();
        await learners.StopAsync();
        await database.UntilHandedOverAsync();
        await node.CreateSubscriptionAsync(Late, endpoint.UrlOf(Late));
        Assert.Equal(lateLearners.Committed.Count, await service.Outbox.ResendAsync(since, [Late]));
        await PostAsync(node, Paused, "resume");

        await learners.AllArriveAsync(endpoint);
        await lateLearners.AllArriveAsync(endpoint);
        Assert.Equal(lateLearners.Committed, endpoint.OrderOf(Late));
    }

    [Fact]
    public async Task Every_committed_lesson_arrives_after_a_lagging_standby_is_promoted_and_all_nodes_are_killed()
    {
        await using var server = await PostgresServer.StartNewAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        NodeSetup[] setups = [new() { Database = server.Database }, new() { Database = server.Database }];
        string[] seeds = [.. setups.Select(setup => setup.ContactPoint)];
        using var first = new NodeProcess(setups[0] with { SeedNodes = seeds });
        using var second = new NodeProcess(setups[1] with { SeedNodes = seeds });
        await Task.WhenAll(first.StartAsync(), second.StartAsync());
        await SubscribeAsync(first, endpoint);
        var database = await databases.NewAsync(ServiceDatabases.PostgreSql, Keep);
        await using var sender = Connect(new LessonEventSenderOptions { ContactPoints = seeds });
        await using var service = await ServiceInstance.StartAsync(database.Connect, sender, Keep);
        await using var learners = new Learners(database, service, Live, Paused);
        await learners.MoreReceiptsAsync();

        await UntilCurrentAsync(first);
        await using var standby = await server.StartStandbyAsync();
        await learners.MoreReceiptsAsync();
        await standby.StopAsync();
        await learners.MoreReceiptsAsync();
        first.Kill();
        second.Kill();
        await Task.WhenAll(first.ExitedAsync(), second.ExitedAsync());
        await server.FailOverToAsync(standby, TimeSpan.Zero);
        await Task.WhenAll(first.StartAsync(), second.StartAsync());
        await learners.MoreReceiptsAsync();
        await learners.StopAsync();
        await PostAsync(first, Paused, "resume");

        await learners.AllArriveAsync(endpoint);
    }

    private static Task UntilCurrentAsync(INode node) => Eventually.TrueAsync(
        async () =>
        {
            using var response = await node.Api.GetAsync(new Uri("/v1/outboxes", UriKind.Relative));
            return (await response.Content.ReadAsStringAsync()).Contains("\"current\"", StringComparison.Ordinal);
        },
        "the outbox is current",
        seconds: 90);

    private static LessonEventSender Connect(LessonEventSenderOptions options)
    {
        options.LongestWait = TimeSpan.FromSeconds(2);
        return LessonEventSender.Connect(options);
    }

    private static async Task SubscribeAsync(INode node, ScriptedEndpoint endpoint)
    {
        await node.CreateSubscriptionAsync(Live, endpoint.UrlOf(Live));
        await node.CreateSubscriptionAsync(Paused, endpoint.UrlOf(Paused));
        await PostAsync(node, Paused, "pause");
    }

    /// <summary>Retries, because the subscription's shard may still be moving to a node that just joined.</summary>
    private static Task PostAsync(INode node, string subscription, string action) => Eventually.TrueAsync(
        async () =>
        {
            using var response = await node.Api.PostAsync(new Uri($"/v1/subscriptions/{subscription}/{action}", UriKind.Relative), null);
            return response.IsSuccessStatusCode;
        },
        $"{action} succeeds for {subscription}");

    /// <summary>Keeps committing one lesson for each subscription.</summary>
    private sealed class Learners : IAsyncDisposable
    {
        private readonly ServiceDatabase _database;
        private readonly string[] _subscriptions;
        private readonly Task _committing;
        private volatile bool _isStopping;

        public Learners(ServiceDatabase database, ServiceInstance service, params string[] subscriptions)
        {
            (_database, _subscriptions) = (database, subscriptions);
            _committing = Task.Run(async () =>
            {
                while (!_isStopping)
                {
                    var eventId = $"event-{Committed.Count}";
                    await database.CommitAsync(service.Outbox, subscriptions.Select(id => Lessons.Sample(id, eventId)));
                    Committed.Add(eventId);
                    await Task.Delay(200);
                }
            });
        }

        /// <summary>The event ids, which all subscriptions share. Read them only after <see cref="StopAsync"/>.</summary>
        public List<string> Committed { get; } = [];

        public async Task MoreReceiptsAsync()
        {
            var query = $"SELECT id FROM lesson_outbox_kept WHERE subscription_id = '{_subscriptions[^1]}'";
            var target = (await _database.ReadAsync(query)).Count + 5;
            await Eventually.TrueAsync(async () => (await _database.ReadAsync(query)).Count >= target, "more events have a receipt", seconds: 60);
        }

        public Task AllArriveAsync(ScriptedEndpoint endpoint)
        {
            var missing = _subscriptions.SelectMany(id => Committed.Where(eventId => !endpoint.Has(id, eventId)).Select(eventId => $"{id} {eventId}"));
            return Eventually.TrueAsync(() => !missing.Any(), () => $"every lesson arrives; missing: {string.Join(", ", missing)}", seconds: 60);
        }

        public Task StopAsync()
        {
            _isStopping = true;
            return _committing;
        }

        public async ValueTask DisposeAsync() => await StopAsync();
    }
}
