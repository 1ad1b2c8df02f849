using System.Diagnostics;
using Webhook.Domain;
using Webhook.Messages;

namespace Webhook.Delivery;

/// <summary>
/// The span of a POST, which the endpoint gets as <c>traceparent</c>. The first attempt of an event belongs to the trace that
/// accepted it. A later one begins a trace of its own, linked to that: minutes or days may lie between, and collectors decide
/// on a trace, and close it, within seconds.
/// </summary>
internal static class PostSpan
{
    private const string Name = "webhook post";

    /// <summary>Begins it; null when nobody listens.</summary>
    public static Activity? Begin(PostRequest request)
    {
        if (!Tracing.Source.HasListeners())
        {
            return null;
        }

        // The actor's thread of execution has nothing to do with the span that happens to be current here.
        Activity.Current = null;
        var accepted = Tracing.ContextOf(request.TraceParent);
        var span =
            request.IsFirst && accepted is { } parent
                ? Tracing.Source.StartActivity(Name, ActivityKind.Client, parent)
                : Tracing.Source.StartActivity(
                    Name, ActivityKind.Client, default(ActivityContext),
                    links: accepted is { } earlier ? [new ActivityLink(earlier)] : null);
        // The host only: a path or query may hold what only the customer should know.
        return span?.SetTag(Tracing.SubscriptionTag, request.SubscriptionId).SetTag(Tracing.EventTag, request.WebhookId)
            .SetTag("http.request.method", "POST").SetTag("server.address", request.CallbackUrl.Host);
    }

    /// <summary>Adds how the POST ended.</summary>
    public static void Describe(this Activity span, PostResult result)
    {
        span.SetTag("webhook.outcome", result.Outcome.ToString().ToLowerInvariant());
        if (result.Status is { } status)
        {
            span.SetTag("http.response.status_code", status);
        }

        if (result.Outcome != Outcome.Delivered)
        {
            // What is said beside a status may name the target of a redirect.
            span.SetStatus(ActivityStatusCode.Error, result.Status is null ? result.Error : null);
        }
    }
}
