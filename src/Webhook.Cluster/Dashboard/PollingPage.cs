using Microsoft.AspNetCore.Components;

namespace Webhook.Cluster.Dashboard;

/// <summary>A page that polls for its data. The previous data stays visible while a refresh is running or failing.</summary>
public abstract class PollingPage : CancellableComponent
{
    /// <summary>Whether the latest refresh failed, so the data may be stale.</summary>
    protected bool Failed { get; private set; }

    protected virtual TimeSpan Period => TimeSpan.FromSeconds(1);

    /// <summary>When the data was read; null until the page has loaded.</summary>
    protected DateTimeOffset? UpdatedAt { get; set; }

    /// <summary>Whether the next tick refreshes the page.</summary>
    protected virtual bool IsRefreshDue => Live.IsRefreshing || Failed || UpdatedAt is null;

    [Inject]
    protected TimeProvider Clock { get; set; } = null!;

    [Inject]
    private protected LiveUpdates Live { get; set; } = null!;

    [Inject]
    private ILoggerFactory Logs { get; set; } = null!;

    /// <summary>Loads the page's data.</summary>
    /// <returns>An action that applies the data. Not invoked if a newer refresh has started in the meantime.</returns>
    protected abstract Task<Action> ReadAsync(CancellationToken cancellation);

    /// <inheritdoc />
    protected override void OnInitialized() => _ = PollAsync();

    /// <inheritdoc />
    protected override Task OnParametersSetAsync() => RefreshAsync();

    /// <summary>Reloads the data immediately.</summary>
    protected async Task RefreshAsync()
    {
        var cancellation = StartRequest();
        try
        {
            var apply = await ReadAsync(cancellation);
            if (!cancellation.IsCancellationRequested)
            {
                apply();
                Failed = false;
                UpdatedAt = Clock.GetUtcNow();
            }
        }
        catch (Exception e) when (!cancellation.IsCancellationRequested)
        {
            Failed = true;
            Logs.CreateLogger(GetType()).LogWarning(e, "Failed to load a dashboard page; will retry");
        }
        catch (Exception) when (cancellation.IsCancellationRequested)
        {
            return;
        }

        StateHasChanged();
    }

    private async Task PollAsync()
    {
        using var timer = new PeriodicTimer(Period);
        try
        {
            while (await timer.WaitForNextTickAsync(Disposed))
            {
                await InvokeAsync(() => IsRefreshDue ? RefreshAsync() : Task.CompletedTask);
            }
        }
        catch (OperationCanceledException)
        {
            // The user left the page.
        }
    }
}
