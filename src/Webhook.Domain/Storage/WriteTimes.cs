using Webhook.Domain.Events;

namespace Webhook.Domain;

/// <summary>When records were last confirmed, by the node's clock. A failover that goes back further loses them.</summary>
/// <param name="LastWrite">The time of the last record; the default value if there is none.</param>
/// <param name="LastChange">The time of the last change by a person or an import, which no sender resends.</param>
public readonly record struct WriteTimes(DateTimeOffset LastWrite, DateTimeOffset LastChange)
{
    public WriteTimes With(SubscriptionEvent record, DateTimeOffset at) => Max(new(at, record.IsUserChange ? at : default));

    /// <summary>A restore writes everything again, and the next failover can lose it again.</summary>
    public WriteTimes RestoredAt(DateTimeOffset at) => Max(new(at, LastChange == default ? default : at));

    public WriteTimes Max(WriteTimes other) => new(
        LastWrite > other.LastWrite ? LastWrite : other.LastWrite,
        LastChange > other.LastChange ? LastChange : other.LastChange);
}
