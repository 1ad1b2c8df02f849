using Akka.Actor;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Mail;
using Webhook.Cluster.Subscriptions.Retention;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Operations;

/// <summary>Operations that belong to no single subscription.</summary>
internal sealed class ClusterOperations(OperationRunner runner, ClusterInspector cluster, LearnerErasure erasure, TestMail mail)
{
    /// <summary>Runs <see cref="Operation.Leave"/> or <see cref="Operation.Down"/>, and returns the member's address.</summary>
    public Task<Result<Address>> RemoveMemberAsync(Caller caller, Operation removal, string address) =>
        runner.RunAsync(
            caller, removal with { Detail = address }, OperationTarget.None,
            () => Task.FromResult(removal == Operation.Down ? cluster.Down(address) : cluster.Leave(address)),
            member => removal with { Detail = member.ToString() });

    public Task<Result<Erasure>> EraseLearnerAsync(
        Caller caller, LearnerKey learner, ErasurePosition? after, bool isDryRun, CancellationToken cancellation)
    {
        var operation = isDryRun ? Operation.EraseLearner.AsDryRun() : Operation.EraseLearner;
        return runner.RunAsync<Erasure>(
            caller, operation, OperationTarget.None, async () => await erasure.RunAsync(learner, after, isDryRun, cancellation),
            done => operation with
            {
                Detail = $"events: {done.Events.Count}, subscriptions: {done.Events.DistinctBy(e => e.Subscription).Count()}",
            });
    }

    public Task<Result<MailOutcome>> TestMailAsync(Caller caller, string to, CancellationToken cancellation) =>
        runner.RunAsync(caller, Operation.TestMail, OperationTarget.None, () => mail.SendAsync(to, cancellation));
}
