namespace Webhook.Messages;

/// <summary>
/// Learns how large a request may be, for proxies and firewalls that limit the body. Sizes are those of
/// <see cref="EventBatch.SizeOf"/>. Thread-safe.
/// </summary>
internal sealed class RequestSizeLimit(TimeProvider clock)
{
    /// <summary>Smaller requests are blocked for their content, not for their size.</summary>
    internal const int MinBytes = 4_000;

    /// <summary>A lowered limit doubles at this interval, because the firewall may have changed or was never the cause.</summary>
    internal static readonly TimeSpan GrowthInterval = TimeSpan.FromMinutes(5);

    /// <summary>How long a successful request proves that its size works.</summary>
    internal static readonly TimeSpan ProofLifetime = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private (int Bytes, long At) _limit = (EventBatch.MaxBytes, clock.GetTimestamp());
    private (int Bytes, long At) _largestAccepted = (0, clock.GetTimestamp());

    public int Bytes
    {
        get
        {
            lock (_lock)
            {
                var doublings = Math.Floor(clock.GetElapsedTime(_limit.At) / GrowthInterval);
                return (int)Math.Min(_limit.Bytes * Math.Pow(2, doublings), EventBatch.MaxBytes);
            }
        }
    }

    private int ProvenBytes => clock.GetElapsedTime(_largestAccepted.At) < ProofLifetime ? _largestAccepted.Bytes : 0;

    public void NoteAccepted(int bytes)
    {
        lock (_lock)
        {
            if (bytes >= ProvenBytes)
            {
                _largestAccepted = (bytes, clock.GetTimestamp());
            }
        }
    }

    /// <summary>Lowers the limit, unless this size is known to work. Returns whether the next request will be smaller.</summary>
    public bool NoteBlocked(int bytes)
    {
        lock (_lock)
        {
            var works = Math.Max(ProvenBytes, MinBytes);
            if (bytes <= works)
            {
                return false;
            }

            _limit = (Math.Min(Bytes, Math.Max(works, bytes / 2)), clock.GetTimestamp());
            return true;
        }
    }
}
