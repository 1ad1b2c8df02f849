using System.Net;
using Webhook.Cluster.Clustering;

namespace Webhook.Tests.Clustering;

public sealed class PortCheckTests
{
    [Theory]
    [InlineData("10.0.0.2 10.0.0.3", "10.0.0.2")]
    [InlineData("2001:db8::1 169.254.0.1 10.0.0.3 10.0.0.2", "10.0.0.3")]
    [InlineData("169.254.0.1 169.254.0.2", "169.254.0.1")]
    [InlineData("2001:db8::1", null)]
    public void Check_tries_the_address_that_remoting_uses(string resolved, string? expected) =>
        Assert.Equal(expected, PortCheck.ChooseAddress(resolved.Split(' ').Select(IPAddress.Parse))?.ToString());
}
