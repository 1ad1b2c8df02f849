namespace Webhook.Outbox;

/// <summary>The options of one database's <see cref="LessonOutbox"/>.</summary>
public sealed class LessonOutboxOptions
{
    internal const int MaxKeepDays = 3650;

    internal static readonly TimeSpan DefaultKeep = TimeSpan.FromDays(2);

    /// <summary>
    /// How long to keep an event after its latest receipt, so that it can be resent if the cluster's database loses it. Choose
    /// more than the time between the cluster's backups. The default is two days. Zero deletes each event at its receipt.
    /// </summary>
    /// <remarks>
    /// Events move to the table <c>lesson_outbox_kept</c>, including those rejected as <c>NoSubscription</c>. They contain
    /// personal data. While the cluster is unavailable or the outbox is incomplete, they stay up to 30 days longer. Set the same
    /// value on every instance that shares the database.
    /// </remarks>
    /// <exception cref="ArgumentOutOfRangeException">The value is negative, or more than 3,650 days.</exception>
    public TimeSpan KeepAccepted
    {
        get;
        set => field = value >= TimeSpan.Zero && value <= TimeSpan.FromDays(MaxKeepDays)
            ? value
            : throw new ArgumentOutOfRangeException(nameof(value), value, $"KeepAccepted must be from 0 to {MaxKeepDays} days.");
    } = DefaultKeep;

    /// <summary>
    /// Whether the outbox finds out by itself which kept events the cluster's database has lost, and resends them. The default is
    /// true. It needs a <see cref="KeepAccepted"/> above zero.
    /// </summary>
    public bool AutoResend { get; set; } = true;
}
