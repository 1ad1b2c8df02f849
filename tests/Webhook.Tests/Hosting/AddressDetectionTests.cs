using System.Net;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Hosting.Options;

namespace Webhook.Tests.Hosting;

public sealed class AddressDetectionTests
{
    [Theory]
    [InlineData(null, "172.17.0.2", "172.17.0.2", 0)]
    [InlineData(null, "172.17.0.2 10.1.0.7", "172.17.0.2", 1)]
    [InlineData("10.1.0.0/16", "172.17.0.2 10.1.0.7", "10.1.0.7", 0)]
    public void Node_warns_only_if_it_has_to_guess_between_addresses(string? network, string addresses, string announced, int warningCount)
    {
        var (remoting, errors, warnings) = Apply(new RemotingOptions { HostName = "0.0.0.0", PublicNetwork = network }, addresses);
        Assert.Equal((announced, 0, warningCount), (remoting.PublicHostName, errors.Count, warnings.Count));
    }

    [Theory]
    [InlineData("eth1", "0.0.0.0", null, "CIDR")]
    [InlineData("fd00::/8", "0.0.0.0", null, "IPv4")]
    [InlineData("10.2.0.0/16", "0.0.0.0", null, "172.17.0.2, 10.1.0.7")]
    [InlineData("10.1.0.0/16", "127.0.0.1", null, "HostName to 0.0.0.0")]
    [InlineData("10.1.0.0/16", "0.0.0.0", "node-1", "PublicHostName")]
    public void Network_that_cannot_apply_is_an_error(string network, string hostName, string? publicHostName, string word)
    {
        var (_, errors, _) = Apply(
            new RemotingOptions { HostName = hostName, PublicHostName = publicHostName, PublicNetwork = network },
            "172.17.0.2 10.1.0.7");
        Assert.StartsWith("Webhook:Remoting:PublicNetwork ", Assert.Single(errors), StringComparison.Ordinal);
        Assert.Contains(word, errors[0], StringComparison.Ordinal);
    }

    private static (RemotingOptions Remoting, List<string> Errors, List<string> Warnings) Apply(RemotingOptions remoting, string addresses)
    {
        List<string> errors = [], warnings = [];
        var options = new WebhookOptions { Remoting = remoting, Cluster = new ClusterOptions { Discovery = Discovery.Database } };
        AddressDetection.Apply(options, () => [.. addresses.Split(' ').Select(IPAddress.Parse)], errors, warnings);
        return (remoting, errors, warnings);
    }
}
