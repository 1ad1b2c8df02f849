using Webhook.Messages;
using Webhook.Tests;

if (args is ["--outbox", var file, .. var contactPoints])
{
    await Webhook.ReleasedSender.OutboxProgram.RunAsync(file, contactPoints);
    return;
}

// Hands over an event for each line "subscription event" of its input, and says of each "subscription event receipt".
await using var sender = LessonEventSender.Connect(new LessonEventSenderOptions { ContactPoints = args, LongestWait = TimeSpan.FromSeconds(2) });
var sending = new List<Task>();
while (await Console.In.ReadLineAsync() is { } line)
{
    sending.Add(SendAsync(line.Split(' ')));
}

await Task.WhenAll(sending);

async Task SendAsync(string[] words)
{
    var receipt = await sender.SendAsync(Lessons.Sample(words[0], words[1]));
    Console.WriteLine($"{receipt.SubscriptionId} {receipt.EventId} {(receipt is Rejected rejected ? rejected.Reason.ToString() : receipt.GetType().Name)}");
}
