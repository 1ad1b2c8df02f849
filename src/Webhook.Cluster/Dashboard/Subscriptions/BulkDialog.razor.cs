using Microsoft.AspNetCore.Components;
using MudBlazor;
using Webhook.Cluster.Dashboard.Layout;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Domain;
using Webhook.Persistence;

namespace Webhook.Cluster.Dashboard.Subscriptions;

/// <summary>Confirms a bulk action, then shows its progress and result. Leaving the page stops the action.</summary>
public sealed partial class BulkDialog
{
    private static readonly TimeSpan RenderInterval = TimeSpan.FromMilliseconds(250);

    private BulkContext _context = null!;
    private Action? _stop;
    private bool _isStopped;
    private int? _total;
    private BulkRun? _run;
    private bool _ended;
    private string? _error;

    [Parameter, EditorRequired]
    public BulkAction Action { get; set; } = null!;

    /// <summary>Selects the subscriptions to act on.</summary>
    [Parameter, EditorRequired]
    public SubscriptionListFilter Filter { get; set; } = null!;

    [CascadingParameter]
    private IMudDialogInstance Dialog { get; set; } = null!;

    private string Question => _total switch
    {
        null => "Counting …",
        0 => "No matching subscriptions.",
        { } total => $"{Action.Verb} {DisplayText.Format(total, "subscription")} {FilterText}?",
    };

    private string FilterText => string.Join(", ", new[]
    {
        Filter.Phase is null ? "in any phase" : $"in phase {Filter.Phase}",
        Filter.ExactHosts.Any() ? $"with the host {string.Join(" and ", Filter.ExactHosts.Distinct())}" : null,
        Filter.Fragments.Any() ? $"with “{string.Join(' ', Filter.Fragments)}” in the ID or host" : null,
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
        _context = new BulkContext(Operations, Events, Rejections, Caller, Filter, Clock.GetUtcNow());
        try
        {
            _total = await Search.CountAsync(Filter, Disposed);
        }
        catch (Exception e) when (Database.IsFault(e))
        {
            _error = "The database is unavailable. Close this dialog and try again.";
        }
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
        _run = new BulkRun(Search, (id, token) => Action.Apply(_context, id, token));
        var operation = Operation.Bulk with { Name = $"{Action.Name} all", Detail = FilterText };
        var run = Runner.RunAsync<BulkRun>(Caller, operation, OperationTarget.None, async () =>
        {
            await _run.RunAsync(Filter, stop.Token);
            return _run;
        });
        while (await Task.WhenAny(run, Task.Delay(RenderInterval)) != run)
        {
            StateHasChanged();
        }

        try
        {
            _error = (await run).Rejection?.Detail;
        }
        catch (OperationCanceledException)
        {
            // The user stopped the action.
        }
        catch (Exception e) when (Database.IsFault(e))
        {
            _error = "The action stopped because the database is unavailable. Run it again to finish.";
        }

        (_stop, _ended) = (null, true);
        await Dialog.SetOptionsAsync(Dialog.Options with { CloseOnEscapeKey = true });
    }
}
