using Microsoft.AspNetCore.Components.Server.Circuits;

namespace Webhook.Cluster.Dashboard;

/// <summary>Handles a browser's messages in the order of their arrival, so that a busy node loses no clicks.</summary>
/// <remarks>
/// Blazor queues a click behind a running render, but handles that render's acknowledgement immediately. The render then removes
/// its old event handlers before the click has run, and every render replaces the handlers of MudBlazor's buttons.
/// </remarks>
internal sealed class OrderedCircuitHandler : CircuitHandler
{
    private TaskScheduler? _dispatcher;

    /// <summary>Blazor calls this on the circuit's dispatcher.</summary>
    public override Task OnCircuitOpenedAsync(Circuit circuit, CancellationToken cancellationToken)
    {
        _dispatcher = TaskScheduler.FromCurrentSynchronizationContext();
        return Task.CompletedTask;
    }

    public override Func<CircuitInboundActivityContext, Task> CreateInboundActivityHandler(
        Func<CircuitInboundActivityContext, Task> next) => activity => Enqueue(() => next(activity));

    private Task Enqueue(Func<Task> handle) => _dispatcher is null
        ? handle()
        : Task.Factory.StartNew(handle, CancellationToken.None, TaskCreationOptions.HideScheduler, _dispatcher).Unwrap();
}
