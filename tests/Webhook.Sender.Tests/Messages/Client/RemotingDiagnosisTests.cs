using System.Net;
using System.Net.Sockets;
using Webhook.Messages;

namespace Webhook.Tests.Messages;

public sealed class RemotingDiagnosisTests
{
    [Theory]
    [InlineData("::1", true)]
    [InlineData("127.0.0.1", false)]
    public async Task A_refused_connection_names_the_nodes_listen_setting_only_for_IPv6(string address, bool namesSetting)
    {
        Linux.Require("IPv6 on loopback");
        var host = IPAddress.Parse(address);
        using var notListening = new Socket(host.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        notListening.Bind(new IPEndPoint(host, 0));
        var options = new LessonEventSenderOptions { ContactPoints = [$"{notListening.LocalEndPoint}"] };

        var finding = Assert.Single(await RemotingDiagnosis.RunAsync(options, wasConnected: false, CancellationToken.None));

        Assert.Contains("unreachable", finding, StringComparison.Ordinal);
        Assert.Equal(namesSetting, finding.Contains("Webhook:Remoting:HostName", StringComparison.Ordinal));
    }
}
