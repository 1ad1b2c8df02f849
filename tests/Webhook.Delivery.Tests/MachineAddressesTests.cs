using System.Net;
using Webhook.Delivery;
using Webhook.Domain;

namespace Webhook.Tests.Delivery;

/// <summary>These tests name global addresses, so they use no real dialler.</summary>
public sealed class MachineAddressesTests
{
    private readonly List<string> _machine = ["127.0.0.1", "::1", "93.184.216.7", "2600:1f18:0:7::5"];
    private readonly NoDialler _dialler = new();

    [Theory]
    [InlineData("93.184.216.7")]
    [InlineData("::ffff:93.184.216.7")]
    [InlineData("64:ff9b::93.184.216.7")]
    [InlineData("2606:2800::5efe:93.184.216.7")]
    [InlineData("2600:1f18:0:7::5")]
    [InlineData("2600:1f18:0:7:ffff::1")]
    public async Task Machines_address_is_blocked_in_every_notation(string address)
    {
        var url = new Uri($"https://{new IPEndPoint(IPAddress.Parse(address), 443)}/");

        Assert.Equal(ErrorKind.ReservedAddress, (await PostAsync(Policy(), address)).ErrorKind);
        Assert.Empty(_dialler.Dialled);
        Assert.Contains("reserved", Policy().CheckUrl(url, out _), StringComparison.Ordinal);
        Assert.Null(Policy().For("_operations").CheckUrl(url, out _));
    }

    [Theory]
    [InlineData("93.184.216.8")]
    [InlineData("::ffff:93.184.216.8")]
    [InlineData("2600:1f18:0:8::5")]
    public async Task Neighbor_in_the_IPv4_subnet_or_in_the_next_IPv6_network_is_allowed(string address)
    {
        await PostAsync(Policy(), address);

        Assert.Equal([address], _dialler.Dialled);
    }

    [Fact]
    public async Task Name_with_other_addresses_is_dialled_only_at_those()
    {
        await PostAsync(Policy(), "2600:1f18:0:7::9", "93.184.216.8", "93.184.216.7");

        Assert.Equal(["93.184.216.8"], _dialler.Dialled);
    }

    [Fact]
    public async Task Address_that_appears_later_is_blocked()
    {
        var policy = Policy();
        await PostAsync(policy, "93.184.216.8");
        _machine.Add("93.184.216.8");

        Assert.Equal(ErrorKind.ReservedAddress, (await PostAsync(policy, "93.184.216.8")).ErrorKind);
        Assert.Single(_dialler.Dialled);
    }

    [Fact]
    public async Task AllowedNetworks_makes_an_exception()
    {
        await PostAsync(Policy("2600:1f18:0:7::9"), "2600:1f18:0:7::5", "2600:1f18:0:7::9");

        Assert.Equal(["2600:1f18:0:7::9"], _dialler.Dialled);
    }

    [Fact]
    public async Task Node_that_cannot_list_its_addresses_reports_its_own_fault()
    {
        _machine.Clear();

        Assert.Equal(ErrorKind.NodeFault, (await PostAsync(Policy(), "93.184.216.8")).ErrorKind);
        Assert.Empty(_dialler.Dialled);
    }

    [Fact]
    public void Default_policy_reads_this_machines_addresses() =>
        Assert.Contains(IPAddress.Loopback, new EgressPolicy([]).ReadMachineAddresses!());

    [Fact]
    public async Task Operations_reaches_the_machine_and_no_customer_reuses_its_connection()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        var connector = new EndpointConnector(
            Policy(), new ScriptedNames([IPAddress.Parse("93.184.216.7")]),
            (_, _, cancellation) => EndpointConnector.DialAsync([IPAddress.Loopback], new Uri(endpoint.Url).Port, cancellation));
        using var poster = new WebhookHttpClient(new DeliveryOptions(), connector, TestVault.Shared, TimeProvider.System);
        var request = Posting.Request(new Uri("http://own.test/hook"));

        var notification = await poster.PostAsync(request with { SubscriptionId = "_operations" }, CancellationToken.None);
        var customers = await poster.PostAsync(request with { SubscriptionId = "acme" }, CancellationToken.None);

        Assert.Equal(Outcome.Delivered, notification.Outcome);
        Assert.Equal(ErrorKind.ReservedAddress, customers.ErrorKind);
        Assert.Single(endpoint.All);
    }

    private EgressPolicy Policy(params string[] allowed) =>
        new(allowed) { ReadMachineAddresses = () => [.. _machine.Select(IPAddress.Parse)] };

    private async Task<PostResult> PostAsync(EgressPolicy policy, params string[] resolved)
    {
        var names = new ScriptedNames([[.. resolved.Select(IPAddress.Parse)]]);
        var connector = new EndpointConnector(policy, names, (addresses, _, _) => _dialler.DialAsync(addresses));
        using var poster = new WebhookHttpClient(new DeliveryOptions(), connector, TestVault.Shared, TimeProvider.System);
        return await Posting.PostAsync(poster, new Uri("https://customer.test/"));
    }
}
