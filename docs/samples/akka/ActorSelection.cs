// Sends an event directly from your own actor system, with your own retries. Package: Webhook.Messages.
using Akka.Actor;
using Akka.Configuration;
using Webhook.Messages;
using Webhook.Messages.Serialization;

var config = ConfigurationFactory.ParseString("""
    akka.actor.provider = remote
    akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
    """);
using var system = ActorSystem.Create("lessons", config.WithFallback(MessagesSerializer.BindingsConfig));

var lesson = new LessonCompleted(
    "customer-1",
    "attempt-5e07b8a3c1f94d62a7e0b94d13c6f2a8",
    new User("1", "Sample Sampleson", "sample@example.com"),
    new Lesson("1000", "A Sample Lesson"),
    DateTimeOffset.UtcNow);
Console.WriteLine(await SendAsync(lesson, nodes: ["127.0.0.1:4053"]));
await system.Terminate();

async Task<Receipt> SendAsync(LessonCompleted lesson, string[] nodes)
{
    // Remoting drops an oversized message without a reply, so the loop below would never end.
    if (EventCheck.Check(lesson).Fault is { } invalid)
    {
        return invalid;
    }

    for (var attempt = 0; ; attempt++)
    {
        var gateway = system.ActorSelection($"akka.tcp://webhook@{nodes[attempt % nodes.Length]}/user/lesson-events");
        try
        {
            var receipt = await gateway.Ask<Receipt>(lesson, TimeSpan.FromSeconds(10));
            if (receipt is not Rejected rejected || (rejected.Reason != RejectReason.Overloaded && rejected.RetryAfter is null))
            {
                return receipt;
            }

            await Task.Delay(rejected.RetryAfter ?? TimeSpan.FromSeconds(1));
        }
        catch (AskTimeoutException)
        {
            // The event or its receipt was lost. Retry on the next node; the cluster deduplicates by event id.
        }
    }
}
