using Akka.Actor;
using Akka.Cluster.Tools.Client;
using Akka.Remote;
using Microsoft.Extensions.Logging;

namespace Webhook.Messages;

/// <summary>
/// Owns the sender's actor system, and replaces it after a quarantine: Akka remoting never accepts a quarantined system again.
/// Messages are dropped meanwhile, and their events are retried like any other event without a receipt.
/// </summary>
internal sealed class SenderConnection
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);

    private readonly LessonEventSenderOptions _options;
    private readonly IReadOnlyCollection<ActorPath> _contacts;
    private readonly HashSet<ActorPath> _knownNodes = [];
    private readonly PendingReceipts _receipts;
    private readonly ILogger _logger;
    private readonly TaskCompletionSource _stop = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _running;

    private volatile IActorRef _events = ActorRefs.Nobody;

    public SenderConnection(
        ActorSystem system, LessonEventSenderOptions options, IReadOnlyCollection<ActorPath> contacts, PendingReceipts receipts,
        ILogger logger)
    {
        (_options, _contacts, _receipts, _logger) = (options, contacts, receipts, logger);
        _running = RunAsync(system);
    }

    /// <summary>Passes a message to the current <see cref="EventSenderActor"/>.</summary>
    public void Send(object message) => _events.Tell(message);

    /// <summary>Sends a request once, and waits for its reply until <paramref name="cancellation"/> is cancelled.</summary>
    public async Task<ICheckpointMessage> AskAsync(CheckpointRequest request, CancellationToken cancellation)
    {
        try
        {
            return await _events.Ask<ICheckpointMessage>(request, cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            Send(EventSenderActor.Unanswered.Instance);
            throw;
        }
    }

    public Task StopAsync()
    {
        _stop.TrySetResult();
        return _running;
    }

    private async Task RunAsync(ActorSystem? system)
    {
        while (system is not null)
        {
            var quarantine = StartActors(system);
            if (await Task.WhenAny(_stop.Task, quarantine).ConfigureAwait(false) == quarantine)
            {
                var node = await quarantine.ConfigureAwait(false);
                TryLog(log => log.LogWarning(
                    "The connection to {Node} was quarantined; reconnecting. If this recurs, check that no other process uses "
                        + "this sender's host name and port.",
                    node));
            }

            await system.Terminate().ConfigureAwait(false);
            system = await RecreateAsync().ConfigureAwait(false);
        }
    }

    /// <returns>A task that completes with the node's address when either side quarantines the other.</returns>
    private Task<Address> StartActors(ActorSystem system)
    {
        var quarantine = new TaskCompletionSource<Address>(TaskCreationOptions.RunContinuationsAsynchronously);
        var listener = system.ActorOf(Props.Create(() => new QuarantineListener(quarantine)), "quarantine");
        system.EventStream.Subscribe(listener, typeof(ThisActorSystemQuarantinedEvent));
        system.EventStream.Subscribe(listener, typeof(QuarantinedEvent));

        var settings = ClusterClientSettings.Create(system);
        Func<IEnumerable<ActorPath>, Props> createClient = known =>
            ClusterClient.Props(settings.WithInitialContacts([.. _contacts, .. known]));
        var receiver = system.ActorOf(_receipts.ReceiverProps, "receipts");
        _events = system.ActorOf(
            Props.Create(() =>
                new EventSenderActor(createClient, _knownNodes, receiver, () => _receipts.Silence, TimeProvider.System)),
            "events");
        return quarantine.Task;
    }

    /// <returns>The new actor system, or null if the connection was stopped.</returns>
    private async Task<ActorSystem?> RecreateAsync()
    {
        for (var attempt = 1; !_stop.Task.IsCompleted; attempt++)
        {
            try
            {
                // Creating the system blocks, so don't run it on the thread that completed the old system's termination.
                return await Task.Run(() => SenderSystem.Create(_options)).ConfigureAwait(false);
            }
            catch (Exception e)
            {
                if (attempt == 1)
                {
                    TryLog(log => log.LogWarning("Failed to reconnect to the cluster; will retry. {Error}", e.Message));
                }

                await Task.WhenAny(_stop.Task, Task.Delay(RetryDelay)).ConfigureAwait(false);
            }
        }

        return null;
    }

    private void TryLog(Action<ILogger> write)
    {
        try
        {
            write(_logger);
        }
        catch (Exception)
        {
            // A failing logger must not prevent the reconnect.
        }
    }

    private sealed class QuarantineListener(TaskCompletionSource<Address> quarantine) : UntypedActor
    {
        protected override void OnReceive(object message) => quarantine.TrySetResult(
            message is QuarantinedEvent byThis ? byThis.Address : ((ThisActorSystemQuarantinedEvent)message).RemoteAddress);
    }
}
