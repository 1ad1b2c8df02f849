namespace Webhook.Delivery;

/// <summary>Connections between two POSTs. If there are too many, the one that has waited longest is closed.</summary>
/// <param name="most">How many there may be.</param>
internal sealed class IdleConnections(int most)
{
    private readonly LinkedList<HttpExchange.RecordedStream> _idle = new();

    /// <summary>Adds the connection of an exchange that is over, unless it is closed or in use again.</summary>
    public void Add(HttpExchange.RecordedStream connection, HttpExchange last)
    {
        HttpExchange.RecordedStream? longest = null;
        lock (_idle)
        {
            if (!connection.IsIdleAfter(last))
            {
                return;
            }

            _idle.AddLast(connection.IdlePlace);
            if (_idle.Count > most)
            {
                longest = _idle.First!.Value;
                _idle.RemoveFirst();
            }
        }

        // The HTTP client finds it closed, and drops it.
        longest?.Dispose();
    }

    /// <summary>The connection is in use again, or closed.</summary>
    public void Remove(HttpExchange.RecordedStream connection)
    {
        lock (_idle)
        {
            if (connection.IdlePlace.List is not null)
            {
                _idle.Remove(connection.IdlePlace);
            }
        }
    }
}
