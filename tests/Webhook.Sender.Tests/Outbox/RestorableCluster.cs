using System.Collections.Immutable;
using Webhook.Messages;

namespace Webhook.Tests.Outbox;

/// <summary>A cluster for one outbox, whose database can be backed up and restored.</summary>
internal sealed class RestorableCluster : ILessonEventSender, ICheckpointClient
{
    private readonly Lock _lock = new();
    private int _epoch;
    private int _reads;
    private int _sends;

    public Backup Database { get; private set; } = new([], null);

    public string? OutboxId { get; private set; }

    public int Reads => _reads;

    public int Sends => _sends;

    /// <summary>Never replies to checkpoint requests, like a node of 0.6.0.</summary>
    public bool IgnoresCheckpoints { get; set; }

    /// <summary>Runs after an event is stored, and can delay its receipt.</summary>
    public Func<string, CancellationToken, Task> BeforeReceipt { get; set; } = (_, _) => Task.CompletedTask;

    /// <summary>Runs before a checkpoint is read, and can replace it, as another writer would.</summary>
    public Func<Checkpoint, Checkpoint> BeforeRead { get; set; } = checkpoint => checkpoint;

    /// <summary>Whether the outbox has written a checkpoint on the current epoch, with nothing left to resend.</summary>
    public bool IsCurrent => Database.Checkpoint is { Resending: 0 } checkpoint && checkpoint.Epoch == Epoch;

    private string Epoch => $"epoch-{_epoch}";

    public void Restore(Backup backup, bool keepsEpoch = false)
    {
        lock (_lock)
        {
            (Database, _epoch) = (backup, keepsEpoch ? _epoch : _epoch + 1);
        }
    }

    public Task<Receipt> SendAsync(LessonCompleted lesson, CancellationToken cancellation = default) => throw new NotSupportedException();

    public async Task<Receipt> SendAsync(RenderedEvent rendered, CancellationToken cancellation = default)
    {
        var (subscription, eventId, _) = rendered;
        Receipt receipt;
        lock (_lock)
        {
            _sends++;
            receipt = !Database.HasSubscriptions || subscription == "nobody" ? new Rejected(subscription, eventId, RejectReason.NoSubscription, null, "")
                : Database.Events.Contains(eventId) ? new Duplicate(subscription, eventId)
                : new Accepted(subscription, eventId);
            Database = receipt is Accepted ? Database with { Events = Database.Events.Add(eventId) } : Database;
        }

        await BeforeReceipt(eventId, cancellation);
        return receipt;
    }

    public async Task<CheckpointState> ReadCheckpointAsync(string outboxId, CancellationToken cancellation)
    {
        Interlocked.Increment(ref _reads);
        OutboxId = outboxId;
        await Task.Delay(IgnoresCheckpoints ? Timeout.Infinite : 0, cancellation);
        lock (_lock)
        {
            Database = Database.Checkpoint is { } checkpoint ? Database with { Checkpoint = BeforeRead(checkpoint) } : Database;
            return new CheckpointState(Epoch, Database.Checkpoint);
        }
    }

    public Task<bool> WriteCheckpointAsync(string outboxId, Checkpoint checkpoint, CancellationToken cancellation)
    {
        lock (_lock)
        {
            Database = checkpoint.Epoch == Epoch ? Database with { Checkpoint = checkpoint } : Database;
            return Task.FromResult(checkpoint.Epoch == Epoch);
        }
    }

    internal sealed record Backup(ImmutableList<string> Events, Checkpoint? Checkpoint, bool HasSubscriptions = true);
}
