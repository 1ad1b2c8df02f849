using Webhook.Domain;

namespace Webhook.Delivery;

/// <summary>Runs POSTs within the per-node and per-host concurrency limits.</summary>
public interface IPostQueue
{
    /// <summary>Queues a POST, which starts once its payload is transformed and a permit is free.</summary>
    /// <param name="request">The request to send.</param>
    /// <param name="due">When the POST became due. Permits are granted in this order.</param>
    /// <param name="isAfterTimeout">Whether the subscription's last attempt timed out.</param>
    /// <param name="ended">
    /// Called once, on any thread, and must not block. The result is null if the POST was withdrawn or abandoned at shutdown.
    /// </param>
    IPendingPost Enqueue(PostRequest request, DateTimeOffset due, bool isAfterTimeout, Action<PostResult?> ended);

    /// <inheritdoc cref="IWebhookPoster.CloseConnections" />
    void CloseConnections(string subscriptionId)
    {
    }
}

/// <summary>A POST that is waiting for its transformation or a permit, or is in flight.</summary>
public interface IPendingPost
{
    /// <summary>Withdraws the POST unless it has started.</summary>
    /// <returns>True if the POST will never start.</returns>
    bool Withdraw();
}
