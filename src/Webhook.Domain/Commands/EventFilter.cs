namespace Webhook.Domain.Commands;

/// <summary>Search criteria for events.</summary>
/// <param name="State">One of <see cref="States"/>.</param>
/// <param name="Search">
/// Words to find, or a sequence number such as <c>#17</c>. See <see cref="SearchQuery"/>.
/// </param>
/// <param name="Since">The inclusive start time. See <see cref="By"/>.</param>
/// <param name="Until">The exclusive end time.</param>
public sealed record EventFilter(string State, string? Search = null, DateTimeOffset? Since = null, DateTimeOffset? Until = null)
{
    /// <summary>Queued events, including deferred events.</summary>
    public const string Undelivered = "undelivered";

    /// <summary>Queued events that were refused and will be retried.</summary>
    public const string Deferred = "deferred";

    /// <summary>Events that were refused too often or failed their transformation.</summary>
    public const string Parked = "parked";

    /// <summary>Delivered events that are still in the journal.</summary>
    public const string Delivered = "delivered";

    /// <summary>Events that the subscription's filter left out, that are still in the journal and were not replayed.</summary>
    public const string Filtered = "filtered";

    /// <summary>Queued events, then parked events, then delivered and filtered events.</summary>
    public const string All = "all";

    /// <summary>The valid values of <see cref="State"/>.</summary>
    public static readonly IReadOnlyList<string> States = [Undelivered, Deferred, Parked, Delivered, Filtered, All];

    /// <summary>A search by completion is slow, because it must read all later deliveries.</summary>
    public EventTime By { get; init; }

    /// <summary>Whether the dates select an event by any of its deliveries, whatever has happened to it since.</summary>
    internal bool SelectsDeliveries => By == EventTime.Delivered && (Since is not null || Until is not null);

    /// <summary>Parses the name of an <see cref="EventTime"/> in any letter case. Returns null if it is unknown.</summary>
    public static EventTime? ParseTime(string? name) => name?.Trim().ToLowerInvariant() switch
    {
        null or "" or "delivered" => EventTime.Delivered,
        "accepted" => EventTime.Accepted,
        "completed" => EventTime.Completed,
        _ => null,
    };

    /// <summary>
    /// The time by which <see cref="EventTime.Completed"/> selects an event. The acceptance replaces a missing or later time,
    /// so a search can stop at the events that were accepted before its range.
    /// </summary>
    internal static DateTimeOffset GetCompletion(DateTimeOffset? completedAt, DateTimeOffset acceptedAt) =>
        completedAt < acceptedAt ? completedAt.Value : acceptedAt;

    /// <summary>Whether the filter has dates that select events delivered or filtered before <paramref name="cutoff"/>.</summary>
    internal bool ReachesPast(DateTimeOffset cutoff)
    {
        if (State is not (Delivered or Filtered or All))
        {
            return false;
        }

        return Since is { } since ? since < cutoff : Until is not null;
    }

    internal bool Includes(DateTimeOffset? completedAt, DateTimeOffset acceptedAt, DateTimeOffset? deliveredAt) =>
        Includes(By switch
        {
            EventTime.Completed => GetCompletion(completedAt, acceptedAt),
            EventTime.Accepted => acceptedAt,
            _ => deliveredAt ?? acceptedAt,
        });

    /// <summary>Whether an event that was delivered at this time can be in range, before its payload has been read.</summary>
    internal bool MayIncludeDelivery(DateTimeOffset deliveredAt) =>
        By == EventTime.Delivered ? Includes(deliveredAt) : !(deliveredAt < Since);

    /// <summary>A rejection does not record when the lesson was completed, so any later rejection may be in range.</summary>
    internal bool MayIncludeRejection(DateTimeOffset rejectedAt) =>
        By == EventTime.Completed ? !(rejectedAt < Since) : Includes(rejectedAt);

    private bool Includes(DateTimeOffset time) => !(time < Since) && !(time >= Until);
}
