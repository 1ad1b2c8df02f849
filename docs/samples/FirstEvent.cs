#:project ../../src/Webhook.Messages
#:property PublishAot=false

using Webhook.Messages;

var options = new LessonEventSenderOptions { ContactPoints = ["127.0.0.1:4053"] };
await using var sender = LessonEventSender.Connect(options);

var receipt = await sender.SendAsync(new LessonCompleted(
    SubscriptionId: "customer-1",
    EventId: "attempt-9f2c41d7e85b4a06b3d1c7a0e64f58b2",
    new User("1", "Sample Sampleson", "sample@example.com"),
    new Lesson("1000", "A Sample Lesson"),
    DateTimeOffset.Parse("2026-03-01T09:30:00Z")));

Console.WriteLine(receipt);
