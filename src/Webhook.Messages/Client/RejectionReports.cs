namespace Webhook.Messages;

/// <summary>
/// Creates the reports of events that the sender rejected itself. Without a report, support could not tell such an event from an
/// event that was never sent.
/// </summary>
internal sealed class RejectionReports(TimeProvider clock)
{
    /// <summary>The rate limit for reports, which get no receipts and therefore have no backpressure.</summary>
    internal const int MaxPerSecond = 100;

    /// <summary>Reports that may be sent at once, as many as a subscription tracks, so that a bad release is counted.</summary>
    internal const int MaxBurst = 10_000;

    /// <summary>Longer than any valid id, so that a truncated id is still invalid.</summary>
    private const int MaxLength = 256;

    private readonly Lock _lock = new();

    /// <summary>
    /// The subscriptions that were told in this second that reports are being skipped. Each type counts separately, because a
    /// node ignores the reports of an unselected type.
    /// </summary>
    private readonly HashSet<(string Subscription, string? Type)> _told = [];
    private long _since = clock.GetTimestamp();
    private int _available = MaxBurst;

    /// <summary>
    /// Returns the report, or null if it is skipped. Above the rate limit, one report a second for each of up to
    /// <see cref="MaxPerSecond"/> subscriptions says so, because their warnings must not end when the reported events are resent.
    /// </summary>
    public Rejected? Create(Rejected rejected)
    {
        bool isLimited;
        lock (_lock)
        {
            if (clock.GetElapsedTime(_since).TotalSeconds is >= 1 and var seconds)
            {
                (_since, _available) = (clock.GetTimestamp(), (int)Math.Min(MaxBurst, _available + (seconds * MaxPerSecond)));
                _told.Clear();
            }

            isLimited = _available == 0;
            if (!isLimited)
            {
                _available--;
            }
            else if (_told.Count >= MaxPerSecond || !_told.Add((Truncate(rejected.SubscriptionId), rejected.Type)))
            {
                return null;
            }
        }

        // The detail can quote the payload, so the problem takes its place. The other fields can have any length.
        return new Rejected(
            Truncate(rejected.SubscriptionId), Truncate(rejected.EventId), rejected.Reason, Truncate(rejected.Field),
            rejected.Problem ?? "")
        {
            HasMore = isLimited ? true : null,
        };
    }

    private static string Truncate(string? text) => text is { Length: > MaxLength } ? text[..MaxLength] : text ?? "";
}
