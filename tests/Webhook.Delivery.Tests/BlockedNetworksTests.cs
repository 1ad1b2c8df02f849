using System.Net;
using Webhook.Delivery;
using Webhook.Domain;

namespace Webhook.Tests.Delivery;

/// <summary>These tests name global addresses, so they use no real dialler.</summary>
public sealed class BlockedNetworksTests
{
    private static readonly EgressPolicy Policy = new(
        allowedNetworks: ["2600:1f18:0:7::/64", "93.184.216.7"], blockedNetworks: ["2600:1f18::/56", "93.184.216.0/24"]);

    [Theory]
    [InlineData("2600:1f18:0:ff::1")]
    [InlineData("93.184.216.34")]
    [InlineData("::ffff:93.184.216.34")]
    [InlineData("::ffff:0:93.184.216.34")]
    [InlineData("64:ff9b::93.184.216.34")]
    [InlineData("64:ff9b:1:5db8:d8:2200::")]
    [InlineData("2606:2800::5efe:93.184.216.34")]
    public void Blocked_address_counts_as_reserved_in_every_notation(string text)
    {
        var address = IPAddress.Parse(text);

        Assert.Null(new EgressPolicy([]).GetBlockReason(address));
        Assert.Contains("reserved", Policy.GetBlockReason(address), StringComparison.Ordinal);
        var warning = Policy.CheckUrl(new Uri($"https://{new IPEndPoint(address, 443)}/"), out var kind);
        Assert.Equal(ErrorKind.ReservedAddress, kind);
        Assert.DoesNotContain("Networks", warning, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("2600:1f18:0:7::1")]
    [InlineData("64:ff9b::93.184.216.7")]
    [InlineData("2600:1f18:0:100::1")]
    [InlineData("93.184.217.1")]
    public void Exceptions_and_other_public_addresses_stay_allowed(string text) =>
        Assert.Null(Policy.GetBlockReason(IPAddress.Parse(text)));

    [Fact]
    public void Reserved_addresses_stay_blocked() => Assert.NotNull(Policy.GetBlockReason(IPAddress.Parse("10.0.0.1")));

    [Fact]
    public async Task Name_with_a_blocked_address_is_never_dialled()
    {
        var dialler = new NoDialler();
        var names = new ScriptedNames([IPAddress.Parse("2600:1f18::1")]);
        var connector = new EndpointConnector(Policy, names, (addresses, _, _) => dialler.DialAsync(addresses));
        using var poster = new WebhookHttpClient(new DeliveryOptions(), connector, TestVault.Shared, TimeProvider.System);

        var result = await Posting.PostAsync(poster, new Uri("https://internal.test/"));

        Assert.Equal(ErrorKind.ReservedAddress, result.ErrorKind);
        Assert.Empty(dialler.Dialled);
    }
}
