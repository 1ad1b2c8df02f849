namespace Webhook.Delivery;

/// <summary>Caps the number of idle pooled connections by closing the least recently used.</summary>
internal sealed class IdleConnections(int capacity)
{
    /// <summary>
    /// An idle connection takes far less memory than a POST, and a new TLS connection costs as much CPU time as several POSTs.
    /// </summary>
    private const long BytesPerConnection = 256 * 1024;

    private readonly LinkedList<HttpExchange.RecordedStream> _idle = new();

    /// <summary>A configured limit of POSTs also applies to idle connections, since both need file handles.</summary>
    public static int GetCapacity(int? perNode, long heapBytes) =>
        perNode is null ? DeliveryLimiter.ScaleToHeap(heapBytes, BytesPerConnection) : DeliveryLimiter.MaxInFlight(perNode);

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
