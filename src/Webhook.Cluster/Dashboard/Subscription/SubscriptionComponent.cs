using Microsoft.AspNetCore.Components;
using MudBlazor;
using Webhook.Cluster.Dashboard.Layout;
using Webhook.Cluster.Operations;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>Base class for components that run operations on the subscription that the page shows.</summary>
public abstract class SubscriptionComponent : CancellableComponent
{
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

    protected Task<bool> ConfirmAsync(string question, string effect, string yes, string no = "Cancel") =>
        ConfirmationDialog.AskAsync(Dialogs, question, effect, yes, no);

    /// <summary>Waits for a change, and shows its result.</summary>
    private protected async Task RunAsync<T>(
        Task<Result<T>> change, Func<T, ChangeResult> describe, Func<ChangeResult, Task> show)
        where T : class
    {
        IsBusy = true;
        PageActions.Start();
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
