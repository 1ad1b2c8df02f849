using System.Collections.Concurrent;
using System.Net;

namespace Webhook.Delivery;

/// <summary>
/// Resolves host names with the system resolver, which blocks its thread for as long as a DNS server is unresponsive. On Unix,
/// .NET's async API only moves that blocking to the thread pool. Lookups therefore run on dedicated threads, so an unresponsive
/// DNS server affects only its own names. Concurrent lookups of the same name share one query.
/// </summary>
public sealed class SystemNameResolver : INameResolver
{
    /// <summary>Keeps the process below the operating system's thread limit.</summary>
    private const int MaxThreads = 4_096;

    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<string, Lazy<Task<IPAddress[]>>> _pending = new(StringComparer.OrdinalIgnoreCase);
    private readonly Func<string, IPAddress[]> _lookUp;
    private readonly DedicatedThreadTaskScheduler _threads;

    /// <summary>Creates a resolver that can run a lookup for every concurrent POST.</summary>
    /// <param name="options">Provides the node's concurrency limit.</param>
    public SystemNameResolver(DeliveryOptions options)
        : this(Dns.GetHostAddresses, DeliveryLimiter.MaxInFlight(options.MaxInFlightPerNode))
    {
    }

    /// <summary>Creates a resolver with a custom lookup function.</summary>
    internal SystemNameResolver(Func<string, IPAddress[]> lookUp, int concurrency)
    {
        _lookUp = lookUp;
        // Allow twice as many threads, because a timed-out POST leaves its thread blocked until the lookup times out too.
        _threads = new DedicatedThreadTaskScheduler(Math.Min(2 * concurrency, MaxThreads), "names", IdleTimeout);
    }

    /// <inheritdoc />
    public Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancellation) =>
        _pending.GetOrAdd(host, static (host, self) => new Lazy<Task<IPAddress[]>>(() => self.LookUpAsync(host)), this)
            .Value.WaitAsync(cancellation);

    private Task<IPAddress[]> LookUpAsync(string host)
    {
        try
        {
            return _threads.RunAsync(() => LookUp(host));
        }
        catch
        {
            _pending.TryRemove(host, out _);
            throw;
        }
    }

    private IPAddress[] LookUp(string host)
    {
        try
        {
            return _lookUp(host);
        }
        finally
        {
            _pending.TryRemove(host, out _);
        }
    }
}

/// <summary>Resolves host names to IP addresses.</summary>
public interface INameResolver
{
    /// <summary>Returns all IP addresses of <paramref name="host"/>.</summary>
    /// <exception cref="System.Net.Sockets.SocketException">
    /// The name does not exist, or the DNS server did not respond.
    /// </exception>
    Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancellation);
}
