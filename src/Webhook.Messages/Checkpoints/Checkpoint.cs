namespace Webhook.Messages;

/// <summary>
/// An outbox's record in the cluster's database. It is lost or restored together with the events, so it shows what to resend.
/// </summary>
/// <param name="Time">
/// Every event whose latest receipt is older than this time, by the outbox's clock, is in the database or queued for resending.
/// </param>
/// <param name="Epoch">The database's epoch when the checkpoint was written.</param>
/// <param name="Resending">The number of events that were queued for resending and had no receipt yet.</param>
/// <param name="Incomplete">Whether events may have been lost that the outbox could not resend by itself.</param>
public sealed record Checkpoint(DateTimeOffset Time, string Epoch, long Resending = 0, bool Incomplete = false);

/// <summary>What the cluster's database holds for one outbox.</summary>
/// <param name="Epoch">A random value that changes whenever the database may have lost records.</param>
/// <param name="Checkpoint">The outbox's checkpoint; null if the database has none.</param>
public sealed record CheckpointState(string Epoch, Checkpoint? Checkpoint = null) : ICheckpointMessage;
