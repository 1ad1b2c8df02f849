using Webhook.Messages;

namespace Webhook.Tests.Messages;

public sealed class SenderOptionsTests
{
    [Fact]
    public void Defaults_match_the_manual()
    {
        var options = new LessonEventSenderOptions();

        Assert.Equal(("127.0.0.1", 0), (options.HostName, options.Port));
        Assert.Equal(1_000, options.MaxInFlight);
        Assert.Equal(TimeSpan.FromSeconds(1), options.FirstWait);
        Assert.Equal(TimeSpan.FromSeconds(10), options.LongestWait);
        Assert.Equal(TimeSpan.FromSeconds(5), options.DisposeTimeout);
    }
}
