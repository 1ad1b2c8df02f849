using Microsoft.AspNetCore.Components;
using MudBlazor;
using Webhook.Cluster.Dashboard.Layout;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;
using Webhook.Persistence;

namespace Webhook.Cluster.Dashboard.Subscriptions;

/// <summary>Confirms a bulk action, then shows its progress and result. Leaving the page stops the action.</summary>
public sealed partial class BulkDialog
{
    private const int MaxIds = 10;
    private const int MaxFailedIds = 50;
    private const int PausesPerPage = 2_000;

    private static readonly TimeSpan RenderInterval = TimeSpan.FromMilliseconds(250);

    private BulkContext _context = null!;
    private Action? _stop;
    private bool _isStopped;
    private int? _total;
    private string[] _firstIds = [];
    private int _leftOut;
    private SettingsInUse _inUse;
    private List<SubscriptionListRow> _operatorPauses = [];
    private List<SubscriptionListRow> _customerPauses = [];

    /// <summary>The paused subscriptions that match everything but the status filter.</summary>
    private List<SubscriptionListRow> _keptPauses = [];

    private SortedSet<string> _stillPaused = [];
    private BulkRun? _run;
    private bool _ended;
    private string? _error;

    [Parameter, EditorRequired]
    public BulkAction Action { get; set; } = null!;

    /// <summary>The filter of the list behind the dialog.</summary>
    [Parameter, EditorRequired]
    public SubscriptionListFilter ListFilter { get; set; } = null!;

    [CascadingParameter]
    private IMudDialogInstance Dialog { get; set; } = null!;

    /// <summary>Selects the subscriptions to act on.</summary>
    private SubscriptionListFilter Filter => Action.NarrowFilter(ListFilter);

    private string Question => _total switch
    {
        null => "Counting …",
        0 => $"No subscriptions to {Action.Name}.",
        { } total => $"{Action.Verb} {DisplayText.Format(total, "subscription")} {FilterText}?",
    };

    private string EndedPauses => (_customerPauses.Count > 0, _operatorPauses.Count) switch
    {
        (true, var count) => $"This ends {DisplayText.Format(count, "operator pause")}",
        (false, 1) => "This ends 1 pause, no matter who began it",
        (false, var count) => $"This ends {DisplayText.Format(count)} pauses, no matter who began them",
    };

    private string FilterText => string.Join(", ", new[]
    {
        Filter.Customer is null ? null : $"of the customer {Filter.Customer}",
        Filter.Phase is null ? "in any phase" : $"in phase {Filter.Phase}",
        Filter.ExactHosts.Any() ? $"with the host {string.Join(" and ", Filter.ExactHosts.Distinct())}" : null,
        Filter.Fragments.Any() ? $"with “{string.Join(' ', Filter.Fragments)}” in the {_inUse.SearchedFields}" : null,
        Filter.Type is null ? null : $"with the event type {Filter.Type}",
        Filter.MinEvents > 0 ? $"with at least {DisplayText.Format(Filter.MinEvents)} queued or parked events" : null,
        Filter.NearlyFull ? "with a nearly full queue" : null,
        Filter.Failing ? "with a failing endpoint" : null,
        Filter.Problem switch
        {
            null => null,
            ProblemQuery.Any => "with any problem",
            ProblemQuery.None => "without a problem",
            StatusRules.Unknown => "whose status is being checked",
            var kind => $"with the problem “{kind.Replace('_', ' ')}”",
        },
        Filter.WithParked ? "with parked events" : null,
        Filter.Rejected ? "with rejected events" : null,
    }.OfType<string>());

    private string Progress =>
        (_ended, _isStopped) switch
        {
            (false, false) => "",
            (false, true) => "Stopping. ",
            (true, true) => "Stopped. ",
            (true, false) => "Finished. ",
        } + $"{DisplayText.Format(_run!.Done)} of {DisplayText.Format(Math.Max(_total ?? 0, Handled))} updated.";

    private int Handled => _run!.Done + _run.Rejected;

    /// <summary>How many of the counted subscriptions a complete run did not find.</summary>
    private int Unmatched => _ended && !_isStopped && _error is null ? (_total ?? 0) - Handled : 0;

    private double Percent => _total is > 0 and var total ? Math.Min(100, 100.0 * Handled / total) : 100;

