using Webhook.Domain;

namespace Webhook.Delivery;

/// <summary>
/// Keeps one <see cref="EndpointClient"/> for each subscription that has its own TLS settings, and evicts the least recently
/// used. A removed client is disposed when its last request has ended.
/// </summary>
/// <param name="capacity">How many clients are kept.</param>
/// <param name="create">Loads the certificates and creates a subscription's client.</param>
internal sealed class IsolatedClients(int capacity, Func<string, TlsSettings, EndpointClient> create) : IDisposable
{
    private readonly Dictionary<string, LinkedListNode<Entry>> _entries = new(StringComparer.Ordinal);

    /// <summary>Least recently used first.</summary>
    private readonly LinkedList<Entry> _order = new();

    /// <summary>Returns the subscription's client for these settings. Dispose the entry when the request has ended.</summary>
    public Entry Rent(string subscriptionId, TlsSettings settings)
    {
        lock (_entries)
        {
            if (Find(subscriptionId, settings) is { } cached)
            {
                return cached;
            }
        }

        // Loading certificates takes milliseconds, which must not hold up other subscriptions.
        using var created = new Entry(subscriptionId, settings, create(subscriptionId, settings));
        lock (_entries)
        {
            if (Find(subscriptionId, settings) is { } concurrent)
            {
                return concurrent;
            }

            Remove(subscriptionId);
            if (_entries.Count == capacity)
            {
                Remove(_order.First!.Value.SubscriptionId);
            }

            _entries[subscriptionId] = _order.AddLast(created.AddReference());
            return created.AddReference();
        }
    }

    /// <summary>Closes the subscription's connections, once its requests in flight have ended.</summary>
    public void Remove(string subscriptionId)
    {
        lock (_entries)
        {
            if (_entries.Remove(subscriptionId, out var node))
            {
                _order.Remove(node);
                node.Value.Dispose();
            }
        }
    }

    public void Dispose()
    {
        lock (_entries)
        {
            _entries.Keys.ToList().ForEach(Remove);
        }
    }

    private Entry? Find(string subscriptionId, TlsSettings settings)
    {
        if (!_entries.TryGetValue(subscriptionId, out var node) || node.Value.Settings != settings)
        {
            return null;
        }

        _order.Remove(node);
        _order.AddLast(node);
        return node.Value.AddReference();
    }

    /// <summary>A reference-counted client. The cache holds one reference, and each request another.</summary>
    internal sealed class Entry(string subscriptionId, TlsSettings settings, EndpointClient client) : IDisposable
    {
        private int _references = 1;

        public string SubscriptionId => subscriptionId;

        public TlsSettings Settings => settings;

        public EndpointClient Client => client;

        public Entry AddReference()
        {
            Interlocked.Increment(ref _references);
            return this;
        }

        public void Dispose()
        {
            if (Interlocked.Decrement(ref _references) == 0)
            {
                client.Dispose();
            }
        }
    }
}
