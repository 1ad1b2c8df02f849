namespace Webhook.Domain;

/// <summary>The sender of an event, a command or a query, which gets exactly one reply.</summary>
public interface IRequester
{
    void Reply(object message);

    /// <summary>Reports to tracing that the write of an accepted event is starting.</summary>
    void WriteStarted()
    {
    }
}
