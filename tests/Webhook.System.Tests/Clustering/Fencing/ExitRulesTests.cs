using Akka.Actor;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Webhook.Persistence;

namespace Webhook.Tests.Clustering;

public sealed class ExitRulesTests
{
    [Fact]
    public Task A_node_shuts_down_with_an_error_if_an_actor_that_it_needs_stops() => Task.WhenAll(
        ShutsDownWithoutAsync("/system/sharding/subscription"), ShutsDownWithoutAsync("/system/akka.persistence.journal.sql"));

    private static async Task ShutsDownWithoutAsync(string path)
    {
        await using var node = await StoredNode.CreateAsync(DatabaseProvider.Sqlite);
        await node.StartAsync();
        var system = node.Services.GetRequiredService<ActorSystem>();
        var shutdown = CoordinatedShutdown.Get(system);
        system.ActorSelection(path).Tell(PoisonPill.Instance);
        var stopping = node.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        await Eventually.TrueAsync(() => stopping.IsCancellationRequested, () => node.Output);
        Assert.Equal(1, shutdown.ShutdownReason.ExitCode);
        Assert.Contains(path, $"{shutdown.ShutdownReason}", StringComparison.Ordinal);
    }
}
