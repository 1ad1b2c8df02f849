using Akka.Actor;

namespace Webhook.Cluster.Clustering;

/// <summary>
/// Leaves the cluster before the HTTP port closes. A web host normally closes its port first, which would give clients connection
/// errors during the hand-off. Instead, the node reports "not ready", returns 503 for single events, and passes batches to
/// another member.
/// </summary>
internal sealed class GracefulLeaveService(IServiceProvider services) : IHostedLifecycleService
{
    private CoordinatedShutdown? _shutdown;

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken)
    {
        _shutdown = CoordinatedShutdown.Get(services.GetRequiredService<ActorSystem>());
        return Task.CompletedTask;
    }

    // Run is idempotent. If the node was downed, this returns the shutdown that has already started or finished.
    public Task StoppingAsync(CancellationToken cancellationToken) =>
        _shutdown?.Run(CoordinatedShutdown.ClrExitReason.Instance) ?? Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
