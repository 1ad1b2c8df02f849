namespace Webhook.Messages;

/// <summary>Validates events. Senders and nodes apply the same rules, whether an event arrives by remoting or by HTTP.</summary>
public static class EventCheck
{
    private const string SubscriptionId = "subscription_id";
    private const string EventId = "event_id";

    /// <summary>Validates an event's ids and payload.</summary>
    /// <returns>Either the event in canonical form, or a rejection that describes all errors. The other value is null.</returns>
    public static (RenderedEvent? Canonical, Rejected? Fault) Check(RenderedEvent rendered) =>
        Check(rendered, SubscriptionId, EventId);

    /// <summary>Renders and validates an event.</summary>
    /// <returns>Either the event in canonical form, or a rejection that describes all errors. The other value is null.</returns>
    public static (RenderedEvent? Canonical, Rejected? Fault) Check(LessonCompleted lesson) =>
        Check(LessonPayload.ToRendered(lesson));

    /// <summary>Validates the payload of an event whose ids are already validated. A canonical payload is not copied.</summary>
    /// <returns>Either the event in canonical form, or a rejection that describes all errors. The other value is null.</returns>
    public static (RenderedEvent? Canonical, Rejected? Fault) CheckPayload(RenderedEvent rendered)
    {
        ArgumentNullException.ThrowIfNull(rendered);
        if (CanonicalPayloadScanner.IsCanonical(rendered.Payload))
        {
            return (
                Tracing.Checked(rendered.TraceParent) == rendered.TraceParent ? rendered : rendered with { TraceParent = null },
                null);
        }

        return LessonPayload.Parse(rendered.Payload, out var canonical) is { } fault
            ? (null, Reject(rendered, fault))
            : (rendered with { Payload = canonical, TraceParent = Tracing.Checked(rendered.TraceParent) }, null);
    }

    /// <summary>Validates an event's ids. Returns a rejection, or null if both are valid.</summary>
    public static Rejected? CheckIds(RenderedEvent rendered) =>
        ValidateIds(rendered, SubscriptionId, EventId) is { } errors ? Reject(rendered, LessonPayload.Join(errors)) : null;

    /// <summary>
    /// Like <see cref="Check(RenderedEvent)"/>, but passes an event whose only faults are unknown fields, because newer nodes may
    /// know them. Its payload is then not canonical.
    /// </summary>
    /// <returns>Either the event that an outbox sends, or its rejection. The other value is null.</returns>
    public static (RenderedEvent? Sendable, Rejected? Fault) CheckOutboxRow(RenderedEvent rendered)
    {
        var (canonical, fault) = CheckForSending(rendered);
        if (fault?.Problem == FieldProblem.Unknown && LessonPayload.CompactWithUnknownFields(rendered.Payload) is { } json)
        {
            return (rendered with { Payload = json, TraceParent = Tracing.Checked(rendered.TraceParent) }, null);
        }

        return (canonical, fault);
    }

    /// <summary>
    /// Like <see cref="Check(RenderedEvent)"/>, but leaves a payload that this machine cannot validate to the node.
    /// </summary>
    internal static (RenderedEvent? Sendable, Rejected? Fault) CheckForSending(RenderedEvent rendered)
    {
        var (canonical, fault) = Check(rendered);
        if (fault?.Reason != RejectReason.Overloaded)
        {
            return (canonical, fault);
        }

        if (LessonPayload.CompactWithUnknownFields(rendered.Payload) is { } json)
        {
            return (rendered with { Payload = json, TraceParent = Tracing.Checked(rendered.TraceParent) }, null);
        }

        var detail = $"The payload is invalid, or is larger than {Limits.PayloadBytes} bytes.";
        return (null, Reject(rendered, new PayloadFault("", detail)));
    }

    /// <summary>Validates an event, and reports errors in its ids under the given field names.</summary>
    internal static (RenderedEvent? Canonical, Rejected? Fault) Check(
        RenderedEvent rendered,
        string subscriptionField,
        string eventField
    ) =>
        ValidateIds(rendered, subscriptionField, eventField) is { } errors
            ? (null, Reject(rendered, LessonPayload.Join([.. errors, .. LessonPayload.Read(rendered.Payload, out _)])))
            : CheckPayload(rendered);

    private static List<PayloadFault>? ValidateIds(RenderedEvent rendered, string subscriptionField, string eventField)
    {
        ArgumentNullException.ThrowIfNull(rendered);
        List<PayloadFault>? errors = null;
        if (Ids.CheckSubscriptionId(rendered.SubscriptionId) is { } subscriptionError)
        {
            errors = [new PayloadFault(subscriptionField, subscriptionError)];
        }

        if (Ids.CheckEventId(rendered.EventId) is { } eventError)
        {
            (errors ??= []).Add(new PayloadFault(eventField, eventError));
        }

        return errors;
    }

    internal static Rejected Reject(RenderedEvent rendered, PayloadFault fault)
    {
        if (fault.IsUnchecked)
        {
            return new(rendered.SubscriptionId, rendered.EventId, RejectReason.Overloaded, null, fault.Detail);
        }

        return new(
            rendered.SubscriptionId, rendered.EventId, fault.TooLarge ? RejectReason.TooLarge : RejectReason.Invalid, fault.Field,
            fault.Detail)
        {
            Problem = fault.Field.Length == 0 ? null : fault.Problem ?? FieldProblem.Invalid,
        };
    }
}
