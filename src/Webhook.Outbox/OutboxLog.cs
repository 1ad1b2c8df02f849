using Microsoft.Extensions.Logging;
using Webhook.Messages;

namespace Webhook.Outbox;

internal static partial class OutboxLog
{
    [LoggerMessage(
        LogLevel.Warning,
        "Event {Event} for {Subscription} was rejected and is kept in lesson_outbox for {Days} days. {Reason}: {Detail} "
            + "See the row's reason column")]
    public static partial void Rejected(
        ILogger logger, string @event, string subscription, int days, RejectReason reason, string detail);

    [LoggerMessage(
        LogLevel.Warning,
        "Resent event {Event} for {Subscription} was rejected and stays in lesson_outbox_kept. {Reason}: {Detail}")]
    public static partial void ResentRejected(
        ILogger logger, string @event, string subscription, RejectReason reason, string detail);

    [LoggerMessage(
        LogLevel.Warning,
        "Resent events for {Subscription} are being rejected as NoSubscription and stay in lesson_outbox_kept. If a restore lost "
            + "the subscription, recreate it, then resend its events by naming it")]
    public static partial void SubscriptionMissing(ILogger logger, string subscription);

    [LoggerMessage(
        LogLevel.Warning,
        "Resent {Type} events for {Subscription} are being rejected, because the subscription no longer selects that type. They "
            + "stay in lesson_outbox for 30 days. To deliver them, select the type again, then run "
            + "'webhook outbox retry --subscription ID', or call RetryAsync with the subscription's id. Events that were never "
            + "accepted need 'webhook outbox resend --since TIME --subscription ID' instead")]
    public static partial void TypeUnselected(ILogger logger, string type, string subscription);

    [LoggerMessage(
        LogLevel.Information,
        "Subscription {Subscription} does not exist or is cancelled, so its events are not delivered (NoSubscription). If this "
            + "customer uses webhooks, check subscription_id")]
    public static partial void NoSubscription(ILogger logger, string subscription);

    [LoggerMessage(
        LogLevel.Warning,
        "The queue of {Subscription} is full, so its events stay in lesson_outbox; will retry. Check whether the subscription is "
            + "paused or its endpoint is failing")]
    public static partial void QueueFull(ILogger logger, string subscription);

    [LoggerMessage(
        LogLevel.Information,
        "More subscriptions' events are being rejected as {Reason}. This log names at most {PerMinute} subscriptions a minute, "
            + "and {Total} in all")]
    public static partial void SubscriptionsOmitted(ILogger logger, RejectReason reason, int perMinute, int total);

    [LoggerMessage(LogLevel.Information, "The outbox in {Database} has the id {Outbox}")]
    public static partial void Identified(ILogger logger, string? database, string outbox);

    [LoggerMessage(LogLevel.Information, "Queued {Count} kept events since {Since:O} for resending in {Database}")]
    public static partial void Queued(ILogger logger, int count, DateTimeOffset since, string? database);

    [LoggerMessage(
        LogLevel.Warning,
        "The resend since {Since:O} may be incomplete, because {Database} keeps events for only {KeepAccepted} (KeepAccepted)")]
    public static partial void ResendIncomplete(ILogger logger, DateTimeOffset since, string? database, TimeSpan keepAccepted);

    [LoggerMessage(
        LogLevel.Warning,
        "The outbox in {Database} is still incomplete, because this resend left out kept events that the cluster may have lost. "
            + "Resend from an earlier time, and name any skipped subscriptions. Once nothing is missing, clear the status with "
            + "'webhook outbox resend --since 1s', or call ResendAsync with the current time")]
    public static partial void StillIncomplete(ILogger logger, string? database);

    [LoggerMessage(
        LogLevel.Warning, "Cleared the status incomplete of the outbox in {Database}, so it deletes expired events again")]
    public static partial void NoLongerIncomplete(ILogger logger, string? database);

    [LoggerMessage(
        LogLevel.Warning,
        "Failed to delete expired events from lesson_outbox_kept in {Database}; retrying every minute. {Error}")]
    public static partial void PurgeFailed(ILogger logger, string? database, string error);

    [LoggerMessage(
        LogLevel.Warning,
        "The resend skipped {Count} events in {Database} that were only ever rejected as NoSubscription. To resend them, name "
            + "their subscriptions: {Subscriptions}")]
    public static partial void Skipped(ILogger logger, int count, string? database, string subscriptions);

    [LoggerMessage(
        LogLevel.Warning,
        "The id sequence of lesson_outbox in {Database} was reset. Kept events are being renumbered so that none is overwritten. "
            + "Set the sequence above the highest id in lesson_outbox_kept, or a resend can make your own inserts fail")]
    public static partial void IdsReset(ILogger logger, string? database);

    [LoggerMessage(
        LogLevel.Information, "No receipts for {Seconds} s; offering the lease in {Database} to other instances of this service")]
    public static partial void OfferingLease(ILogger logger, double seconds, string? database);

    [LoggerMessage(
        Message = "The cluster's database {Cause}. Resending {Count} events received from {Since:O} to {Until:O} in {Database}")]
    public static partial void Resending(
        ILogger logger, LogLevel level, string cause, int count, DateTimeOffset since, DateTimeOffset until, string? database);

