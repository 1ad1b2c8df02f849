using System.Collections.Concurrent;
using System.Net;

namespace Webhook.Delivery;

/// <summary>
/// Asks the system's resolver, which blocks whoever asks (on Unix the runtime, too, only hides that on a thread of the pool), and
/// for as long as its name servers are silent. So it is asked on threads that nothing else needs, and once for all who want the
/// same name.
/// </summary>
public sealed class SystemNameResolver : INameResolver
{
    /// <summary>A process may not have threads without end.</summary>
    private const int ThreadsAtMost = 4_096;

    private static readonly TimeSpan Idle = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<string, Lazy<Task<IPAddress[]>>> _underWay = new(StringComparer.OrdinalIgnoreCase);
    private readonly Func<string, IPAddress[]> _ask;
    private readonly DedicatedThreadTaskScheduler _threads;

    /// <summary>A resolver for as many names at once as there may be POSTs.</summary>
    /// <param name="options">Say how many POSTs there may be.</param>
    public SystemNameResolver(DeliveryOptions options)
        : this(Dns.GetHostAddresses, DeliveryLimiter.MostInFlight(options.MaxInFlightPerNode))
    {
    }

    /// <summary>The same with a resolver of the caller's.</summary>
    internal SystemNameResolver(Func<string, IPAddress[]> ask, int namesAtOnce)
    {
        _ask = ask;
        // A POST that is given up leaves its thread behind until the resolver gives up, too.
        _threads = new DedicatedThreadTaskScheduler(Math.Min(2 * namesAtOnce, ThreadsAtMost), "names", Idle);
    }

    /// <inheritdoc />
    public Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancellation) =>
        _underWay.GetOrAdd(host, static (host, self) => new Lazy<Task<IPAddress[]>>(() => self.AskAsync(host)), this)
            .Value.WaitAsync(cancellation);

    private Task<IPAddress[]> AskAsync(string host)
    {
        try
        {
            return _threads.RunAsync(() => Ask(host));
        }
        catch
        {
            _underWay.TryRemove(host, out _);
            throw;
        }
    }

    private IPAddress[] Ask(string host)
    {
        try
        {
            return _ask(host);
        }
        finally
        {
            _underWay.TryRemove(host, out _);
        }
    }
}

/// <summary>Finds the addresses of a host name.</summary>
public interface INameResolver
{
    /// <summary>All addresses of <paramref name="host"/>.</summary>
    /// <exception cref="System.Net.Sockets.SocketException">The name is not known, or the name server did not answer.</exception>
    Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancellation);
}
