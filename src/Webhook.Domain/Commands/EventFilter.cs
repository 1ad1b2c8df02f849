namespace Webhook.Domain.Commands;

/// <summary>Search criteria for events.</summary>
/// <param name="State">One of <see cref="States"/>.</param>
/// <param name="Search">
/// Words to find, or a sequence number such as <c>#17</c>. See <see cref="SearchQuery"/>.
/// </param>
/// <param name="Since">
/// The inclusive start time. Delivered events are matched by their last delivery, other events by their acceptance.
/// </param>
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

    /// <summary>Matches delivered events by acceptance too. This is slower, because it reads all later deliveries.</summary>
    internal bool IsByAcceptance { get; init; }

    internal bool Includes(DateTimeOffset time) => !(time < Since) && !(time >= Until);

    /// <summary>Whether an event that was delivered at this time can be in range, before its acceptance has been read.</summary>
    internal bool MayIncludeDelivery(DateTimeOffset deliveredAt) =>
        IsByAcceptance ? Since is null || deliveredAt >= Since : Includes(deliveredAt);

    internal bool Includes(DateTimeOffset? acceptedAt, DateTimeOffset deliveredAt) =>
        Includes(IsByAcceptance ? acceptedAt ?? deliveredAt : deliveredAt);
}