    /// <inheritdoc />
    protected override async Task OnInitializedAsync()
    {
        _context = new BulkContext(Operations, Events, Rejections, Caller, Clock.GetUtcNow());
        try
        {
            _inUse = await Names.FindSettingsInUseAsync(Disposed);
            var listed = await Search.CountAsync(ListFilter, Disposed);
            var (total, firstIds) = await FindAsync(Filter);
            if (Action.EndsPauses && !Filter.ExcludesPaused)
            {
                var paused = await ListPausedAsync(ListFilter);
                _operatorPauses = paused.FindAll(row => row.PausedBy?.Contains(PauseOwner.Operator) == true);
                _customerPauses = paused.FindAll(row => row.PausedBy?.Contains(PauseOwner.Customer) == true);
                var ids = _operatorPauses.Select(row => row.Id).ToHashSet(StringComparer.Ordinal);
                _context = _context with { Pauses = ids, OpenedAt = Clock.GetUtcNow() };
                // These are neither running nor cancelled, and are listed by themselves.
                listed -= paused.Count - _operatorPauses.Count;
            }

            await FindKeptPausesAsync();
            _leftOut = listed - total;
            _firstIds = firstIds;
            _total = total;
        }
        catch (Exception e) when (Database.IsFault(e))
        {
            _error = "The database is unavailable. Close this dialog and try again.";
        }
    }

    private static string ListIds(string[] ids, int count) =>
        string.Join(", ", ids) + (count > ids.Length ? $" and {DisplayText.Format(count - ids.Length)} more" : "");

    private static string ListFirst(List<SubscriptionListRow> rows) => ListIds(LabelsOf(rows.Take(MaxIds)), rows.Count);

    private static string[] LabelsOf(IEnumerable<SubscriptionListRow> rows) =>
        [.. rows.Select(row => DisplayText.NameWithId(row.Name, row.Id))];

    private async Task<(int Count, string[] FirstIds)> FindAsync(SubscriptionListFilter filter)
    {
        var rows = await Search.PageAsync(filter, after: null, before: null, MaxIds, Disposed);
        var count = rows.Count < MaxIds ? rows.Count : await Search.CountAsync(filter, Disposed);
        return (count, LabelsOf(rows));
    }

    private async Task FindKeptPausesAsync()
    {
        if (Action.EndsPauses && Filter.ExcludesPaused)
        {
            _keptPauses = await ListPausedAsync(ListFilter with { Problem = null, Failing = false });
        }
    }

    private async Task<List<SubscriptionListRow>> ListPausedAsync(SubscriptionListFilter among)
    {
        var filter = among with { Phase = nameof(Phase.Paused) };
        var rows = new List<SubscriptionListRow>();
        while (await Search.PageAsync(filter, rows.LastOrDefault()?.Id, before: null, PausesPerPage, Disposed) is [_, ..] page)
        {
            rows.AddRange(page);
        }

        return rows;
    }

    private async Task RunAsync()
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Disposed);
        _stop = () =>
        {
            _isStopped = true;
            stop.Cancel();
        };
        await Dialog.SetOptionsAsync(Dialog.Options with { CloseOnEscapeKey = false });
        // Each subscription also gets its own audit entry, which appears on that subscription's page.
        var run = _run = new BulkRun(Search, id => Action.Apply(_context, id));
        var operation = Operation.Bulk with { Name = $"{Action.Name} all", Detail = FilterText };
        var running = Runner.RunAsync(
            Caller, operation, OperationTarget.None, () => RunToEndAsync(run, stop.Token), done => Describe(operation, done));
        while (!await running.EndsWithinAsync(RenderInterval))
        {
            StateHasChanged();
        }

        var result = await running;
        _error ??= result.Rejection?.Detail;
        var leftOut = _customerPauses.Where(row => !_context.Pauses.Contains(row.Id));
        _stillPaused = new SortedSet<string>([.. _context.StillPaused, .. LabelsOf(leftOut)], StringComparer.Ordinal);
        (_stop, _ended) = (null, true);
        await Dialog.SetOptionsAsync(Dialog.Options with { CloseOnEscapeKey = true });
    }

    /// <summary>Also returns a run that ended early, so that the audit log gets its counts.</summary>
    private async Task<Result<BulkRun>> RunToEndAsync(BulkRun run, CancellationToken stop)
    {
        try
        {
            await run.RunAsync(Filter, stop);
            await FindKeptPausesAsync();
        }
        catch (Exception) when (stop.IsCancellationRequested)
        {
            // The user clicked Stop, or left the page.
            _isStopped = true;
        }
        catch (Exception e) when (Database.IsFault(e))
        {
            _isStopped = true;
            _error = "The action stopped because the database is unavailable. Run it again to finish.";
        }

        return run;
    }

    /// <summary>The counts come first, because the audit log cuts a long detail.</summary>
    private Operation Describe(Operation operation, BulkRun run) => operation with
    {
        Detail = $"subscriptions: {run.Done}{(run.Unconfirmed > 0 ? $", unconfirmed: {run.Unconfirmed}" : "")}"
            + $"{(_isStopped ? ", stopped early" : "")}, {operation.Detail}",
        ChangedNothing = run is { Done: 0, Unconfirmed: 0 },
    };
}
