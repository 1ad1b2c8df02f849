namespace Webhook.Chaos.Report;

/// <summary>Finds nodes that keep reporting that they are ready although none of their heartbeats reaches the primary.</summary>
internal sealed class ReadinessCheck
{
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(15);

    private readonly Dictionary<string, NodeState> _nodes = [];
    private readonly List<string> _failures = [];

    public IReadOnlyList<string> Failures => _failures;

    /// <param name="node">The node's address.</param>
    /// <param name="at">When the node was asked.</param>
    /// <param name="isReady">The node's response.</param>
    /// <param name="heartbeat">The node's heartbeat on the primary; null if it has none, or the primary is unavailable.</param>
    public void Observe(string node, DateTimeOffset at, bool isReady, long? heartbeat)
    {
        var last = _nodes.GetValueOrDefault(node);
        if (last is null || !isReady || (heartbeat is not null && heartbeat != last.Heartbeat))
        {
            _nodes[node] = new NodeState(heartbeat ?? last?.Heartbeat, at, IsReported: false);
        }
        else if (at - last.TruthfulAt > Limit && !last.IsReported)
        {
            _nodes[node] = last with { IsReported = true };
            _failures.Add($"{node} reported ready for over {Limit.TotalSeconds:0} s from {last.TruthfulAt:HH:mm:ss}, but wrote no heartbeat.");
        }
    }

    private sealed record NodeState(long? Heartbeat, DateTimeOffset TruthfulAt, bool IsReported);
}
