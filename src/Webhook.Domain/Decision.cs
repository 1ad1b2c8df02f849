using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using Webhook.Messages;

namespace Webhook.Domain;

/// <summary>The result of a command: records to persist, and a reply to send once they are durable.</summary>
/// <param name="Events">The records in order; empty if nothing changes.</param>
/// <param name="Reply">The reply; null for commands that the subscription issues itself.</param>
public sealed record Decision(IReadOnlyList<SubscriptionEvent> Events, CommandReply? Reply)
{
    /// <summary>No records and no reply.</summary>
    public static readonly Decision Nothing = new([], null);

    /// <summary>No records, and a reply that explains the rejection.</summary>
    public static Decision Rejected(CommandError reason, string? field, string detail) =>
        new([], new CommandReply.Direct(new CommandRejected(reason, field, detail)));
}

/// <summary>The reply to a command.</summary>
public closed record CommandReply
{
    /// <summary>
    /// Whether the reply says that an earlier command was stored, as the reply to a retry does. A retried drop says so by not
    /// finding its event.
    /// </summary>
    internal bool ConfirmsStoredState => this
        is View
        or Direct { Message: Duplicate or Replayed }
        or Direct { Message: CommandRejected { Reason: CommandError.NotFound, Field: CommandRejected.EventField } };

    /// <summary>A reply whose content is known before the command's records are written.</summary>
    public sealed record Direct(object Message) : CommandReply;

    /// <summary>A reply with the subscription's view, built once the records are durable.</summary>
    /// <param name="Stored">For a <c>PUT</c>, whether the subscription was created; null for other commands.</param>
    /// <param name="Discarded">See <see cref="SubscriptionStored.Discarded"/>.</param>
    /// <param name="Unchanged">See <see cref="SubscriptionView.Unchanged"/>.</param>
    public sealed record View(bool? Stored, string? Discarded = null, bool Unchanged = false) : CommandReply
    {
        /// <summary>See <see cref="SubscriptionView.Warning"/>.</summary>
        public string? Warning { get; init; }
    }
}
