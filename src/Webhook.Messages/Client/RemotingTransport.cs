using Akka.Actor;
using Akka.Cluster.Tools.Client;
using Akka.Remote;
using Microsoft.Extensions.Logging;

namespace Webhook.Messages;

/// <summary>
/// Sends events by Akka remoting. Owns the sender's actor system, and replaces it after a quarantine: remoting never accepts a
/// quarantined system again. Messages are dropped meanwhile, and their events are retried like any other event without a receipt.
/// </summary>
internal sealed class RemotingTransport : ISenderTransport
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);

    private readonly LessonEventSenderOptions _options;
    private readonly HashSet<ActorPath> _contacts;
    private readonly HashSet<ActorPath> _knownNodes = [];
    private readonly PendingReceipts _receipts;
    private readonly ILogger _logger;
    private readonly TaskCompletionSource _stop = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _running;

    private volatile IActorRef _events = ActorRefs.Nobody;

    /// <exception cref="ArgumentException">A contact point or the reply address is invalid.</exception>
    public RemotingTransport(LessonEventSenderOptions options, PendingReceipts receipts, ILogger logger)
    {
        (_options, _receipts, _logger) = (options, receipts, logger);
        _contacts = [.. SenderSystem.Receptionists(options)];
        _running = RunAsync(SenderSystem.Create(options, logger));
    }

    public void Send(PendingReceipt pending, bool isRetry) =>
        _events.Tell(isRetry ? new EventSenderActor.Retry(pending) : pending);

    public void Report(Rejected report) => _events.Tell(report);

    public void DiscardCancelled() => _events.Tell(EventSenderActor.Cancellation.Instance);

    public async Task<string> DiagnoseAsync(CancellationToken cancellation)
    {
        // One receipt proves that the host names and the TLS settings are right.
        var wasConnected = _receipts.HasEverReceived;
        var reasons = await RemotingDiagnosis.RunAsync(_options, wasConnected, cancellation).ConfigureAwait(false);
        return string.Join(' ', wasConnected ? reasons.Prepend(ConnectionMonitor.FailoverAdvice) : reasons);
    }

    public Task<CheckpointState> ReadCheckpointAsync(string outboxId, CancellationToken cancellation) =>
        AskAsync(new CheckpointRequest(outboxId), cancellation);

    public async Task<bool> WriteCheckpointAsync(string outboxId, Checkpoint checkpoint, CancellationToken cancellation)
    {
        var state = await AskAsync(new CheckpointRequest(outboxId, checkpoint), cancellation).ConfigureAwait(false);
        return state.Epoch == checkpoint.Epoch;
    }

    public Task StopAsync()
    {
        _stop.TrySetResult();
        return _running;
    }

    /// <summary>Sends a request once, and waits for its reply until <paramref name="cancellation"/> is cancelled.</summary>
    private async Task<CheckpointState> AskAsync(CheckpointRequest request, CancellationToken cancellation)
    {
        try
        {
            var reply = await _events.Ask<ICheckpointMessage>(request, cancellation).ConfigureAwait(false);
            return reply as CheckpointState ?? throw new CheckpointException(((CheckpointRejected)reply).Detail);
        }
        catch (OperationCanceledException)
        {
            _events.Tell(EventSenderActor.Unanswered.Instance);
            throw;
        }
    }

    private async Task RunAsync(ActorSystem? system)
    {
        while (system is not null)
        {
            var quarantine = StartActors(system);
            if (await Task.WhenAny(_stop.Task, quarantine).ConfigureAwait(false) == quarantine)
            {
                var node = await quarantine.ConfigureAwait(false);
                _logger.TryLog(log => log.LogWarning(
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
        _events = system.ActorOf(
            Props.Create(() =>
                new EventSenderActor(createClient, _knownNodes, _receipts, () => _receipts.Silence, TimeProvider.System)),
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
                return await Task.Run(() => SenderSystem.Create(_options, _logger)).ConfigureAwait(false);
            }
            catch (Exception e)
            {
                if (attempt == 1)
                {
                    _logger.TryLog(log => log.LogWarning("Failed to reconnect to the cluster; will retry. {Error}", e.Message));
                }

                await _stop.Task.EndsWithinAsync(RetryDelay).ConfigureAwait(false);
            }
        }

        return null;
    }

    private sealed class QuarantineListener(TaskCompletionSource<Address> quarantine) : UntypedActor
    {
        protected override void OnReceive(object message) => quarantine.TrySetResult(
            message is QuarantinedEvent byThis ? byThis.Address : ((ThisActorSystemQuarantinedEvent)message).RemoteAddress);
    }
}
