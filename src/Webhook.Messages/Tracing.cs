using System.Diagnostics;

namespace Webhook.Messages;

/// <summary>Distributed tracing for senders and nodes. It has no cost unless the activity source has a listener.</summary>
public static class Tracing
{
    /// <summary>The name of the activity source, for example for OpenTelemetry's <c>AddSource</c>.</summary>
    public const string SourceName = "Webhook.Actors";

    /// <summary>The activity tag with the subscription's id.</summary>
    public const string SubscriptionTag = "webhook.subscription.id";

    /// <summary>The activity tag with the event's id.</summary>
    public const string EventTag = "webhook.event.id";

    /// <summary>
    /// Not every rejection has a span: there is none for an event that a sender or relay rejects before sending it, or for a
    /// malformed entry in an HTTP batch.
    /// </summary>
    private const string RejectionTag = "webhook.rejection.reason";

    /// <summary>The activity source for all spans.</summary>
    public static readonly ActivitySource Source = new(SourceName);

    /// <summary>Starts a span for an event. Returns null if the source has no listener.</summary>
    /// <param name="name">The span's name.</param>
    /// <param name="kind">The span's kind.</param>
    /// <param name="traceParent">The parent span's <c>traceparent</c>, or null to use the current activity.</param>
    /// <param name="subscriptionId">The subscription's id.</param>
    /// <param name="eventId">The event's id.</param>
    public static Activity? Begin(string name, ActivityKind kind, string? traceParent, string subscriptionId, string eventId)
    {
        if (!Source.HasListeners())
        {
            return null;
        }

        var parent = ContextOf(traceParent);
        var activity = parent is { } known ? Source.StartActivity(name, kind, known) : Source.StartActivity(name, kind);
        return activity?.SetTag(SubscriptionTag, subscriptionId).SetTag(EventTag, eventId);
    }

    /// <summary>Parses a <c>traceparent</c>. Returns null if it is null or malformed.</summary>
    public static ActivityContext? ContextOf(string? traceParent) =>
        ActivityContext.TryParse(traceParent, null, isRemote: true, out var context) ? context : null;

    /// <summary>
    /// Returns <paramref name="traceParent"/> if it is a well-formed version 00 <c>traceparent</c>; otherwise null.
    /// </summary>
    public static string? Checked(string? traceParent) =>
        traceParent is { Length: 55 }
        && traceParent.StartsWith("00-", StringComparison.Ordinal)
        && HasValidSeparators(traceParent)
        && ContextOf(traceParent) is not null
            ? traceParent
            : null;

    /// <summary>Adds a rejection's reason, if any. Its detail is left out, because that may quote the payload.</summary>
    internal static void SetRejection(Activity? span, RejectReason? reason) => span?.SetTag(RejectionTag, reason?.ToString());

    /// <summary>
    /// Checks the separators. .NET's parser accepts any character between the parts, even a line break, which is invalid in an
    /// HTTP header.
    /// </summary>
    private static bool HasValidSeparators(string traceParent) =>
        traceParent.Split('-').Select(part => part.Length).SequenceEqual([2, 32, 16, 2]);
}
