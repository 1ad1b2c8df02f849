using Akka.Actor;
using Microsoft.AspNetCore.Components;
using MudBlazor;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Dashboard.Layout;
using Webhook.Cluster.Operations;
using Webhook.Domain;

namespace Webhook.Cluster.Dashboard.Cluster;

/// <summary>Shows the cluster's members as this node sees them, with their shards and the leave and down actions.</summary>
public sealed partial class ClusterPage
{
    private readonly List<Outcome> _outcomes = [];
    private readonly List<(MemberAction Move, string Address)> _pending = [];
    private ClusterView? _view;
    private Address? _oldest;
    private IReadOnlyList<NodeShards> _nodes = [];
    private List<LostNode> _lost = [];

    [Inject]
    private ClusterInspector Inspector { get; set; } = null!;

    [Inject]
    private ShardWatcher Shards { get; set; } = null!;

    [Inject]
    private ClusterReports Reports { get; set; } = null!;

    [Inject]
    private ClusterOperations Operations { get; set; } = null!;

    [Inject]
    private Caller Caller { get; set; } = null!;

    [Inject]
    private IDialogService Dialogs { get; set; } = null!;

    private (string Tone, string Text) Summary
    {
        get
        {
            var (all, lost) = (_view!.Members.Count, _view.Members.Count(m => !m.Reachable));
            if (lost > 0)
            {
                return ("bad", $"{DisplayText.Format(lost)} of {DisplayText.Format(all, "node")} {(lost == 1 ? "is" : "are")} "
                    + $"unreachable from {ShardText.HostPort(_view.Self)}. Failover is automatic: a dead node is removed, and "
                    + "the other nodes take over its subscriptions, usually within a minute.");
            }

            var remaining = _nodes.Count > all || _lost.Count > 0 ? "remaining " : "";
            var members = all switch
            {
                0 => "This node is not a member of a cluster.",
                1 => $"This is the only {remaining}node.",
                _ => $"{(all == 2 ? "Both" : $"All {all}")} {remaining}nodes are reachable.",
            };
            var removals = _nodes.Where(node => node.IsRemoved).ToList() switch
            {
                [] => "",
                [var node] => $"{node.Member.HostPort()} was removed. ",
                var nodes => $"{nodes.Count} nodes were removed. ",
            };
            var losses = _lost switch
            {
                [] => "",
                [var node] => $" {node.Name} was lost at {TimeText.Utc(node.At)}, and has not come back. Check its log, and "
                    + "restart or replace it.",
                _ => $" {string.Join(", ", _lost.Select(node => node.Name))} were lost, and have not come back. Check their "
                    + "logs, and restart or replace them.",
            };
            var stalled = _nodes.SelectMany(node => node.Shards)
                .Count(shard => shard.State is ShardState.Moving or ShardState.Silent);
            return stalled == 0
                ? (all == 0 || _lost.Count > 0 ? "warn" : "good", removals + members + losses)
                : ("warn", $"{removals}{members} {DisplayText.Format(stalled, "shard is", "shards are")} moving or not "
                    + $"responding.{losses}");
        }
    }

    /// <summary>Even without live updates, the page waits for a node's removal, and for each node's first reply.</summary>
    protected override bool IsRefreshDue =>
        base.IsRefreshDue
        || _pending.Count > 0
        || _nodes.Any(node => node is { Member.Reachable: true, IsRemoved: false, HasReplied: false, IsSilent: false });

    /// <inheritdoc />
    protected override async Task<Action> ReadAsync(CancellationToken cancellation)
    {
        var view = await Inspector.GetViewAsync(withRegions: false, cancellation);
        var oldest = Inspector.Oldest;
        var reports = Reports.AskAsync(view, cancellation);
        var nodes = await Shards.ReadAsync(view, cancellation);
        var lost = LostNode.FindAll(view, (await reports).Values);
        return () =>
        {
            (_view, _oldest, _nodes, _lost) = (view, oldest, nodes, lost);
            foreach (var (move, address) in _pending.Where(m => view.Members.All(v => v.Address != m.Address)).ToList())
            {
                _pending.Remove((move, address));
                _outcomes.Add(new Outcome(Severity.Success, $"{ShardText.HostPort(address)} {move.Ended}"));
                Live.OnAction();
            }

            if (Summary.Tone != "good")
            {
                Live.FollowAction();
            }
        };
    }

    private async Task RunActionAsync(MemberAction move, MemberView shown)
    {
        if (await RefuseIfChangedAsync(shown))
        {
            return;
        }

        var address = shown.Address;
        var name = ShardText.HostPort(address);
        var here = address == _view!.Self ? " This node is serving your dashboard, so switch to another node afterwards." : "";
        if (!await ConfirmationDialog.AskAsync(Dialogs, $"{move.Verb} {name}?", move.Confirmation + here, move.Verb))
        {
            return;
        }

        // A supervisor can restart the node while the question is open.
        if (await RefuseIfChangedAsync(shown))
        {
            return;
        }

        if (await Operations.RemoveMemberAsync(Caller, move.Operation, address) is { Rejection: { } rejected })
        {
            _outcomes.Add(new Outcome(Severity.Error, $"{name}: {rejected.Detail}"));
            return;
        }

        _pending.Add((move, address));
        _outcomes.Add(new Outcome(Severity.Info, $"{name} {move.Begun}"));
        await RefreshAsync();
    }

    private async Task<bool> RefuseIfChangedAsync(MemberView shown)
    {
        var current = await Inspector.GetViewAsync(withRegions: false, Disposed);
        if (MemberAction.DescribeChange(shown, current.Members) is not { } change)
        {
            return false;
        }

        _outcomes.Add(new Outcome(Severity.Warning, $"Nothing was changed, because {shown.HostPort()} {change}."));
        Live.RefreshBriefly();
        await RefreshAsync();
        return true;
    }

    private sealed record Outcome(Severity Severity, string Text);
}
