using System.Text.Json.Serialization;

namespace Webhook.Domain;

/// <summary>Whose pause it is. The two pauses are independent, and either stops delivery.</summary>
public enum PauseOwner
{
    [JsonStringEnumMemberName("operator")]
    Operator,

    [JsonStringEnumMemberName("customer")]
    Customer,
}

/// <summary>Builds the list <c>paused_by</c>. Equal lists are one instance, so that rows and views compare by value.</summary>
internal static class Pauses
{
    private static readonly IReadOnlyList<PauseOwner> Operator = [PauseOwner.Operator];
    private static readonly IReadOnlyList<PauseOwner> Customer = [PauseOwner.Customer];
    private static readonly IReadOnlyList<PauseOwner> Both = [PauseOwner.Operator, PauseOwner.Customer];

    /// <summary>Null if the subscription is not paused.</summary>
    public static IReadOnlyList<PauseOwner>? From(bool byOperator, bool byCustomer) => (byOperator, byCustomer) switch
    {
        (true, true) => Both,
        (true, false) => Operator,
        (false, true) => Customer,
        (false, false) => null,
    };

    /// <summary>A cancelled subscription counts as not paused, because a reactivation ends both pauses.</summary>
    public static IReadOnlyList<PauseOwner>? From(SubscriptionState state) =>
        state.IsCancelled ? null : From(state.IsPausedByOperator, state.CustomerPausedAt is not null);

    // compat: 0.22
    /// <summary>An older node reports only the phase, and knows only the operator's pause.</summary>
    public static IReadOnlyList<PauseOwner>? From(Phase phase) => From(phase == Phase.Paused, byCustomer: false);
}
