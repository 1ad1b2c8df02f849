using Webhook.Cluster.Subscriptions.History;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Subscriptions.Learners;

/// <summary>
/// What one request has found out about a subscription's related events. The search for the address also finds the mentions
/// and the learner's user ids. <see cref="RelatedSearch"/> then looks for those ids.
/// </summary>
/// <param name="subscriptionId">The subscription id.</param>
/// <param name="trails">The learner's own events.</param>
/// <param name="range">The records that the request covers.</param>
internal sealed class RelatedEvents(string subscriptionId, LearnerTrails trails, RecordRange range)
{
    private readonly Dictionary<string, (RelatedEvent Event, long Record)> _found = new(StringComparer.Ordinal);
    private readonly List<(string Id, long Record)> _userIds = [];

    public string SubscriptionId => subscriptionId;

    public LearnerTrails Trails => trails;

    public RecordRange Range => range;

    /// <summary>Null until a user id is known.</summary>
    public UserIdScan? Scan { get; set; }

    /// <summary>The first record of the current generation; 0 if the subscription has not been asked.</summary>
    public long GenerationStart { get; set; }

    /// <summary>Whether time ran out during the scan for user ids.</summary>
    public bool IsCut => Scan is { Next: > 0 };

    /// <summary>Whether a record that may have a related event is corrupt.</summary>
    public bool HasGaps { get; set; }

    /// <summary>The events. An earlier generation's cannot be opened, so they link to the subscription.</summary>
    public IEnumerable<RelatedEvent> Events => _found.Values.Select(found =>
        found.Record < GenerationStart ? found.Event with { Path = SubscriptionPath } : found.Event);

    private LearnerKey Learner => trails.Records.Learner;

    private string SubscriptionPath => $"/subscriptions/{subscriptionId}";

    /// <summary>Adds what <see cref="LearnerTrails"/> has returned for a record.</summary>
    public void AddRecord(IReadOnlyList<HistoryEntry> entries, long record)
    {
        if (Learner.Email is null)
        {
            return;
        }

        foreach (var entry in entries.Where(entry => !entry.Payload.IsEmpty))
        {
            if (trails.Records.Matches(entry))
            {
                AddUserId(entry.Payload, record);
            }
            else if (trails.Records.IsMentionedInData(entry))
            {
                Add(entry, record, userId: null);
            }
        }
    }

    /// <summary>Remembers the payload's <c>user.id</c>, unless the payload only mentions the learner.</summary>
    public void AddUserId(ReadOnlyMemory<byte> payload, long record)
    {
        if (new LearnerKey(Learner.Email, null).IsIn(payload))
        {
            _userIds.Add((EventFields.FromPayload(payload).UserId, record));
        }
    }

    /// <summary>Lists the user ids that have not been searched for yet.</summary>
    public List<KnownUserId> ListNewUserIds(GenerationStart start) =>
        [.. _userIds.Select(found => new KnownUserId(found.Id, IsFormer: found.Record < start.Record)).Except(Scan?.Ids ?? [])];

    /// <summary>Adds an event that has one of the learner's user ids, unless the search for the address finds it too.</summary>
    public void AddWithUserId(HistoryEntry entry, long record, string userId)
    {
        if (!trails.Records.Matches(entry) && !trails.Records.IsMentionedInData(entry))
        {
            Add(entry, record, userId);
        }
    }

    /// <summary>Adds an event of the current generation that has no record.</summary>
    public void AddWithUserId(string eventId, DateTimeOffset at, string? type, string userId)
    {
        var path = eventId.Length == 0 ? SubscriptionPath : PathOf(eventId, number: 0);
        _found.TryAdd(eventId, (new(subscriptionId, eventId, at, path) { UserId = userId, Type = type }, long.MaxValue));
    }

    private void Add(HistoryEntry entry, long record, string? userId)
    {
        var (eventId, hasPayload) = (entry.EventId, !entry.Payload.IsEmpty);
        if (!hasPayload && _found.ContainsKey(eventId))
        {
            return;
        }

        var path = hasPayload ? PathOf(eventId, entry.Event.Number) : $"{SubscriptionPath}?tab=statements";
        var related = new RelatedEvent(subscriptionId, eventId, entry.AcceptedAt ?? entry.WrittenAt, path)
        {
            UserId = userId,
            Probable = !hasPayload,
            Type = hasPayload ? EventFields.FromPayload(entry.Payload).TypeIn(subscriptionId) : null,
        };
        _found[eventId] = (related, record);
    }

    private string PathOf(string eventId, long number) =>
        $"{SubscriptionPath}?event={Uri.EscapeDataString(eventId)}" + (number > 0 ? $"&number={number}" : "");
}
