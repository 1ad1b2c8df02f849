namespace Webhook.Messages;

/// <summary>
/// Reads and writes outboxes' checkpoints in the cluster's database. <see cref="LessonEventSender"/> implements this interface.
/// If you wrap it in your own <see cref="ILessonEventSender"/>, forward these methods too, or your outbox cannot detect losses.
/// </summary>
/// <remarks>
/// Each call is a single attempt. Always pass a token with a timeout, because a request or its reply can be lost.
/// </remarks>
public interface ICheckpointClient
{
    /// <summary>Returns the current epoch and the outbox's checkpoint.</summary>
    /// <param name="outboxId">Identifies the outbox. The rules for subscription ids apply.</param>
    /// <param name="cancellation">Stops waiting for the reply.</param>
    /// <exception cref="CheckpointException">The cluster rejected the request.</exception>
    Task<CheckpointState> ReadCheckpointAsync(string outboxId, CancellationToken cancellation);

    /// <summary>Stores the outbox's checkpoint if its epoch is still the current one, and returns whether it was.</summary>
    /// <param name="outboxId">Identifies the outbox. The rules for subscription ids apply.</param>
    /// <param name="checkpoint">The new checkpoint, with the epoch from the preceding read.</param>
    /// <param name="cancellation">Stops waiting for the reply. The checkpoint may still be stored.</param>
    /// <exception cref="CheckpointException">The cluster rejected the request.</exception>
    Task<bool> WriteCheckpointAsync(string outboxId, Checkpoint checkpoint, CancellationToken cancellation);
}

/// <summary>The cluster cannot read or write a checkpoint now, for example because its database is unavailable.</summary>
/// <param name="message">The reason.</param>
public sealed class CheckpointException(string message) : Exception(message);
