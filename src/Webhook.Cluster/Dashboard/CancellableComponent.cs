using Microsoft.AspNetCore.Components;

namespace Webhook.Cluster.Dashboard;

/// <summary>A component whose pending work is cancelled when it is removed from the page.</summary>
public abstract class CancellableComponent : ComponentBase, IDisposable
{
    private readonly CancellationTokenSource _disposal = new();
    private CancellationTokenSource? _latestRequest;

    // Read the token now: a disposed source throws, and work that resumes after disposal would crash the whole page.
    protected CancellableComponent() => Disposed = _disposal.Token;

    /// <summary>Cancelled when the user closes the dialog or leaves the page.</summary>
    protected CancellationToken Disposed { get; }

    /// <inheritdoc />
    public void Dispose()
    {
        _disposal.Cancel();
        _disposal.Dispose();
        _latestRequest?.Cancel();
        _latestRequest?.Dispose();
        _latestRequest = null;
        GC.SuppressFinalize(this);
    }

    /// <summary>
    /// Starts a search, count or preview, and cancels the previous one. The token is also cancelled with <see cref="Disposed"/>.
    /// </summary>
    protected CancellationToken StartRequest()
    {
        if (Disposed.IsCancellationRequested)
        {
            return Disposed;
        }

        // A database driver may block while it cancels a query.
        _ = _latestRequest?.CancelAsync();
        _latestRequest = new CancellationTokenSource();
        return _latestRequest.Token;
    }
}
