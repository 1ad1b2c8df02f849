using Webhook.Domain;

namespace Webhook.Cluster.Checkpoints;

/// <summary>An outbox that has written no checkpoint for over <see cref="OutboxView.SilenceLimit"/>.</summary>
/// <param name="Id">The outbox's id.</param>
/// <param name="Since">When its last checkpoint was written.</param>
internal sealed record SilentOutbox(string Id, DateTimeOffset Since)
{
    /// <summary>Starts a sentence about one or more silent outboxes.</summary>
    public static string Describe(IReadOnlyList<SilentOutbox> outboxes)
    {
        var since = TimeText.Utc(outboxes.Min(outbox => outbox.Since));
        return outboxes is [var only]
            ? $"The outbox {only.Id} has been silent since {since}"
            : $"{outboxes.Count} outboxes are silent, the earliest since {since}";
    }
}
