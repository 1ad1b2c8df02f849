using System.CommandLine;
using Webhook.Cli.Sample;
using Webhook.Messages;

namespace Webhook.Cli.Demo;

/// <summary>
/// The demo's sender process. Reads <c>subscription event</c> lines, sends each event over Akka remoting, and prints
/// <c>subscription event receipt</c>. Uses only the sender library.
/// </summary>
internal static class DemoSenderCommand
{
    public const string Name = "demo-sender";

    public static Command Create()
    {
        var contact = new Argument<string>("contact-point");
        var command = new Command(Name, "The demo's sender process") { contact };
        command.Hidden = true;
        command.SetAction((parsed, cancellation) => RunAsync(parsed.GetRequiredValue(contact), cancellation));
        return command;
    }

    private static async Task<int> RunAsync(string contactPoint, CancellationToken cancellation)
    {
        await using var sender = LessonEventSender.Connect(new LessonEventSenderOptions { ContactPoints = [contactPoint] });
        while (await Console.In.ReadLineAsync(cancellation) is { } line)
        {
            var ids = line.Split(' ');
            var receipt = await sender.SendAsync(SampleSender.CreateEvent(ids[0], ids[1]), cancellation);
            Console.WriteLine($"{receipt.SubscriptionId} {receipt.EventId} {SampleSender.Summarize(receipt)}");
        }

        return 0;
    }
}
