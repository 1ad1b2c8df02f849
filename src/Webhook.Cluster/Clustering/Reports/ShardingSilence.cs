namespace Webhook.Cluster.Clustering;

/// <summary>Tracks how long the shard coordinator and each shard have failed to reply.</summary>
/// <param name="clock">Measures the time between rounds.</param>
/// <param name="memory">Replaces <see cref="Memory"/>.</param>
internal sealed class ShardingSilence(TimeProvider clock, TimeSpan? memory = null)
{
    /// <summary>Longer than a node failover or a hand-off.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    /// <summary>
    /// How long a part stays on record without a new miss. A failing shard is absent between its restarts, and a failing
    /// coordinator replies briefly after each of its restarts.
    /// </summary>
    private static readonly TimeSpan Memory = TimeSpan.FromSeconds(20);

    private readonly Dictionary<string, (long First, long Last)> _misses = new(StringComparer.Ordinal);

    /// <summary>Records one round of queries, and returns the parts that have been silent for <see cref="Limit"/>.</summary>
    /// <param name="silent">The parts that did not reply.</param>
    /// <param name="recovered">The parts whose reply proves that they work.</param>
    public IReadOnlyList<string> Observe(IEnumerable<string> silent, IEnumerable<string> recovered)
    {
        var now = clock.GetTimestamp();
        var expired = _misses.Where(part => clock.GetElapsedTime(part.Value.Last, now) > (memory ?? Memory))
            .Select(part => part.Key);
        foreach (var part in expired.Concat(recovered).ToList())
        {
            _misses.Remove(part);
        }

        foreach (var part in silent)
        {
            _misses[part] = (_misses.TryGetValue(part, out var known) ? known.First : now, now);
        }

        return
        [
            .. _misses.Where(part => clock.GetElapsedTime(part.Value.First, part.Value.Last) >= Limit).Select(part => part.Key)
                .Order(StringComparer.Ordinal),
        ];
    }
}
