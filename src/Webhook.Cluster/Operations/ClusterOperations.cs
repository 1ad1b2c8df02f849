using Akka.Actor;
using Webhook.Cluster.Checkpoints;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Mail;
using Webhook.Cluster.Subscriptions.Learners;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Operations;

/// <summary>Operations that belong to no single subscription.</summary>
internal sealed class ClusterOperations(
    OperationRunner runner, ClusterInspector cluster, LearnerFinder finder, LearnerErasure erasure, TestMail mail,
    CheckpointService checkpoints)
{
    /// <summary>Runs <see cref="Operation.Leave"/> or <see cref="Operation.Down"/>, and returns the member's address.</summary>
    public Task<Result<Address>> RemoveMemberAsync(Caller caller, Operation removal, string address) =>
        runner.RunAsync(
            caller, removal with { Detail = address }, OperationTarget.None,
            () => Task.FromResult(removal == Operation.Down ? cluster.Down(address) : cluster.Leave(address)),
            member => removal with { Detail = member.ToString() });

    public Task<Result<OutboxView>> RetireOutboxAsync(Caller caller, string id) =>
        runner.RunAsync(
            caller, Operation.RetireOutbox with { Detail = id }, OperationTarget.None,
            () => checkpoints.RetireAsync(id, CancellationToken.None));

    public async Task<Result<LearnerEvents>> FindLearnerAsync(
        Caller caller, LearnerQuery query, ScanPosition? after, CancellationToken cancellation)
    {
        var result = await runner.RunAsync(
            caller, Operation.FindLearner, OperationTarget.None, () => finder.FindAsync(query, after, cancellation));
        if (result.Value is { Next: null } found && await DescribeSilentOutboxesAsync(caller, cancellation) is { } cause)
        {
            return found with { Warning = cause, OtherCauses = [cause, .. found.OtherCauses] };
        }

        return result;
    }

    /// <summary>Says where a missing result may be. Null for customers, and if no outbox is known to be silent.</summary>
    public async Task<string?> DescribeSilentOutboxesAsync(Caller caller, CancellationToken cancellation)
    {
        if (!await runner.IsAllowedAsync(caller, Operation.FindLearner, OperationTarget.None)
            || await checkpoints.TryListSilentAsync(cancellation) is not { Count: > 0 } silent)
        {
            return null;
        }

        return $"{SilentOutbox.Describe(silent)}, so a missing result may not have been sent yet. Ask an operator to "
            + "check the relay or service.";
    }

    public Task<Result<Erasure>> EraseLearnerAsync(
        Caller caller, LearnerKey learner, string? subscriptionId, ScanPosition? after, bool isDryRun,
        CancellationToken cancellation)
    {
        var operation = isDryRun ? Operation.EraseLearner.AsDryRun() : Operation.EraseLearner;
        // A cancelled request would leave the audit log unsure of the result, so a real erasure has only its time limit.
        var stop = isDryRun ? cancellation : CancellationToken.None;
        return runner.RunAsync(
            caller, operation, OperationTarget.None,
            () => erasure.RunAsync(learner, subscriptionId, after, isDryRun, erased => AuditAsync(caller, erased), stop),
            done => operation with
            {
                Detail = $"events: {done.Events.Count}, subscriptions: {done.Events.DistinctBy(e => e.Subscription).Count()}"
                    + (learner.WithMentions ? ", with mentions" : "")
                    + (done.Related.Count == 0 ? "" : $", related events left: {done.Related.Count}")
                    + (subscriptionId is null ? "" : $", searched only {subscriptionId}"),
            });
    }

    public Task<Result<MailOutcome>> TestMailAsync(Caller caller, string to, CancellationToken cancellation) =>
        runner.RunAsync(caller, Operation.TestMail, OperationTarget.None, () => mail.SendAsync(to, cancellation));

    /// <summary>Lists the events by sequence number only, since an id can identify the learner.</summary>
    private Task AuditAsync(Caller caller, ErasedBacklog erased)
    {
        var part = Operation.EraseLearner with
        {
            Detail = $"undelivered events: {erased.Numbers.Count}",
            ListDiscarded = () => DiscardedEvents.Describe(erased.Numbers.Select(number => new DiscardedEvent(number, null))),
        };
        return runner.RecordPartAsync(caller, part, erased.SubscriptionId, erased.IsConfirmed);
    }
}
