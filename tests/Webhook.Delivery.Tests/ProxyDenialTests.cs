using System.Net;
using Webhook.Delivery;
using Webhook.Domain;

namespace Webhook.Tests.Delivery;

public sealed class ProxyDenialTests
{
    private const string Denied = "Egress proxying is denied to host '127.0.0.1:1'";

    [Theory]
    [InlineData($"407 Request rejected by proxy\r\nX-Smokescreen-Error: {Denied}\r\n\r\n{Denied}")]
    [InlineData($"407 Request rejected by proxy\r\nx-smokescreen-error: {Denied}\r\n\r\n")]
    [InlineData("403 Forbidden\r\n\r\n")]
    public async Task Denial_of_a_destination_is_the_subscriptions_failure(string response)
    {
        var result = await PostAsync(response);

        Assert.Equal((Outcome.Failed, ErrorKind.NoResponse), (result.Outcome, result.ErrorKind));
        Assert.StartsWith("Proxy denied", result.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("Egress", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("407 Proxy Authentication Required\r\nProxy-Authenticate: Basic\r\n\r\n")]
    [InlineData("407 Proxy Authentication Required\r\n\r\n")]
    [InlineData("407 Proxy Authentication Required\r\n\r\nX-Smokescreen-Error: in the body")]
    [InlineData($"407 Request rejected by proxy\r\nX-Smokescreen-Error: {Denied}: Client role cannot be determined.\r\n\r\n")]
    [InlineData($"407 Request rejected by proxy\r\nX-Smokescreen-Error: {Denied}: no rule matched.\r\n\r\n")]
    public async Task Any_other_407_is_the_nodes_fault(string response) =>
        Assert.Equal(ErrorKind.NodeFault, (await PostAsync(response)).ErrorKind);

    [Fact]
    public async Task Proxy_can_have_an_IPv6_address()
    {
        Linux.Require("IPv6 on loopback");
        // A web server denies every CONNECT.
        await using var proxy = await ScriptedEndpoint.StartAsync(address: IPAddress.IPv6Loopback);
        var options = new DeliveryOptions { Proxy = new Uri(proxy.Url).Authority };
        using var poster = Posting.Poster(options, new ScriptedNames(), "127.0.0.0/8");

        var result = await Posting.PostAsync(poster, new Uri("http://127.0.0.1:1/hook"));

        Assert.StartsWith("Proxy denied", result.Error, StringComparison.Ordinal);
    }

    private static async Task<PostResult> PostAsync(string response)
    {
        await using var proxy = new RawEndpoint($"HTTP/1.1 {response}");
        var options = new DeliveryOptions { Proxy = $"127.0.0.1:{proxy.Port}" };
        using var poster = Posting.Poster(options, new ScriptedNames(), "127.0.0.0/8");
        return await Posting.PostAsync(poster, new Uri("http://127.0.0.1:1/hook"));
    }
}
