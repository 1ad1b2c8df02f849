using Microsoft.AspNetCore.Components;
using MudBlazor;
using Webhook.Cluster.Dashboard.Layout;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Persistence;

namespace Webhook.Cluster.Dashboard.Subscriptions;

/// <summary>Confirms a bulk action, then shows its progress and result. Leaving the page stops the action.</summary>
public sealed partial class BulkDialog
{
    private static readonly TimeSpan RenderInterval = TimeSpan.FromMilliseconds(250);

    private readonly CancellationTokenSource _stop = new();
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
        0 => "No subscription matches.",
        { } total => $"{Action.Verb} {DisplayText.Format(total, "subscription")} {FilterText}?",
    };

    private string FilterText => string.Join(", ", new[]
    {
        Filter.Phase is null ? "of every phase" : $"of phase {Filter.Phase}",
        string.IsNullOrWhiteSpace(Filter.Text) ? null : $"with “{Filter.Text.Trim()}” in id or host",
        Filter.HeldFrom > 0 ? $"that hold {DisplayText.Format(Filter.HeldFrom)} events or more" : null,
        Filter.Failing ? "that have delivered nothing since an attempt failed" : null,
        Filter.WithParked ? "with parked events" : null,
    }.OfType<string>());

    private string Progress =>
        (_ended, _stop.IsCancellationRequested) switch
        {
            (false, false) => "",
            (false, true) => "Stopping. ",
            (true, true) => "Stopped. ",
            (true, false) => "Ended. ",
        } + $"{DisplayText.Format(_run!.Done)} of {DisplayText.Format(_total ?? 0)} changed.";

    private double Percent => _total is > 0 and var total ? Math.Min(100, 100.0 * (_run!.Done + _run.Rejected) / total) : 100;

    /// <inheritdoc />
    public void Dispose()
    {
        _stop.Cancel();
        _stop.Dispose();
    }

    /// <inheritdoc />
    protected override async Task OnInitializedAsync()
    {
        try
        {
            _total = await Search.CountAsync(Filter, _stop.Token);
        }
        catch (Exception e) when (Database.IsFault(e))
        {
            _error = "The database does not answer; close this and try again.";
        }
    }

    private async Task RunAsync()
    {
        await Dialog.SetOptionsAsync(Dialog.Options with { CloseOnEscapeKey = false });
        // Audit each subscription separately, so that the change appears on that subscription's page.
        _run = new BulkRun(Search, (id, token) =>
            OperatorActions.ChangeAsync(Action.Name, id, () => Action.Apply(Services, id, token)));
        var run = OperatorActions.ChangeAsync($"{Action.Name} all", FilterText, async () =>
        {
            await _run.RunAsync(Filter, _stop.Token);
            return _run;
        });
        while (await Task.WhenAny(run, Task.Delay(RenderInterval)) != run)
        {
            StateHasChanged();
        }

        try
        {
            _error = await run is Webhook.Domain.Commands.CommandRejected rejected ? rejected.Detail : null;
        }
        catch (OperationCanceledException)
        {
            // The user stopped the action.
        }
        catch (Exception e) when (Database.IsFault(e))
        {
            _error = "The database does not answer, so the change stopped. Start it again for the rest.";
        }

        _ended = true;
    }
}
