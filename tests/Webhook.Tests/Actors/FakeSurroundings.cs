using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Hosting;
using Webhook.Cluster.Actors;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;
using Webhook.Tests.Domain;

namespace Webhook.Tests.Actors;

/// <summary>The node's services that an actor calls. Each succeeds immediately unless a test replaces it.</summary>
internal sealed class FakeSurroundings(IActorRef region)
    : IRequiredActor<SubscriptionActor>, IOperatorNotifier, IJournalPruner, ISubscriptionListWriter, ILostRecords
{
    public Func<AcceptEvent, Task<Receipt>> OnNotify { get; set; } = notification => Task.FromResult(TestSubscription.NoOperators(notification));

    public Func<PayloadDeletion, Task> OnPrune { get; set; } = _ => Task.CompletedTask;

    public Func<SubscriptionSnapshot, Task<RepairDecision>> OnRepair { get; set; } =
        known => Task.FromResult(new RepairDecision(RepairAction.None, known.State.LastRecord));

    public ConcurrentQueue<SubscriptionListRow> Rows { get; } = new();

    public IActorRef ActorRef => region;

    public Task<IActorRef> GetAsync(CancellationToken cancellationToken = default) => Task.FromResult(region);

    public Task<Receipt> NotifyAsync(AcceptEvent notification) => OnNotify(notification);

    public Task RunAsync(PayloadDeletion deletion) => OnPrune(deletion);

    public void Update(SubscriptionListRow row) => Rows.Enqueue(row);

    public Task<RepairDecision> RepairAsync(string subscriptionId, SubscriptionSnapshot known, Lineage lineage, long? otherOwnerAt = null) => OnRepair(known);
}
