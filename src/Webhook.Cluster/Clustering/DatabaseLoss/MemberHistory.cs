namespace Webhook.Cluster.Clustering;

/// <summary>The current and the former members. A member moves between both in one step, so none is overlooked.</summary>
internal sealed class MemberHistory(TimeProvider clock)
{
    /// <summary>The latest removals are enough to show that a repair is incomplete.</summary>
    private const int MaxFormer = 50;

    private readonly Lock _lock = new();
    private readonly HashSet<MemberId> _current = [];
    private readonly Dictionary<string, DateTimeOffset> _former = new(StringComparer.Ordinal);

    public IReadOnlyList<MemberId> Current
    {
        get
        {
            lock (_lock)
            {
                return [.. _current];
            }
        }
    }

    /// <summary>The time of each address's last removal. Read this after <see cref="Current"/>.</summary>
    public IReadOnlyList<KeyValuePair<string, DateTimeOffset>> Former
    {
        get
        {
            lock (_lock)
            {
                return [.. _former];
            }
        }
    }

    public void Add(MemberId member)
    {
        lock (_lock)
        {
            _current.Add(member);
        }
    }

    public void Remove(MemberId member)
    {
        lock (_lock)
        {
            _current.Remove(member);
            _former[member.Address] = clock.GetUtcNow();
            if (_former.Count > MaxFormer)
            {
                _former.Remove(_former.MinBy(entry => entry.Value).Key);
            }
        }
    }
}
