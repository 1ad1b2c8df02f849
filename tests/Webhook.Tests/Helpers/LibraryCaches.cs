using System.Reflection;
using Akka.Actor;
using Akka.Remote;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using Webhook.Persistence;

namespace Webhook.Tests;

/// <summary>
/// Keeps libraries' caches from holding stopped nodes. Tests start hundreds of nodes in one process, whose garbage collections
/// would otherwise take seconds.
/// </summary>
internal static class LibraryCaches
{
    private const BindingFlags Private = BindingFlags.Instance | BindingFlags.NonPublic;

    public static async Task StopAndReleaseAsync(this IHost node)
    {
        var system = node.Services.GetRequiredService<ActorSystem>();
        var database = node.Services.GetService<Database>();
        await node.StopAsync();
        await ((IAsyncDisposable)node).DisposeAsync();
        system.ReleaseOnTermination();
        if (database is not null)
        {
            // linq2db keeps the interceptors of the database that first ran a query, and these two lead on to the node.
            database.Log = NullLogger.Instance;
            database.WriteGate.HasPeers = static () => true;
        }
    }

    /// <summary>Akka never disposes remoting's thread-local cache, so every thread that has used it holds the system.</summary>
    public static ActorSystem ReleaseOnTermination(this ActorSystem system)
    {
        var provider = ((ExtendedActorSystem)system).Provider;
        var cache = typeof(RemoteActorRefProvider).GetField("_actorRefResolveThreadLocalCache", Private)!.GetValue(provider)!;
        var threadLocal = (IDisposable)cache.GetType().GetField("_current", Private)!.GetValue(cache)!;
        system.WhenTerminated.ContinueWith(_ => threadLocal.Dispose(), TaskScheduler.Default);
        return system;
    }
}
