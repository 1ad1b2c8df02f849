using Akka.Actor;
using Microsoft.AspNetCore.Components;
using MudBlazor;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Dashboard.Layout;
using Webhook.Cluster.Operations;

namespace Webhook.Cluster.Dashboard.Cluster;

/// <summary>Lists the cluster's members as this node sees them, with their shard counts and the leave and down actions.</summary>
public sealed partial class ClusterPage
{
    private readonly List<Outcome> _outcomes = [];
    private readonly List<(MemberAction Move, string Address)> _pending = [];
    private ClusterView? _view;
    private Address? _oldest;
    private IReadOnlyList<RegionView>? _regions;
    private bool _regionsAsked;
    private Task _regionsQuery = Task.CompletedTask;

    [Inject]
    private ClusterInspector Inspector { get; set; } = null!;

    [Inject]
    private ClusterOperations Operations { get; set; } = null!;

    [Inject]
    private Caller Caller { get; set; } = null!;

    [Inject]
    private IDialogService Dialogs { get; set; } = null!;

    private int Unreachable => _view!.Members.Count(m => !m.Reachable);

    private bool HasRoles => _view!.Members.Any(m => m.Roles.Count > 0);

    private string Summary => (_view!.Members.Count, Unreachable) switch
    {
        (1, _) => "This is the only node.",
        (var all, 0) => $"All {DisplayText.Format(all)} nodes are reachable.",
        var (all, lost) => $"{DisplayText.Format(lost)} of {DisplayText.Format(all, "node")} unreachable from "
            + $"{HostPort(_view.Self)}.",
    };

    /// <inheritdoc />
    protected override async Task<Action> ReadAsync(CancellationToken cancellation)
    {
        // Shard counts need a reply from every node, which a dead node never sends, so load them in the background.
        if (_regionsQuery.IsCompleted)
        {
            _regionsQuery = AskRegionsAsync(cancellation);
        }

        var view = await Inspector.GetViewAsync(withRegions: false, cancellation);
        var oldest = Inspector.Oldest;
        return () =>
        {
            (_view, _oldest) = (view, oldest);
            foreach (var (move, address) in _pending.Where(m => view.Members.All(v => v.Address != m.Address)).ToList())
            {
                _pending.Remove((move, address));
                _outcomes.Add(new Outcome(Severity.Success, $"{HostPort(address)} {move.Ended}"));
            }
        };
    }

    /// <summary>Shortens an Akka address to <c>host:port</c>.</summary>
    private static string HostPort(string address) => address[(address.IndexOf('@', StringComparison.Ordinal) + 1)..];

    private async Task AskRegionsAsync(CancellationToken cancellation)
    {
        try
        {
            _regions = (await Inspector.GetViewAsync(withRegions: true, cancellation)).Regions;
            _regionsAsked = true;
        }
        catch (OperationCanceledException)
        {
            // The user left the page.
        }
    }

    private RegionView? RegionOf(MemberView member) => _regions?.FirstOrDefault(r => r.Address == member.Address);

    private string ClusterRoles(MemberView member) => string.Join(", ", new[]
    {
        member.Leader ? "leader" : null,
        member.Address == _oldest?.ToString() ? "oldest" : null,
    }.OfType<string>());

    private async Task RunActionAsync(MemberAction move, string address)
    {
        var here = address == _view!.Self ? " This node is serving your dashboard, so switch to another node afterwards." : "";
        var agreed = await Dialogs.ShowMessageBoxAsync(
            $"{move.Verb} {HostPort(address)}?", move.Confirmation + here, yesText: move.Verb, cancelText: "Cancel");
        if (agreed != true)
        {
            return;
        }

        if (await Operations.RemoveMemberAsync(Caller, move.Operation, address) is { Rejection: { } rejected })
        {
            _outcomes.Add(new Outcome(Severity.Error, $"{HostPort(address)}: {rejected.Detail}"));
            return;
        }

        _pending.Add((move, address));
        _outcomes.Add(new Outcome(Severity.Info, $"{HostPort(address)} {move.Begun}"));
        await RefreshAsync();
    }

    private sealed record Outcome(Severity Severity, string Text);
}
