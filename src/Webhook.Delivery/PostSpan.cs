using System.Diagnostics;
using Webhook.Domain;
using Webhook.Messages;

namespace Webhook.Delivery;

/// <summary>
/// Creates the span of a POST, which the endpoint receives as <c>traceparent</c>. An event's first attempt joins the trace that
/// accepted the event. A retry starts a new, linked trace: it may come minutes or days later, while collectors sample and close a
/// trace within seconds.
/// </summary>
internal static class PostSpan
{
    private const string Name = "webhook post";

    /// <summary>Starts the span; null if tracing is off.</summary>
    public static Activity? Begin(PostRequest request)
    {
        if (!Tracing.Source.HasListeners())
        {
            return null;
        }

        // Any ambient span on this thread is unrelated to the POST.
        Activity.Current = null;
        var accepted = Tracing.ContextOf(request.TraceParent);
        var span =
            request.IsFirst && accepted is { } parent
                ? Tracing.Source.StartActivity(Name, ActivityKind.Client, parent)
                : Tracing.Source.StartActivity(
                    Name, ActivityKind.Client, default(ActivityContext),
                    links: accepted is { } earlier ? [new ActivityLink(earlier)] : null);
        // Record only the host, since the path and query may contain secrets.
        return span?.SetTag(Tracing.SubscriptionTag, request.SubscriptionId).SetTag(Tracing.EventTag, request.WebhookId)
            .SetTag("http.request.method", "POST").SetTag("server.address", request.CallbackUrl.Host);
    }

    /// <summary>Records the POST's outcome on the span.</summary>
    public static void Describe(this Activity span, PostResult result)
    {
        span.SetTag("webhook.outcome", result.Outcome.ToString().ToLowerInvariant());
        if (result.Status is { } status)
        {
            span.SetTag("http.response.status_code", status);
        }

        if (result.Outcome != Outcome.Delivered)
        {
            span.SetStatus(ActivityStatusCode.Error, ErrorSummary.From(result.Error, result.ErrorKind));
        }
    }
}
