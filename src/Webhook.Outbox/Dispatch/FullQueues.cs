using System.Globalization;
using Webhook.Messages;

namespace Webhook.Outbox;

/// <summary>
/// The subscriptions whose rows are waiting for a full queue, and so do not count as stalled. A subscription stays listed for as
/// long as it gets receipts, which covers the time in which its old rows drain. The list is shared through row 0, because only
/// the lease holder sees receipts. Thread-safe.
/// </summary>
internal sealed class FullQueues
{
    private const int MaxSubscriptions = 10_000;
    private const string Prefix = "full";

    /// <summary>Longer than the backoff from a full queue, plus the time until other instances have read the list.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(15);

    /// <summary>Each subscription's latest receipt, in Unix seconds.</summary>
    private readonly Dictionary<string, long> _receiptAt = new(StringComparer.Ordinal);

    private readonly Lock _lock = new();
    private volatile bool _hasGrown;

    /// <summary>Whether a queue has become full since the last <see cref="Merge"/>.</summary>
    public bool HasGrown => _hasGrown;

    public void Observe(Receipt receipt)
    {
        // An overloaded cluster is a real stall.
        if (receipt is Rejected { Reason: RejectReason.Overloaded })
        {
            return;
        }

        lock (_lock)
        {
            var isListed = _receiptAt.ContainsKey(receipt.SubscriptionId);
            if (isListed || receipt is Rejected { Reason: RejectReason.OutboxFull })
            {
                _hasGrown |= Note(receipt.SubscriptionId, DateTimeOffset.UtcNow.ToUnixTimeSeconds()) && !isListed;
            }
        }
    }

    /// <summary>Adds the entries in row 0's text, and drops expired entries.</summary>
    /// <returns>The subscriptions, and entries for row 0 that every version's <see cref="BacklogAge"/> ignores.</returns>
    public (List<string> Subscriptions, string Text) Merge(string stored, DateTimeOffset now)
    {
        lock (_lock)
        {
            foreach (var entry in stored.Split(' '))
            {
                if (entry.Split(':') is [Prefix, var subscription, var time]
                    && uint.TryParse(time, CultureInfo.InvariantCulture, out var seconds))
                {
                    Note(subscription, seconds);
                }
            }

            var cutoff = (now - Lifetime).ToUnixTimeSeconds();
            foreach (var (subscription, seconds) in _receiptAt)
            {
                if (seconds < cutoff)
                {
                    _receiptAt.Remove(subscription);
                }
            }

            _hasGrown = false;
            List<string> subscriptions = [.. _receiptAt.Keys.Order(StringComparer.Ordinal)];
            return (subscriptions, string.Concat(subscriptions.Select(Format)));
        }
    }

    private string Format(string subscription) =>
        string.Create(CultureInfo.InvariantCulture, $" {Prefix}:{subscription}:{_receiptAt[subscription]}");

    /// <summary>Returns false if the list has no room.</summary>
    private bool Note(string subscription, long seconds)
    {
        if (!_receiptAt.TryGetValue(subscription, out var known) && _receiptAt.Count >= MaxSubscriptions)
        {
            return false;
        }

        _receiptAt[subscription] = Math.Max(known, seconds);
        return true;
    }
}