    [LoggerMessage(
        LogLevel.Information,
        "Outbox {Outbox} in {Database} wrote its first checkpoint. Events received since {Since:O} are resent if they are lost")]
    public static partial void FirstCheckpoint(ILogger logger, string outbox, string? database, DateTimeOffset since);

    [LoggerMessage(
        LogLevel.Warning,
        "The cluster has no checkpoint for the outbox in {Database}, which last wrote one for {Since:O}, so nothing is resent. "
            + "If the cluster's database is empty, restore it. If its backup predates the first checkpoint, run "
            + "'webhook outbox resend' or call ResendAsync")]
    public static partial void CheckpointMissing(ILogger logger, string? database, DateTimeOffset since);

    [LoggerMessage(
        LogLevel.Warning,
        "The outbox in {Database} wrote no checkpoints from {Since:O} to {Until:O}, so events received then are not resent. If "
            + "the cluster's database was restored or failed over then, run 'webhook outbox resend' or call ResendAsync")]
    public static partial void Unchecked(ILogger logger, string? database, DateTimeOffset since, DateTimeOffset until);

    [LoggerMessage(
        LogLevel.Error,
        "The cluster's database has lost events received from {Since:O} to {Until:O}, and {Database} no longer keeps them. "
            + "Add them to the outbox again from your own records, and raise KeepAccepted or the relay's --keep")]
    public static partial void LossExpired(ILogger logger, DateTimeOffset since, DateTimeOffset until, string? database);

    [LoggerMessage(
        LogLevel.Warning,
        "The outbox in {Database} cannot detect lost events. After a restore or failover, run 'webhook outbox resend' or call "
            + "ResendAsync. {Reason}")]
    public static partial void Undetected(ILogger logger, string? database, string reason);

    [LoggerMessage(LogLevel.Warning, "Failed to check the outbox in {Database} for lost events; will retry. {Error}")]
    public static partial void CheckFailed(ILogger logger, string? database, string error);

    [LoggerMessage(
        LogLevel.Warning,
        "The outbox in {Database} stopped without a final checkpoint. If the cluster restarts before this service does, the "
            + "events of the last seconds are resent, and may be delivered again. {Error}")]
    public static partial void FinalCheckFailed(ILogger logger, string? database, string error);

    [LoggerMessage(
        LogLevel.Warning,
        "Another outbox is overwriting the checkpoints of {Outbox} in {Database}, so lost events may not be resent. If this "
            + "database or the other outbox's is a copy, reset the id in the copy only: "
            + "UPDATE lesson_outbox SET subscription_id = '' WHERE id = 0")]
    public static partial void SharedId(ILogger logger, string outbox, string? database);

    [LoggerMessage(
        LogLevel.Warning,
        "Revoked the rights of the role anon to the outbox in {Database}. Until now, users of a public API could read or forge "
            + "events, so check lesson_outbox and lesson_outbox_kept for forgeries")]
    public static partial void AnonRevoked(ILogger logger, string? database);

    [LoggerMessage(
        LogLevel.Error,
        "Events in {Tables} are not being sent, because the outbox in {Database} reads only its own lesson_outbox. Make your "
            + "service insert every tenant's events into that table, then move these rows there. See "
            + "docs/monitoring.md#webhookoutboxstraytable")]
    public static partial void StrayTablesFound(ILogger logger, string tables, string? database);

    [LoggerMessage(LogLevel.Information, "The outbox in {Database} no longer finds stray events in other schemas")]
    public static partial void StrayTablesGone(ILogger logger, string? database);

    [LoggerMessage(
        LogLevel.Warning,
        "The outbox in {Database} is not allowed to read tables in other schemas, which may have events that are not being "
            + "sent: {Tables} ({Count} in total). To let the outbox check them, run this as their owner: {Grants}")]
    public static partial void StrayTablesUnreadable(ILogger logger, string? database, int count, string tables, string grants);

    [LoggerMessage(
        LogLevel.Warning, "The outbox in {Database} failed to search other schemas for stray events; will retry. {Error}")]
    public static partial void StraySearchFailed(ILogger logger, string? database, string error);

    [LoggerMessage(LogLevel.Warning, "The outbox in {Database} may not see all its events. {Error}")]
    public static partial void RowsHidden(ILogger logger, string? database, string error);

    [LoggerMessage(
        LogLevel.Information,
        "Queued {Count} rejected events again in {Database}; skipped {StillInvalid} that are still invalid, and {Corrected} "
            + "that were already corrected")]
    public static partial void Retrying(ILogger logger, int count, string? database, int stillInvalid, int corrected);

    [LoggerMessage(LogLevel.Information, "Erased {Count} events of a learner in {Database}")]
    public static partial void Erased(ILogger logger, int count, string? database);

    [LoggerMessage(
        LogLevel.Warning,
        "The erasure left {Count} related events in {Database}, which may be another learner's. EraseAsync returns "
            + "them, and has the options to erase them")]
    public static partial void RelatedLeft(ILogger logger, int count, string? database);

    [LoggerMessage(LogLevel.Information, "The outbox in {Database} is checking for lost events again")]
    public static partial void Detecting(ILogger logger, string? database);

    [LoggerMessage(LogLevel.Error, "The outbox in {Database} cannot work. {Error}")]
    public static partial void Unsupported(ILogger logger, string? database, string error);
}
