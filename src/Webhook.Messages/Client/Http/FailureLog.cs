using System.Net;
using Microsoft.Extensions.Logging;

namespace Webhook.Messages;

/// <summary>Logs failed requests, and leaves out repetitions. Thread-safe.</summary>
internal sealed class FailureLog(ILogger logger, TimeProvider clock)
{
    /// <summary>The limit on warnings within <see cref="Interval"/>, since a firewall may block every subscription.</summary>
    internal const int MaxWarnings = 20;

    /// <summary>How often the same response status, or a missing response, is logged for the same subscription.</summary>
    internal static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly Dictionary<(HttpStatusCode? Status, string? SubscriptionId), long> _loggedAt = [];

    public void LogFailed(RequestFailedException failure)
    {
        if (IsDue(failure.Status, null))
        {
            logger.TryLog(log => log.LogWarning("Failed to send events; will retry. {Reason}", failure.Message));
        }
    }

    /// <summary>Names an event that failed in a request of its own, possibly because of its size or content.</summary>
    public void LogBlocked(RenderedEvent blocked, RequestFailedException failure)
    {
        if (IsDue(failure.Status, blocked.SubscriptionId))
        {
            logger.TryLog(log => log.LogWarning(
                "Failed to send event {EventId} of subscription {SubscriptionId} ({Bytes} bytes); will retry. The subscription's "
                    + "later events are waiting behind it. {Reason}",
                blocked.EventId, blocked.SubscriptionId, blocked.Payload.Length, failure.Message));
        }
    }

    private bool IsDue(HttpStatusCode? status, string? subscriptionId)
    {
        lock (_loggedAt)
        {
            foreach (var (key, at) in _loggedAt)
            {
                if (clock.GetElapsedTime(at) >= Interval)
                {
                    _loggedAt.Remove(key);
                }
            }

            return (subscriptionId is null || _loggedAt.Count < MaxWarnings)
                && _loggedAt.TryAdd((status, subscriptionId), clock.GetTimestamp());
        }
    }
}
