using System.Buffers;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Domain;
using Webhook.Domain.Events;
using Webhook.Messages;

namespace Webhook.Cluster.Subscriptions.Learners;

/// <summary>
/// Says which of many learners a record concerns, at about the cost of checking one learner. Its indexes only narrow the choice;
/// <see cref="LearnerRecords"/> decides, as in an erasure.
/// </summary>
internal sealed class LearnerCandidates
{
    private readonly List<LearnerRecords> _all;
    private readonly ILookup<string, LearnerRecords> _byEmail;
    private readonly ILookup<string, LearnerRecords> _byId;
    private readonly ILookup<uint, LearnerRecords> _byHash;
    private readonly SearchValues<string> _emails;

    public LearnerCandidates(IEnumerable<LearnerKey> learners)
    {
        _all = [.. learners.Distinct().Select(learner => new LearnerRecords(learner))];
        _byEmail = _all.Where(records => !string.IsNullOrEmpty(records.Learner.Email))
            .ToLookup(records => AddressSpelling.Normalize(records.Learner.Email!), StringComparer.OrdinalIgnoreCase);
        _byId = _all.Where(records => !string.IsNullOrEmpty(records.Learner.Id))
            .ToLookup(records => records.Learner.Id!, StringComparer.Ordinal);
        _byHash = _all.SelectMany(records => records.Hashes, (records, hash) => (Records: records, Hash: hash))
            .ToLookup(pair => pair.Hash, pair => pair.Records);
        _emails = SearchValues.Create([.. _byEmail.Select(group => group.Key)], StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Adds the learners whom a record has as a user, a mention or a hash, or in an endpoint's response.</summary>
    public void Collect(SubscriptionEvent record, HashSet<LearnerKey> found)
    {
        if (_all.Count == 0)
        {
            return;
        }

        foreach (var entry in record.Parts.SelectMany(HistoryEntry.In))
        {
            if (entry.Payload.IsEmpty)
            {
                CollectHash(entry.Event.Learner.Email, entry, found);
                CollectHash(entry.Event.Learner.Id, entry, found);
            }
            else
            {
                CollectPayload(entry.Payload, found);
            }

            if (entry.Attempt is { } attempt && (HasEmail(attempt.Excerpt) || HasEmail(attempt.Error)))
            {
                found.UnionWith(_all.Where(records => records.IsMentionedIn(attempt)).Select(records => records.Learner));
            }
        }
    }

    // old data: 0.3
    /// <summary>Adds the learners of queued and parked events. Version 0.3.0 kept no record for some parked events.</summary>
    public void Collect(EventQueue held, HashSet<LearnerKey> found)
    {
        if (_all.Count == 0)
        {
            return;
        }

        foreach (var e in held.Queued.Values.Concat(held.Parked.Values))
        {
            CollectPayload(e.Payload, found);
        }
    }

    private void CollectHash(uint hash, HistoryEntry entry, HashSet<LearnerKey> found)
    {
        foreach (var records in _byHash[hash])
        {
            if (records.Matches(entry))
            {
                found.Add(records.Learner);
            }
        }
    }

    private void CollectPayload(ReadOnlyMemory<byte> payload, HashSet<LearnerKey> found)
    {
        var fields = EventFields.FromPayload(payload);
        var stored = new LearnerKey(fields.Learner?.Email ?? "", fields.UserId);
        foreach (var records in _byEmail[AddressSpelling.Normalize(stored.Email!)].Concat(_byId[stored.Id!]))
        {
            if (records.Learner.IsIn(payload))
            {
                found.Add(records.Learner);
            }
        }

        foreach (var text in AddressMentions.ListTextsInCanonical(payload.Span).Where(HasEmail))
        {
            found.UnionWith(_all.Select(records => records.Learner).Where(learner => learner.IsMentioned(text)));
        }
    }

    private bool HasEmail(string? text) => text is not null && AddressSpelling.Normalize(text).AsSpan().ContainsAny(_emails);
}
