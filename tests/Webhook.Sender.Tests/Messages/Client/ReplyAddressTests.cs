using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Webhook.Messages;

namespace Webhook.Tests.Messages;

/// <summary>A sender that nodes could not reply to fails at startup instead of retrying forever.</summary>
public sealed class ReplyAddressTests
{
    [Theory]
    [InlineData("127.0.0.1", null, "198.51.100.7", "HostName is 127.0.0.1")]
    [InlineData("localhost", null, "192.0.2.1", "HostName is localhost")]
    [InlineData("localhost", null, "node-1", "HostName is localhost")]
    [InlineData("0.0.0.0", null, "127.0.0.1", "HostName is 0.0.0.0")]
    [InlineData("::", null, "127.0.0.1", "HostName is ::")]
    [InlineData("0.0.0.0", "127.0.0.1", "[2001:db8::1]", "PublicHostName is 127.0.0.1")]
    public void Unreachable_reply_address_is_rejected(string hostName, string? publicHostName, string node, string fault) =>
        Assert.StartsWith(fault, Validate(hostName, publicHostName, node), StringComparison.Ordinal);

    [Theory]
    [InlineData("127.0.0.1", null, "127.0.0.1")]
    [InlineData("127.0.0.1", null, "localhost")]
    [InlineData("127.0.0.1", null, "this-machine")]
    [InlineData("127.0.0.1", null, "unknown")]
    [InlineData("127.0.0.1", "sender-1", "192.0.2.1")]
    public void Potentially_reachable_reply_address_is_accepted(string hostName, string? publicHostName, string node) =>
        Assert.Null(Validate(hostName, publicHostName, node));

    [Fact]
    public void Loopback_is_accepted_for_a_node_on_any_local_address() => Assert.All(
        NetworkInterface.GetAllNetworkInterfaces()
            .SelectMany(i => i.GetIPProperties().UnicastAddresses)
            .Where(a => a.Address.AddressFamily == AddressFamily.InterNetwork),
        own => Assert.Null(Validate("127.0.0.1", null, own.Address.ToString())));

    [Theory]
    [InlineData("0.0.0.0", "127.0.0.1:4053", "HostName is 0.0.0.0")]
    [InlineData("127.0.0.1", "akka.tcp://Webhook@127.0.0.1:4053", "ContactPoints contains the invalid address 'akka.tcp://Webhook@127.0.0.1:4053'")]
    [InlineData("127.0.0.1", "", "ContactPoints contains the invalid address ''")]
    [InlineData("127.0.0.1", "localhost", "ContactPoints contains the invalid address 'localhost'")]
    [InlineData("127.0.0.1", "http://127.0.0.1:80", "ContactPoints contains the invalid address 'http://127.0.0.1:80'")]
    public void Options_that_cannot_work_are_refused_before_anything_connects(string hostName, string contactPoint, string fault)
    {
        // This is the first validation that a sender runs.
        var refused = Assert.Throws<ArgumentException>(() => SenderSystem.Receptionists(Options(hostName, null, contactPoint)).ToList());
        Assert.StartsWith(fault, refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void IPv6_name_on_an_IPv4_listener_is_rejected()
    {
        var options = Options("0.0.0.0", "lessons-1");
        options.ResolveToIPv6 = true;

        var refused = Assert.Throws<ArgumentException>(() => SenderSystem.Receptionists(options).ToList());

        Assert.Matches("^HostName is 0.0.0.0.*\"::\"", refused.Message);
    }

    private static string? Validate(string hostName, string? publicHostName, string node) =>
        ReplyAddress.Validate(node, Options(hostName, publicHostName), name => name switch
        {
            "this-machine" => Task.FromResult(new[] { IPAddress.Parse("192.0.2.9"), IPAddress.Loopback }),
            "node-1" => Task.FromResult(new[] { IPAddress.Parse("192.0.2.1") }),
            _ => Task.FromException<IPAddress[]>(new SocketException((int)SocketError.HostNotFound)),
        });

    private static LessonEventSenderOptions Options(string hostName, string? publicHostName, string contactPoint = "127.0.0.1:4053") =>
        new() { HostName = hostName, PublicHostName = publicHostName, ContactPoints = [contactPoint] };
}
