using System.Net;
using Webhook.Delivery;

namespace Webhook.Tests.Delivery;

public sealed class EgressPolicyTests
{
    private static readonly IPAddress Public = IPAddress.Parse("93.184.216.34");

    [Theory]
    [InlineData("0.0.0.0")]
    [InlineData("10.1.2.3")]
    [InlineData("100.64.0.1")]
    [InlineData("127.0.0.1")]
    [InlineData("127.255.255.254")]
    [InlineData("169.254.169.254")]
    [InlineData("172.16.0.1")]
    [InlineData("192.168.1.1")]
    [InlineData("198.18.0.1")]
    [InlineData("224.0.0.1")]
    [InlineData("240.0.0.1")]
    [InlineData("255.255.255.255")]
    [InlineData("::")]
    [InlineData("::1")]
    [InlineData("2002:5db8:d822::1")]
    [InlineData("fc00::1")]
    [InlineData("fe80::1")]
    [InlineData("fec0::1")]
    [InlineData("ff02::1")]
    [InlineData("2001:db8::1")]
    public void An_address_that_is_not_public_is_blocked_unless_it_is_allowed(string text)
    {
        var address = IPAddress.Parse(text);
        Assert.NotNull(new EgressPolicy([]).GetBlockReason(address));
        Assert.Null(new EgressPolicy([text]).GetBlockReason(address));
    }

    /// <summary>Each address embeds 169.254.169.254, the cloud metadata service.</summary>
    [Theory]
    [InlineData("::ffff:169.254.169.254")]
    [InlineData("::ffff:0:169.254.169.254")]
    [InlineData("::169.254.169.254")]
    [InlineData("64:ff9b::a9fe:a9fe")]
    [InlineData("64:ff9b:1::a9fe:a9fe")]
    [InlineData("64:ff9b:1:808:8:800:a9fe:a9fe")]
    [InlineData("64:ff9b:1:a9fe:a9:fe00::")]
    [InlineData("64:ff9b:1:a9fe:a9:fe00:808:808")]
    [InlineData("64:ff9b:1:a9:fe:a9fe::")]
    [InlineData("64:ff9b:1:0:a9:fea9:fe00:0")]
    [InlineData("2002:a9fe:a9fe::1")]
    [InlineData("2001:0:a9fe:a9fe::5601:5601")]
    [InlineData("2001:0:5db8:d822:0:0:5601:5601")]
    [InlineData("2606:2800:220:1:0:5efe:a9fe:a9fe")]
    [InlineData("2606:2800:220:1:200:5efe:a9fe:a9fe")]
    public void Embedded_private_address_is_blocked_even_if_the_IPv6_network_is_allowed(string text)
    {
        var address = IPAddress.Parse(text);
        var reason = new EgressPolicy(["::/0", address.ToString()]).GetBlockReason(address);
        Assert.Contains("embeds 169.254.169.254", reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("::ffff:10.0.0.1")]
    [InlineData("64:ff9b::10.0.0.1")]
    public void An_embedded_address_that_is_allowed_is_not_blocked(string text) =>
        Assert.Null(new EgressPolicy(["10.0.0.0/8"]).GetBlockReason(IPAddress.Parse(text)));

    [Theory]
    [InlineData("::ffff:93.184.216.34")]
    [InlineData("::ffff:0:93.184.216.34")]
    [InlineData("64:ff9b::5db8:d822")]
    [InlineData("64:ff9b:1::5db8:d822")]
    [InlineData("64:ff9b:1:5db8:d8:2200::")]
    public void Translated_public_address_is_allowed(string text) => Assert.Null(new EgressPolicy([]).GetBlockReason(IPAddress.Parse(text)));

    [Theory]
    [InlineData("93.184.216.34")]
    [InlineData("2606:2800:220:1:248:1893:25c8:1946")]
    public void A_public_address_is_not_blocked(string text) => Assert.Null(new EgressPolicy([]).GetBlockReason(IPAddress.Parse(text)));

    [Fact]
    public async Task One_blocked_address_rejects_the_whole_DNS_response()
    {
        var dialler = new NoDialler();
        using var poster = Posting.Poster(dialler, new ScriptedNames([Public, IPAddress.Loopback]));
        var result = await poster.PostAsync(Posting.Request(new Uri("http://mixed.test/")), CancellationToken.None);
        Assert.Contains("127.0.0.1", result.Error, StringComparison.Ordinal);
        Assert.Empty(dialler.Dialled);
    }

    [Fact]
    public async Task Checked_address_is_dialled_despite_DNS_rebinding()
    {
        var dialler = new NoDialler();
        using var poster = Posting.Poster(dialler, new ScriptedNames([Public], [IPAddress.Parse("10.0.0.1")]));
        var request = Posting.Request(new Uri("http://changing.test/"));
        Assert.Contains("refused", (await poster.PostAsync(request, CancellationToken.None)).Error, StringComparison.Ordinal);
        Assert.Contains("10.0.0.1", (await poster.PostAsync(request, CancellationToken.None)).Error, StringComparison.Ordinal);
        Assert.Equal(Public.ToString(), Assert.Single(dialler.Dialled));
    }
}
