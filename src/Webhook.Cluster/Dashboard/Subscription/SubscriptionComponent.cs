using Microsoft.AspNetCore.Components;
using MudBlazor;
using Webhook.Cluster.Dashboard.Layout;
using Webhook.Cluster.Operations;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>Base class for components that run operations on the subscription that the page shows.</summary>
public abstract class SubscriptionComponent : CancellableComponent
{
    private bool _isReading;

    /// <summary>What the page shows. It can be hours old, or be replaced by another generation while a dialog is open.</summary>
    [Parameter, EditorRequired] public SubscriptionView View { get; set; } = null!;

    /// <summary>Whether a change is in progress.</summary>
    protected bool IsBusy { get; set; }

    [Inject] private protected Caller Caller { get; set; } = null!;

    [Inject] private protected SubscriptionOperations Operations { get; set; } = null!;

    [Inject] private protected EventOperations Events { get; set; } = null!;

    [Inject] private protected CustomerOperations Customers { get; set; } = null!;

    [Inject] private protected IDialogService Dialogs { get; set; } = null!;

    [Inject] private protected LiveUpdates Live { get; set; } = null!;

    [Inject] private PageActions PageActions { get; set; } = null!;

    [Inject] private NavigationManager Location { get; set; } = null!;

    private string PagePath => new Uri(Location.Uri).AbsolutePath;

    /// <summary>
    /// Reads the subscription for a dialog, which must show and act on the result instead of <see cref="View"/>.
    /// </summary>
    /// <returns>Null if the dialog must not open. <paramref name="show"/> has then received any reason.</returns>
    private protected async Task<SubscriptionView?> ReadCurrentAsync(Func<ChangeResult, Task> show, bool allowsCancelled = false)
    {
        // A slow read must not open two dialogs, or open a dialog on the user's next page.
        if (_isReading)
        {
            return null;
        }

        var path = PagePath;
        _isReading = true;
        PageActions.Start();
        var reply = await Operations.ReadCurrentAsync(Caller, View);
        _isReading = false;
        if (PagePath != path)
        {
            return null;
        }

        if (reply.IsRejected)
        {
            await RefuseAsync(ChangeResult.FromFailedRead(reply.Rejection), show);
            return null;
        }

        if (reply.Value.Phase == Phase.Cancelled && !allowsCancelled)
        {
            await RefuseAsync(ChangeResult.From(OperationRunner.Cancelled), show);
            return null;
        }

        return reply.Value;
    }

    /// <summary>Says why a button does nothing, and lets the page catch up even if live updates are off.</summary>
    private protected Task RefuseAsync(ChangeResult reason, Func<ChangeResult, Task> show)
    {
        Live.RefreshBriefly();
        return show(reason);
    }

    /// <inheritdoc cref="RefuseAsync(ChangeResult, Func{ChangeResult, Task})" />
    private protected Task RefuseAsync(string reason, Func<ChangeResult, Task> show) =>
        RefuseAsync(new ChangeResult(Severity.Warning, reason), show);

    protected Task<bool> ConfirmAsync(string question, string effect, string yes, string no = "Cancel") =>
        ConfirmationDialog.AskAsync(Dialogs, question, effect, yes, no);

    /// <summary>Waits for a change, and shows its result.</summary>
    private protected async Task RunAsync<T>(
        Task<Result<T>> change, Func<T, ChangeResult> describe, Func<ChangeResult, Task> show)
        where T : class
    {
        IsBusy = true;
        PageActions.Start();
        // Blazor renders only at a handler's first await, which may have been a read.
        StateHasChanged();
        try
        {
            await show(ChangeResult.From(await change, describe));
        }
        finally
        {
            IsBusy = false;
        }
    }
}
