using Microsoft.Extensions.Logging;
using Webhook.Harness.Nodes;
using Webhook.Messages;
using Webhook.Outbox;
using Webhook.Tests.Outbox;
using Webhook.Tests.Released;

namespace Webhook.Tests.Upgrades;

public sealed class ReleasedNodeCheckpointTests(SharedPostgres postgres, ServiceDatabases databases)
    : IClassFixture<SharedPostgres>, IClassFixture<ServiceDatabases>
{
    private const string Id = "customer-1";

    [Fact]
    public async Task Outbox_sends_to_nodes_without_checkpoints_says_so_once_and_starts_checking_when_the_last_of_them_has_left()
    {
        var database = await postgres.NewDatabaseAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        NodeSetup[] setups = [new() { Database = database }, new() { Database = database }];
        string[] seeds = [.. setups.Select(setup => setup.ContactPoint)];
        using var old = new NodeProcess(setups[0] with { SeedNodes = seeds, Program = await ReleasedNode.ProgramOfAsync("0.6.0") });
        await old.StartAsync();
        await old.CreateSubscriptionAsync(Id, endpoint.UrlOf(Id));

        var keep = TimeSpan.FromDays(2);
        var lessons = await databases.NewAsync(ServiceDatabases.Sqlite, keep);
        await using var sender = LessonEventSender.Connect(new LessonEventSenderOptions { ContactPoints = seeds });
        await using var service = await ServiceInstance.StartAsync(
            lessons.Connect, sender, keep, times: DispatchTimes.Default with { CheckpointInterval = TimeSpan.FromMilliseconds(500) });
        await SendAsync("released");
        await Eventually.TrueAsync(() => Warnings().Any(), "the outbox says that it cannot detect losses", seconds: 60);

        await using var current = new LocalNode(setups[1] with { SeedNodes = seeds });
        await current.StartAsync();
        await SendAsync("mixed");
        Assert.Contains($"Upgrade akka.tcp://webhook@127.0.0.1:{old.Setup.RemotingPort}", await ListAsync(), StringComparison.Ordinal);

        old.Terminate();
        await old.ExitedAsync();
        await Eventually.TrueAsync(async () => (await ListAsync()).Contains("\"current\"", StringComparison.Ordinal), "the outbox is current", seconds: 90);
        Assert.Contains("cannot detect", Assert.Single(Warnings()), StringComparison.Ordinal);

        IEnumerable<string> Warnings() => service.Log.Collector.GetSnapshot().Where(line => line.Level >= LogLevel.Warning).Select(line => line.Message);

        async Task SendAsync(string eventId)
        {
            await lessons.CommitAsync(service.Outbox, Lessons.Sample(Id, eventId));
            await Eventually.TrueAsync(() => endpoint.Has(Id, eventId), $"{eventId} arrives", seconds: 90);
        }

        async Task<string> ListAsync()
        {
            using var response = await current.Api.GetAsync(new Uri("/v1/outboxes", UriKind.Relative));
            return await response.Content.ReadAsStringAsync();
        }
    }
}
