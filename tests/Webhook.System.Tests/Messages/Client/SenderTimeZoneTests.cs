using Webhook.Messages;

namespace Webhook.Tests.Messages;

[Collection(nameof(WholeProcess))]
public sealed class SenderTimeZoneTests
{
    // .NET caches each zone that it has read, so no other test may use this zone.
    private static readonly byte[] Payload = """
        {"user":{"id":"1","name":"Ann"},"lesson":{"id":"2","title":"Safety"},"completed_at":"2020-03-01 10:00 Pacific/Chuuk"}
        """u8.ToArray();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Sender_that_cannot_read_a_time_zone_leaves_the_validation_to_the_node(bool isOutboxRow)
    {
        Linux.Require("TZDIR");
        await using var node = await SenderTransport.Remoting.StartNodeAsync(e => new Accepted(e.SubscriptionId, e.EventId));
        await using var sender = LessonEventSender.Connect(SenderTransport.Remoting.OptionsFor(node.Port));
        var rendered = new RenderedEvent("acme", "event-1", Payload);
        using var zones = new TempFolder();
        Directory.CreateDirectory(Path.Combine(zones.Path, "Pacific"));
        // .NET reports an empty file as it reports a lack of file handles.
        await File.WriteAllBytesAsync(Path.Combine(zones.Path, "Pacific/Chuuk"), []);
        var original = Environment.GetEnvironmentVariable("TZDIR");
        Environment.SetEnvironmentVariable("TZDIR", zones.Path);
        try
        {
            Assert.Equal(RejectReason.Overloaded, EventCheck.Check(rendered).Fault?.Reason);

            var receipt = sender.SendAsync(isOutboxRow ? rendered.AsOutboxRow(_ => { }) : rendered);

            Assert.Equal(new Accepted("acme", "event-1"), await receipt.WaitAsync(TimeSpan.FromSeconds(40)));
        }
        finally
        {
            Environment.SetEnvironmentVariable("TZDIR", original);
        }
    }
}
