using System.Net;
using Webhook.Messages;

namespace Webhook.Tests.Messages;

public sealed class RemotingNamesTests
{
    [Theory]
    [InlineData("10.0.0.2 10.0.0.3", false, "10.0.0.2")]
    [InlineData("2001:db8::1 169.254.0.1 10.0.0.3 10.0.0.2", false, "10.0.0.3")]
    [InlineData("169.254.0.1 169.254.0.2", false, "169.254.0.1")]
    [InlineData("2001:db8::1", false, null)]
    [InlineData("10.0.0.2 fe80::1 2001:db8::2 2001:db8::1", true, "2001:db8::2")]
    [InlineData("10.0.0.2 fe80::1", true, "fe80::1")]
    [InlineData("10.0.0.2", true, null)]
    public void Checks_try_the_address_that_remoting_uses(string resolved, bool toIPv6, string? expected) =>
        Assert.Equal(expected, RemotingNames.ChooseAddress(resolved.Split(' ').Select(IPAddress.Parse), toIPv6)?.ToString());

    [Theory]
    [InlineData("127.0.0.1", true)]
    [InlineData("[::1]", false)]
    [InlineData("::", false)]
    public async Task An_IP_address_works_with_either_setting(string address, bool toIPv6) =>
        Assert.False(await RemotingNames.LacksFamilyAsync(address, toIPv6, CancellationToken.None));
}
