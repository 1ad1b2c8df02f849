using System.Diagnostics;

namespace Webhook.Outbox;

/// <summary>Keeps polling out of the service's traces: by default, samplers drop the children of an unsampled span.</summary>
internal static class UnsampledActivity
{
    /// <summary>Returns null inside the caller's own trace, as for an erasure.</summary>
    public static Activity? Start() => Activity.Current is null
        ? new Activity("webhook outbox").SetParentId(ActivityTraceId.CreateRandom(), ActivitySpanId.CreateRandom()).Start()
        : null;
}
