using Microsoft.Extensions.Logging;
using Webhook.Messages;

namespace Webhook.Outbox;

/// <summary>Names each subscription with one kind of rejection once, and not for every event. Thread-safe.</summary>
internal sealed class SubscriptionLog(ILogger logger, RejectReason reason, Action<ILogger, string> write, TimeProvider clock)
{
    public const int MaxNamed = 10_000;
    public const int MaxPerMinute = 100;

    private readonly Lock _lock = new();
    private readonly HashSet<string> _named = new(StringComparer.Ordinal);
    private long _minuteStart = clock.GetTimestamp();
    private int _linesInMinute;
    private bool _isLimitLogged;

    public void Observe(Receipt receipt)
    {
        lock (_lock)
        {
            if (receipt is Accepted)
            {
                _named.Remove(receipt.SubscriptionId);
            }
            else if (receipt is Rejected rejected && rejected.Reason == reason && !_named.Contains(receipt.SubscriptionId))
            {
                Name(receipt.SubscriptionId);
            }
        }
    }

    /// <summary>A subscription that is skipped gets another chance with its next rejection.</summary>
    private void Name(string subscription)
    {
        if (clock.GetElapsedTime(_minuteStart) >= TimeSpan.FromMinutes(1))
        {
            _minuteStart = clock.GetTimestamp();
            _linesInMinute = 0;
        }

        if (_linesInMinute < MaxPerMinute && _named.Count < MaxNamed)
        {
            _linesInMinute++;
            _named.Add(subscription);
            write(logger, OutboxTable.ToSafeId(subscription));
        }
        else if (!_isLimitLogged)
        {
            _isLimitLogged = true;
            OutboxLog.SubscriptionsOmitted(logger, reason, MaxPerMinute, MaxNamed);
        }
    }
}
