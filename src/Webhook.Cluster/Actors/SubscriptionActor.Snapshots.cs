using Akka.Actor;
using Akka.Event;
using Akka.Persistence;
using Webhook.Domain;

namespace Webhook.Cluster.Actors;

// Snapshots, and the deletion of payloads that follows them.
public sealed partial class SubscriptionActor
{
    void ISubscriptionEffects.SaveSnapshot(SubscriptionSnapshot snapshot)
    {
        // Re-encrypt secrets with the newest key, so that old keys are needed only for old records.
        var state = snapshot.State;
        SaveSnapshot(
            state.Settings is { } settings
                ? snapshot with
                {
                    State = state with { Settings = settings.SelectSecrets(_services.Secrets.Reencrypt) },
                }
                : snapshot);
    }

    public void DeleteOlderSnapshots(long sequence) => DeleteSnapshots(new SnapshotSelectionCriteria(sequence - 1));

    public void DeletePayloads(PayloadDeletion deletion) => _services.Pruner.RunAsync(deletion).PipeTo(
        Self,
        success: () => new PayloadsDeleted(Instance, null),
        failure: e => new PayloadsDeleted(Instance, e));

    private void OnSnapshotMessage(object message)
    {
        switch (message)
        {
            case SaveSnapshotSuccess { Metadata.SequenceNr: var sequence }:
                FailPoint.Reach(FailPoint.BeforeDelete);
                _machine.SnapshotSaved(sequence);
                break;
            case SaveSnapshotFailure failed:
                Log.Warning(
                    failed.Cause, "Subscription {0}: failed to save the snapshot at record {1}; will retry later", _id,
                    failed.Metadata.SequenceNr);
                _machine.SnapshotFailed();
                break;
            case DeleteSnapshotsSuccess deleted:
                _machine.OlderSnapshotsDeleted(deleted.Criteria.MaxSequenceNr + 1);
                break;
            case DeleteSnapshotsFailure failed:
                Log.Warning(failed.Cause, "Subscription {0}: failed to delete old snapshots; will retry later", _id);
                _machine.SnapshotDeletionFailed();
                break;
            case PayloadsDeleted { Failure: var failure }:
                if (failure is not null)
                {
                    Log.Warning(failure, "Subscription {0}: failed to delete payloads; will retry", _id);
                }

                _machine.PayloadsDeleted(succeeded: failure is null);
                break;
            default:
                Unhandled(message);
                break;
        }
    }
}
