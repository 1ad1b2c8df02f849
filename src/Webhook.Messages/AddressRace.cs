using System.Net;

namespace Webhook.Messages;

/// <summary>Happy Eyeballs (RFC 8305). .NET itself tries addresses in turn, so a silent one uses up the whole timeout.</summary>
internal static class AddressRace
{
    /// <summary>If no address has connected after this delay, the next address is tried in parallel.</summary>
    private static readonly TimeSpan NextAddressDelay = TimeSpan.FromMilliseconds(250);

    private const int MaxParallelDials = 8;

    /// <summary>Returns the first successful connection. If all fail, throws the last error.</summary>
    public static async Task<Stream> RunAsync(
        IPAddress[] addresses, int port, Func<IPAddress, int, CancellationToken, Task<Stream>> dialOne,
        CancellationToken cancellation)
    {
        if (addresses.Length == 1)
        {
            return await dialOne(addresses[0], port, cancellation).ConfigureAwait(false);
        }

        using var race = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var next = new Queue<IPAddress>(InterleaveFamilies(addresses));
        var attempts = new List<Task<Stream>>();
        try
        {
            while (true)
            {
                if (attempts.Count < MaxParallelDials && next.TryDequeue(out var address))
                {
                    attempts.Add(dialOne(address, port, race.Token));
                }

                var ended = Task.WhenAny(attempts);
                if (attempts.Count < MaxParallelDials
                    && next.Count > 0
                    && await Task.WhenAny(ended, Task.Delay(NextAddressDelay, race.Token)).ConfigureAwait(false) != ended)
                {
                    cancellation.ThrowIfCancellationRequested();
                    continue;
                }

                var attempt = await ended.ConfigureAwait(false);
                if (attempt.IsCompletedSuccessfully || (attempts.Count == 1 && next.Count == 0))
                {
                    attempts.Remove(attempt);
                    return await attempt.ConfigureAwait(false);
                }

                attempts.Remove(attempt);
            }
        }
        finally
        {
            await race.CancelAsync().ConfigureAwait(false);
            attempts.ForEach(Abandon);
        }
    }

    /// <summary>Alternates IPv6 and IPv4 addresses, since a whole address family is often unreachable.</summary>
    private static IEnumerable<IPAddress> InterleaveFamilies(IPAddress[] addresses) => addresses
        .GroupBy(a => a.AddressFamily)
        .SelectMany(family => family.Select((address, turn) => (address, turn)))
        .OrderBy(a => a.turn)
        .Select(a => a.address);

    /// <summary>Closes a losing connection attempt, which may have succeeded at the same time as the winner.</summary>
    private static void Abandon(Task<Stream> attempt) => attempt.ContinueWith(
        static ended =>
        {
            if (ended.IsCompletedSuccessfully)
            {
                ended.Result.Dispose();
            }

            _ = ended.Exception;
        },
        CancellationToken.None,
        TaskContinuationOptions.ExecuteSynchronously,
        TaskScheduler.Default);
}
