namespace Webhook.Messages;

/// <summary>A checkpoint request or reply over Akka remoting.</summary>
internal interface ICheckpointMessage;

/// <summary>A request whose reply is a <see cref="CheckpointState"/> or a <see cref="CheckpointRejected"/>.</summary>
/// <param name="OutboxId">Identifies the outbox.</param>
/// <param name="Write">The checkpoint to store if its epoch is the current one; null to only read.</param>
internal sealed record CheckpointRequest(string OutboxId, Checkpoint? Write = null) : ICheckpointMessage
{
    /// <summary>The name of the actor that receives these requests on every node.</summary>
    public const string ActorName = "outbox-checkpoints";
}

internal sealed record CheckpointRejected(string Detail) : ICheckpointMessage;
