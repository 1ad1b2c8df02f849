using Webhook.Domain;
using Webhook.Domain.Events;

namespace Webhook.Tests.Domain.Properties;

/// <summary>A late reactivation first expires the events, which writes no record. So the journal alone misses that change.</summary>
internal sealed partial class Rules
{
    private readonly List<(long AfterRecord, DateTimeOffset At)> _expiries = [];

    public void NoteExpiry(long afterRecord)
    {
        _expiries.Add((afterRecord, subscription.Now));
        _replayed = (-1, "");
    }

    private SubscriptionState Apply(SubscriptionState before, SubscriptionEvent record) => _expiries
        .Where(expiry => expiry.AfterRecord == before.LastRecord + 1)
        .Aggregate(
            SubscriptionRules.Apply(before, record),
            (state, expiry) => RetentionRules.Expire(state, expiry.At - subscription.Policy.Retention, expiry.At));

    /// <summary>Each part of each record with the record's number, and a null part where the events expired.</summary>
    private IEnumerable<(SubscriptionEvent? Part, long Record)> ListPartsAndExpiries() => subscription.Journal.SelectMany(
        (record, i) => record.Parts
            .Concat(_expiries.Where(expiry => expiry.AfterRecord == i + 1).Select(SubscriptionEvent? (_) => null))
            .Select(part => (part, i + 1L)));
}
