namespace Webhook.Cluster.Clustering;

/// <summary>Finds shards that keep restarting. They reply between restarts, so they never count as silent.</summary>
internal sealed class ShardRestarts(TimeProvider clock)
{
    /// <summary>The time without a restart that ends a series. Under a minute, so that two restarts are not enough.</summary>
    private static readonly TimeSpan StableAfter = TimeSpan.FromSeconds(45);

    private readonly Dictionary<string, object?> _incarnations = new(StringComparer.Ordinal);
    private readonly ShardingSilence _series = new(clock, StableAfter);

    /// <summary>Records one round of replies, and returns the shards that have been restarting for a minute.</summary>
    /// <param name="replies">Each shard that replied, with a value that every restart changes; null during a restart.</param>
    public IReadOnlyList<string> Observe(IEnumerable<(string Shard, object? Incarnation)> replies)
    {
        var restarted = new List<string>();
        foreach (var (shard, incarnation) in replies)
        {
            if (incarnation is null || (_incarnations.TryGetValue(shard, out var previous) && !incarnation.Equals(previous)))
            {
                restarted.Add(shard);
            }

            _incarnations[shard] = incarnation;
        }

        return _series.Observe(restarted, recovered: []);
    }
}
