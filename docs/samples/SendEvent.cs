// Sends one event without an outbox. Package: Webhook.Messages.
using Webhook.Messages;

await using var sender = LessonEventSender.Connect(new LessonEventSenderOptions { ContactPoints = ["127.0.0.1:4053"] });

var lesson = new LessonCompleted(
    "customer-1",
    "event-1",
    new User("1", "Sample Sampleson", "sample@example.com"),
    new Lesson("1000", "A Sample Lesson"),
    DateTimeOffset.UtcNow);

// Without a timeout, SendAsync waits for as long as the cluster is unavailable.
using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
try
{
    switch (await sender.SendAsync(lesson, timeout.Token))
    {
        case Rejected { Reason: RejectReason.NoSubscription }:
            Console.WriteLine("This customer has no subscription.");
            break;
        case Rejected rejected:
            // An immediate retry would be rejected again. Keep the event, and fix what the detail describes.
            Console.Error.WriteLine($"{rejected.EventId}: {rejected.Reason}: {rejected.Detail}");
            break;
        default:
            // Accepted or Duplicate. In a controller, "case Accepted" would name the method Accepted().
            Console.WriteLine("The event is stored.");
            break;
    }
}
catch (OperationCanceledException e) when (e.CancellationToken == timeout.Token)
{
    // The cluster may or may not have the event. Keep it, and resend it later with the same id.
    Console.Error.WriteLine("Timed out waiting for a receipt.");
}
