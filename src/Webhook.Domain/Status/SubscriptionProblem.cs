using System.Text.Json.Serialization;

namespace Webhook.Domain;

/// <summary>The kinds of problem that a subscription can have, worst first.</summary>
public enum ProblemKind
{
    [JsonStringEnumMemberName("suspended")]
    Suspended,

    [JsonStringEnumMemberName("failing")]
    Failing,

    [JsonStringEnumMemberName("queue_full")]
    QueueFull,

    [JsonStringEnumMemberName("rejected")]
    Rejected,

    [JsonStringEnumMemberName("parked")]
    Parked,

    [JsonStringEnumMemberName("replay_stopped")]
    ReplayStopped,

    [JsonStringEnumMemberName("deferred")]
    Deferred,

    [JsonStringEnumMemberName("behind")]
    Behind,

    [JsonStringEnumMemberName("filter_passes_nothing")]
    FilterPassesNothing,

    [JsonStringEnumMemberName("filter_fails")]
    FilterFails,

    [JsonStringEnumMemberName("certificate_expiring")]
    CertificateExpiring,
}

/// <summary>An open problem of a subscription.</summary>
/// <param name="Kind">What is wrong.</param>
/// <param name="Message">A sentence for people, without learners' data. The wording may change.</param>
public sealed record SubscriptionProblem(ProblemKind Kind, string Message)
{
    /// <summary>The number of events concerned. Omitted if it does not apply or is unknown.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Count { get; init; }

    /// <summary>When the problem began, in UTC. Omitted if that is unknown.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? Since { get; init; }

    /// <summary>Whether the problem is shown as an error, rather than as a warning.</summary>
    [JsonIgnore]
    public bool IsSevere { get; init; }
}
