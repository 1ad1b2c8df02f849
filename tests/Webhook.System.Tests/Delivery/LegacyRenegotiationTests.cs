using System.Net;
using System.Net.Sockets;

namespace Webhook.Tests.Delivery;

/// <summary>Needs OpenSSL 3, because older versions accept such a server.</summary>
public sealed class LegacyRenegotiationTests
{
    /// <summary>A TLS 1.2 ServerHello for ECDHE-RSA-AES128-GCM-SHA256, without the extension of RFC 5746.</summary>
    private static readonly byte[] ServerHello =
        [0x16, 3, 3, 0, 42, 2, 0, 0, 38, 3, 3, .. new byte[32], 0, 0xc0, 0x2f, 0];

    [Fact]
    public async Task Server_without_secure_renegotiation_is_not_told_to_enable_TLS_1_2()
    {
        Linux.Require("OpenSSL");
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();

        var posting = Posting.PostAsync(new Uri($"https://{server.LocalEndpoint}/hook"));
        // The node tries again with more cipher suites.
        using var first = await GreetAsync(server);
        using var second = await GreetAsync(server);

        var error = (await posting).Error;
        Assert.Contains("secure renegotiation", error, StringComparison.Ordinal);
        Assert.DoesNotContain("1.2", error, StringComparison.Ordinal);
    }

    private static async Task<Socket> GreetAsync(TcpListener server)
    {
        var client = await server.AcceptSocketAsync().WaitAsync(TimeSpan.FromSeconds(30));
        await client.SendAsync(ServerHello);
        return client;
    }
}
