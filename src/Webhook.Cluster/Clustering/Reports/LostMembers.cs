namespace Webhook.Cluster.Clustering;

/// <summary>
/// Remembers for an hour which members were removed without leaving gracefully. The member table cannot tell, because a downed
/// node that is still running deletes its row. Thread-safe.
/// </summary>
internal sealed class LostMembers(TimeProvider clock)
{
    /// <summary>A report must fit into a remoting frame, even if a failing container gets a new address for each start.</summary>
    private const int MaxMembers = 50;

    private static readonly TimeSpan Period = TimeSpan.FromHours(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, DateTimeOffset> _lostAt = new(StringComparer.Ordinal);

    /// <summary>Call this for every removal, because a member that has come back and then left is no longer lost.</summary>
    public void OnRemoved(string address, bool wasDowned)
    {
        lock (_lock)
        {
            if (!wasDowned)
            {
                _lostAt.Remove(address);
                return;
            }

            _lostAt[address] = clock.GetUtcNow();
            if (_lostAt.Count > MaxMembers)
            {
                _lostAt.Remove(_lostAt.MinBy(entry => entry.Value).Key);
            }
        }
    }

    /// <summary>Returns the time of each address's loss, even if the member has come back; null if there is none.</summary>
    public Dictionary<string, DateTimeOffset>? Report()
    {
        lock (_lock)
        {
            var recent = _lostAt.Where(entry => clock.GetUtcNow() - entry.Value < Period).ToDictionary(StringComparer.Ordinal);
            return recent.Count == 0 ? null : recent;
        }
    }
}
