using Microsoft.AspNetCore.Components;
using MudBlazor;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>Base class for dialogs that change a subscription, one change at a time.</summary>
public abstract class ChangeDialog : SubscriptionComponent
{
    [CascadingParameter]
    protected IMudDialogInstance Dialog { get; set; } = null!;

    /// <summary>Why the latest change was rejected; null if it succeeded.</summary>
    private protected ChangeResult? Error { get; set; }

    private protected Task ShowErrorAsync(ChangeResult error)
    {
        Error = error;
        return Task.CompletedTask;
    }

    /// <summary>Waits for a change, and sets <see cref="Error"/> if it is rejected.</summary>
    private protected async Task<Result<T>> RunAsync<T>(Task<Result<T>> change)
        where T : class
    {
        IsBusy = true;
        // Blazor renders only at a handler's first await, which may have been a read.
        StateHasChanged();
        var reply = await change;
        IsBusy = false;
        Error = reply.IsRejected ? ChangeResult.From(reply.Rejection) : null;
        return reply;
    }

    /// <summary>Waits for a change and, unless it is rejected, closes the dialog with a <see cref="ChangeResult"/>.</summary>
    private protected async Task RunAndCloseAsync<T>(Task<Result<T>> change, Func<T, ChangeResult> describe)
        where T : class
    {
        if (await RunAsync(change) is { Value: { } reply })
        {
            Dialog.Close(DialogResult.Ok(describe(reply)));
        }
    }
}
