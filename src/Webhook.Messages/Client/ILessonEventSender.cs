namespace Webhook.Messages;

/// <summary>
/// Sends events to the cluster. Inject this interface, and use <see cref="LessonEventSender"/> in production and
/// <see cref="FakeLessonEventSender"/> in tests.
/// </summary>
public interface ILessonEventSender
{
    /// <summary>Validates and sends an event, retrying until the cluster returns a final receipt.</summary>
    /// <param name="lesson">The event to send.</param>
    /// <param name="cancellation">Stops the retries. The cluster may already have accepted the event.</param>
    /// <returns>
    /// The cluster's receipt. An event that is <see cref="RejectReason.Invalid"/> or <see cref="RejectReason.TooLarge"/> is
    /// rejected locally, without being sent. Temporary rejections are retried and never returned:
    /// <see cref="RejectReason.Overloaded"/>, and <see cref="RejectReason.OutboxFull"/> with a <see cref="Rejected.RetryAfter"/>.
    /// </returns>
    /// <exception cref="OperationCanceledException">
    /// <paramref name="cancellation"/> was cancelled. The exception carries that token.
    /// </exception>
    /// <exception cref="ObjectDisposedException">The sender was disposed before a receipt arrived.</exception>
    Task<Receipt> SendAsync(LessonCompleted lesson, CancellationToken cancellation = default);

    /// <summary>
    /// Validates and sends an event whose payload is already JSON, such as a <see cref="TypedEvent"/>, retrying until the cluster
    /// returns a final receipt.
    /// </summary>
    /// <inheritdoc cref="SendAsync(LessonCompleted, CancellationToken)"/>
    Task<Receipt> SendAsync(RenderedEvent rendered, CancellationToken cancellation = default);
}
