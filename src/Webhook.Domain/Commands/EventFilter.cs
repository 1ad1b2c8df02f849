namespace Webhook.Domain.Commands;

/// <summary>Which events are wanted.</summary>
/// <param name="State">One of <see cref="States"/>.</param>
/// <param name="Search">Only those with this in their id, or in the learner's name or e-mail address, or with
/// this number, such as <c>#17</c>.</param>
/// <param name="Since">Only from this time on: of a delivered event it is the latest delivery that counts, of others the
/// acceptance.</param>
/// <param name="Until">Only before this time.</param>
public sealed record EventFilter(string State, string? Search = null, DateTimeOffset? Since = null, DateTimeOffset? Until = null)
{
    /// <summary>Accepted, and neither delivered nor parked; the deferred ones too.</summary>
    public const string Undelivered = "undelivered";

    /// <summary>Those of the undelivered that were refused, and come again later.</summary>
    public const string Deferred = "deferred";

    /// <summary>Refused too often.</summary>
    public const string Parked = "parked";

    /// <summary>Delivered, as long as the journal tells of it.</summary>
    public const string Delivered = "delivered";

    /// <summary>First what is undelivered, then what is parked, then what was delivered.</summary>
    public const string All = "all";

    /// <summary>What <see cref="State"/> may be.</summary>
    public static readonly IReadOnlyList<string> States = [Undelivered, Deferred, Parked, Delivered, All];

    /// <summary>Whether it finds an event that was delivered at <paramref name="time"/>.</summary>
    internal bool Finds(string eventId, long number, Learner? learner, DateTimeOffset time) =>
        !(time < Since) && !(time >= Until) && (Search is null || Learner.IsFound(Search, eventId, number, learner));
}
