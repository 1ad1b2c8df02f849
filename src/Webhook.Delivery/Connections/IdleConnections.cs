namespace Webhook.Delivery;

/// <summary>Caps the number of idle pooled connections by closing the least recently used.</summary>
/// <param name="capacity">The maximum number of idle connections, which equals the node's limit of POSTs in flight.</param>
internal sealed class IdleConnections(int capacity)
{
    private readonly LinkedList<HttpExchange.RecordedStream> _idle = new();

    /// <summary>Adds the connection of a finished exchange, unless it is already closed or reused.</summary>
    public void Add(HttpExchange.RecordedStream connection, HttpExchange last)
    {
        HttpExchange.RecordedStream? oldest = null;
        lock (_idle)
        {
            if (!connection.IsIdleAfter(last))
            {
                return;
            }

            _idle.AddLast(connection.IdleNode);
            if (_idle.Count > capacity)
            {
                oldest = _idle.First!.Value;
                _idle.RemoveFirst();
            }
        }

        // The HTTP client notices that the connection is closed and removes it from its pool.
        oldest?.Dispose();
    }

    /// <summary>Removes a connection that was reused or closed.</summary>
    public void Remove(HttpExchange.RecordedStream connection)
    {
        lock (_idle)
        {
            if (connection.IdleNode.List is not null)
            {
                _idle.Remove(connection.IdleNode);
            }
        }
    }
}
