using System.Text.Json.Serialization;

namespace Webhook.Domain.Commands;

/// <summary>A read-only message, served from the durable state.</summary>
public closed record SubscriptionQuery(string SubscriptionId) : ISubscriptionMessage;

public sealed record GetSubscription(string SubscriptionId)
    : SubscriptionQuery(SubscriptionId), ISubscriptionMessage<SubscriptionView>
{
    /// <summary>Whether the subscription also rewrites its row in the subscription list.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool RefreshList { get; init; }

    /// <summary>Whether the query is part of a <see cref="RecoveryPriority.Job"/>, and so may wait for memory.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsJob { get; init; }
}

/// <summary>Reads the settings including their encrypted secrets, which <see cref="SubscriptionView"/> leaves out.</summary>
public sealed record GetSettings(string SubscriptionId) : SubscriptionQuery(SubscriptionId), ISubscriptionMessage<StoredSettings>
{
    /// <inheritdoc cref="GetSubscription.IsJob"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsJob { get; init; }
}

/// <summary>Lists queued or parked events after the position <paramref name="After"/>.</summary>
public sealed record GetHeldEvents(string SubscriptionId, bool Parked, long After, int Limit)
    : SubscriptionQuery(SubscriptionId), ISubscriptionMessage<EventList>
{
    /// <summary>Whether to list only deferred events.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Deferred { get; init; }

    /// <summary>
    /// See <see cref="EventFilter.Search"/>. A search can return a short or empty page with a cursor to continue from.
    /// </summary>
    public string? Search { get; init; }

    /// <summary>The earliest acceptance time to include.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>The exclusive upper bound on the acceptance time.</summary>
    public DateTimeOffset? Until { get; init; }

    /// <summary>Applies the time range to the lesson's completion instead.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ByCompletion { get; init; }

    /// <summary>Restricts the list to one learner's events.</summary>
    public LearnerKey? Learner { get; init; }
}

public sealed record GetEvent(string SubscriptionId, string EventId)
    : SubscriptionQuery(SubscriptionId), ISubscriptionMessage<EventFound>;

public sealed record GetGenerationStart(string SubscriptionId)
    : SubscriptionQuery(SubscriptionId), ISubscriptionMessage<GenerationStart>;

public sealed record GetAttempts(string SubscriptionId) : SubscriptionQuery(SubscriptionId), ISubscriptionMessage<AttemptList>;
