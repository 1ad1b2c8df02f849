using System.Net;
using System.Net.Sockets;

namespace Webhook.Tests.Hosting;

/// <summary>A node that cannot start names the setting to check and exits with code 1.</summary>
public sealed class StartupErrorTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly TcpListener _other = new(IPAddress.Loopback, 0);

    public StartupErrorTests()
    {
        // Act like a node that shares its port: on Linux, two sockets with this option can both bind it.
        _other.Server.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true);
        _other.Start();
    }

    private int TakenPort => ((IPEndPoint)_other.LocalEndpoint).Port;

    public void Dispose()
    {
        _other.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Remoting_port_in_use_is_reported_and_not_shared() =>
        await FailsAsync("Cannot listen on Webhook:Remoting:HostName and Port", $"--Webhook:Remoting:Port={TakenPort}");

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Non_local_bind_address_is_reported() =>
        await FailsAsync(
            "Cannot listen on Webhook:Remoting:HostName and Port",
            "--Webhook:Remoting:HostName=192.0.2.1",
            "--Webhook:Remoting:AllowPlaintext=true",
            "--Webhook:Remoting:PublicHostName=127.0.0.1");

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Node_that_would_expose_data_exits_before_it_creates_its_database()
    {
        await FailsAsync("Webhook:Http:PublicUrl is not local", "--Webhook:Http:PublicUrl=https://webhooks.example.com");
        Assert.False(File.Exists(_folder.File));
    }

    [Fact]
    public async Task HTTP_port_in_use_is_reported() =>
        await FailsAsync(
            $"Cannot listen on Webhook:Http:Url: Failed to bind to address http://127.0.0.1:{TakenPort}",
            $"--Webhook:Http:Url=http://127.0.0.1:{TakenPort}");

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Invalid_database_file_is_reported()
    {
        await File.WriteAllTextAsync(_folder.File, new string('x', 4_096));
        await FailsAsync("Cannot open the database in Webhook:Persistence:ConnectionString");
    }

    [Fact]
    public async Task Missing_certificate_or_wrong_password_is_reported()
    {
        string[] settings = ["--Webhook:Http:Url=https://127.0.0.1:0", $"--Kestrel:Certificates:Default:Path={_folder.Path}/node.pfx"];
        await FailsAsync("Cannot load the certificate in Kestrel:Certificates:Default: Could not find file", settings);
        using var authority = ShortKeys.Open(_folder.Path, "trial");
        authority.Issue("node");
        await FailsAsync("Cannot load the certificate in Kestrel:Certificates:Default: ", settings);
    }

    private async Task FailsAsync(string sentence, params string[] settings)
    {
        var (code, _, error) = await CommandRunner.RunAsync(
            [
                "--Webhook:Http:Url=http://127.0.0.1:0",
                "--Webhook:Remoting:Port=0",
                $"--Webhook:Persistence:ConnectionString=Data Source={_folder.File}",
                .. settings
            ]);
        Assert.Equal(1, code);
        var line = Assert.Single(error.Split('\n', StringSplitOptions.RemoveEmptyEntries));
        Assert.StartsWith(sentence, line, StringComparison.Ordinal);
    }
}
