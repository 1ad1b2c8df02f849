namespace Webhook.Messages;

/// <summary>
/// Hands events to the cluster. Take this in a constructor: it is a <see cref="LessonEventSender"/> in production, and a
/// <see cref="FakeLessonEventSender"/> in tests.
/// </summary>
public interface ILessonEventSender
{
    /// <summary>Renders, checks and hands over <paramref name="lesson"/>.</summary>
    /// <param name="lesson">The event.</param>
    /// <param name="cancellation">Ends the repetition; the event may have been accepted all the same.</param>
    /// <returns>
    /// The cluster's receipt, or at once a <see cref="Rejected"/> for an event that it would reject as
    /// <see cref="RejectReason.Invalid"/> or <see cref="RejectReason.TooLarge"/>. Never <see cref="RejectReason.Overloaded"/>,
    /// nor <see cref="RejectReason.OutboxFull"/> with a <see cref="Rejected.RetryAfter"/>: these are retried.
    /// </returns>
    /// <exception cref="OperationCanceledException"><paramref name="cancellation"/> was cancelled; the exception has this
    /// token.</exception>
    /// <exception cref="ObjectDisposedException">The sender was disposed before a receipt arrived.</exception>
    Task<Receipt> SendAsync(LessonCompleted lesson, CancellationToken cancellation = default);

    /// <summary>The same for an event whose body is rendered already.</summary>
    /// <inheritdoc cref="SendAsync(LessonCompleted, CancellationToken)"/>
    Task<Receipt> SendAsync(RenderedEvent rendered, CancellationToken cancellation = default);
}
