using Webhook.Domain;

namespace Webhook.Delivery;

/// <summary>Makes POSTs under the limits per node and host.</summary>
public interface IPostQueue
{
    /// <summary>Queues a POST; it begins at once when there is a permit.</summary>
    /// <param name="request">What to send.</param>
    /// <param name="due">Since when it could have been sent, UTC; permits go by this.</param>
    /// <param name="isAfterTimeout">Whether the subscription's last attempt timed out.</param>
    /// <param name="ended">
    /// Called once, on any thread, which it must not hold: with how it ended, or null when it was withdrawn, or given up because
    /// the process stops.
    /// </param>
    IPendingPost Enqueue(PostRequest request, DateTimeOffset due, bool isAfterTimeout, Action<PostResult?> ended);
}

/// <summary>A POST that waits for a permit or is under way.</summary>
public interface IPendingPost
{
    /// <summary>Takes it back unless it has begun.</summary>
    /// <returns>Whether it never begins.</returns>
    bool Withdraw();
}
