using System.Text.Json.Serialization;

namespace Webhook.Domain.Commands;

/// <summary>A subscription's reply to a command or query, other than a receipt.</summary>
public interface ISubscriptionReply;

/// <summary>Confirms that the settings are durable.</summary>
/// <param name="Created">Whether the request created the subscription.</param>
/// <param name="View">The updated subscription.</param>
public sealed record SubscriptionStored(bool Created, SubscriptionView View) : ISubscriptionReply
{
    /// <summary>The <see cref="DiscardedEvents"/> of a cancelled subscription that was created again; null if none.</summary>
    public string? Discarded { get; init; }
}

/// <summary>The reply to <see cref="GetSettings"/>.</summary>
public sealed record StoredSettings(SubscriptionSettings Settings, Phase Phase) : ISubscriptionReply
{
    /// <summary>Null if the subscription is not paused, and in a reply from 0.22.0.</summary>
    public IReadOnlyList<PauseOwner>? PausedBy { get; init; }
}

/// <summary>The result of a replay.</summary>
/// <param name="Queued">The number of events that were queued again.</param>
/// <param name="NotFound">The requested event ids that could not be replayed.</param>
public sealed record Replayed(int Queued, IReadOnlyList<string> NotFound) : ISubscriptionReply
{
    /// <summary>How many of the selected events were in the queue already. Omitted if none were.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int AlreadyQueued { get; init; }

    /// <summary>
    /// How many events of the time range were left out because their payloads have expired, up to 10,000. Omitted if none were.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Expired { get; init; }

    /// <summary>How many events of the time range the current filter left out. Omitted if there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Filtered { get; init; }

    /// <summary>How many events of the time range had an unselected type, and were skipped. Omitted if none were.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Unselected { get; init; }

    /// <summary>Events delivered before this time may have expired without being counted. Omitted if all were counted.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? UncountedUntil { get; init; }

    /// <summary>True if the replay continues in the background, or a dry run stopped at its limit. Omitted otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasMore { get; init; }

    /// <summary>Explains what was left out, or is still to come. Omitted if the replay is complete.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Detail { get; init; }

    /// <summary>For a dry run, when the oldest filtered event that it counted was accepted. Never sent between nodes.</summary>
    internal DateTimeOffset? OldestFilteredAt { get; init; }
}

/// <summary>The result of a test POST, and the <c>webhook-id</c> that was sent.</summary>
public sealed record TestSent(string WebhookId, PostResult Result) : ISubscriptionReply;

/// <summary>The reply to a command that was rejected without changing anything.</summary>
/// <param name="Reason">The category of the rejection.</param>
/// <param name="Field">The invalid field; null if the rejection is not about a field.</param>
/// <param name="Detail">The problem and how to fix it.</param>
public sealed record CommandRejected(CommandError Reason, string? Field, string Detail) : ISubscriptionReply
{
    /// <summary>The <see cref="Code"/> of a filter or transformation that cannot be parsed.</summary>
    internal const string SyntaxError = "syntax-error";

    /// <summary>The <see cref="Code"/> of an expression whose result depends on the deep <c>merge()</c>.</summary>
    internal const string DeepMerge = "deep-merge";

    /// <summary>The <see cref="Code"/> of an expression whose parentheses are nested too deeply.</summary>
    internal const string DeepNesting = "deep-nesting";

    /// <summary>The <see cref="Code"/> of an expression that reads <c>type</c> in a subscription without a list.</summary>
    internal const string TypeWithoutList = "type-without-list";

    /// <summary>The <see cref="Code"/> of a removal of the list, while an expression of lessons reads <c>type</c>.</summary>
    internal const string EventTypeMismatch = "event-type-mismatch";

    /// <summary>The <see cref="Code"/> of a change that does not name the expressions of every type that it affects.</summary>
    internal const string MissingExpressions = "missing-expressions";

    /// <summary>The <see cref="Code"/> of a list that unselects lessons without saying so.</summary>
    internal const string StopsLessons = "stops-lessons";

    /// <summary>
    /// The <see cref="Field"/> of a rejection that concerns an event instead of its subscription. An actor sends such a
    /// <see cref="CommandError.NotFound"/> only after a commit: see <see cref="CommandReply.ConfirmsStoredState"/>.
    /// </summary>
    internal const string EventField = "event";

    /// <summary>The reply to a change of settings that must not reactivate the subscription.</summary>
    public static readonly CommandRejected Cancelled =
        new(CommandError.Conflict, null, "The subscription is cancelled. Reactivate it first.");

    /// <summary>The reply to a customer who tries to end an operator's pause.</summary>
    public static readonly CommandRejected PausedByOperator =
        new(CommandError.Conflict, null, "Delivery was paused by the platform. Only an operator can resume it.")
        {
            Code = "paused-by-operator",
        };

    /// <summary>The reply to a retry during the customer's own pause.</summary>
    public static readonly CommandRejected PausedByCustomer =
        new(CommandError.Conflict, null, "Delivery was paused by the customer. Nothing is retried until that pause is ended.");

    /// <summary>The category of the error in <see cref="Detail"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ErrorKind ErrorKind { get; init; }

    /// <summary>For <see cref="CommandError.RateLimited"/>, how long to wait.</summary>
    public TimeSpan? RetryAfter { get; init; }

    /// <summary>Tells programs and other nodes what kind of rejection this is; usually null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Code { get; init; }

    /// <summary>The name of the custom header that is invalid, if any. Never sent between nodes.</summary>
    internal string? Header { get; init; }

    /// <summary>For an event that was not found, its latest rejection, if any. Never sent between nodes.</summary>
    internal RejectedEvent? RejectedEvent { get; init; }

    /// <summary>For an event that was not found, whether an operator dropped it. Never sent between nodes.</summary>
    internal bool WasDropped { get; init; }

    /// <summary>Whether this rejection has the <see cref="Code"/> of <paramref name="kind"/>, however it is worded.</summary>
    internal bool Is(CommandRejected kind)
    {
        // compat: 0.22. An older node sends no code, so the sentences must stay as they are until this is deleted.
        if (Code is null)
        {
            return Detail == kind.Detail;
        }

        return Code == kind.Code;
    }
}

/// <summary>Why a command was rejected.</summary>
public enum CommandError
{
    /// <summary>The subscription or event does not exist.</summary>
    NotFound,

    /// <summary>A field has an invalid value.</summary>
    Invalid,

    /// <summary>The subscription's current state does not allow the command.</summary>
    Conflict,

    /// <summary>A create-only request found an existing subscription.</summary>
    Exists,

    /// <summary>The subscription's queue is full.</summary>
    Full,

    /// <summary>A transient error: the subscription is moving to another node, or the database is unavailable.</summary>
    Unavailable,

    /// <summary>The command was sent too often.</summary>
    RateLimited,

    /// <summary>The caller's role does not allow one of the command's fields.</summary>
    Forbidden,
}
