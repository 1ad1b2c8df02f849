using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Webhook.Cli;
using Webhook.Cluster.Hosting;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Cli;

public sealed class HealthCommandTests(KeyedNode keyed) : IClassFixture<KeyedNode>, IDisposable
{
    private static readonly string Program = typeof(Node).Assembly.Location;

    private readonly TempFolder _folder = new();

    private string NodeUrl => keyed.Node.Http.BaseAddress!.GetLeftPart(UriPartial.Authority);

    public void Dispose() => _folder.Dispose();

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Node_comes_from_the_option_then_the_local_settings_then_the_variable_and_needs_no_key()
    {
        var closed = $"http://127.0.0.1:{Ports.Free()}";
        Assert.Equal((0, "Healthy\n", ""), await RunAsync([], ("WEBHOOK_URL", NodeUrl)));

        await File.WriteAllTextAsync(
            Path.Combine(_folder.Path, "Webhook__Http__Url"),
            NodeUrl.Replace("127.0.0.1", "0.0.0.0", StringComparison.Ordinal) + "\n");
        Assert.Equal((0, "Healthy\n", ""), await RunAsync([], ("WEBHOOK_URL", closed), ("Webhook__SettingsPath", _folder.Path)));

        var (code, _, error) = await RunAsync(["--url", closed], ("Webhook__Http__Url", NodeUrl));
        Assert.Equal(1, code);
        Assert.Contains(closed, error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Redirect_error_names_the_base_URL_that_works()
    {
        await using var proxy = new RawEndpoint(
            $"HTTP/1.1 308 Permanent Redirect\r\nLocation: {NodeUrl}/healthz/ready\r\nContent-Length: 0\r\n\r\n");

        var (code, _, error) = await RunAsync(["--url", $"http://127.0.0.1:{proxy.Port}"]);

        Assert.Equal(1, code);
        Assert.EndsWith($"--url {NodeUrl}\n", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Node_that_is_live_but_not_ready_fails_with_the_reason()
    {
        using var node = new NodeProcess(new NodeSetup { SeedNodes = [$"127.0.0.1:{Ports.Free()}"] });
        await node.StartAsync(untilReady: false);
        await Eventually.TrueAsync(async () => (await RunAsync(["--live", "--url", $"{node.Setup.Url}"])).Code == 0, "the node is live", seconds: 60);

        var (code, output, _) = await RunAsync(["--url", $"{node.Setup.Url}"]);
        Assert.Equal(1, code);
        Assert.Matches("^Unhealthy\n(?s:.*)not joined", output);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Success_from_a_server_that_is_no_node_is_not_healthy()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        await using var server = builder.Build();
        server.Run(context => context.Response.WriteAsync("<html>Welcome</html>"));
        await server.StartAsync();

        var (code, output, error) = await RunAsync(["--url", server.Urls.Single()]);
        Assert.Equal((1, ""), (code, output));
        Assert.StartsWith("200: ", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Check_in_a_container_finds_a_node_that_got_HTTPS_and_a_path_prefix_as_arguments()
    {
        using var authority = ShortKeys.Open(_folder.Path);
        var port = Ports.Free();
        using var node = new NodeProcess(new NodeSetup
        {
            Launcher = [.. Linux.Unshare, "--pid", "--fork", "--mount-proc", "--kill-child"],
            OperatorKey = "an-operator-key-for-this-test",
            Settings =
            [
                $"--Webhook:Http:Url=https://127.0.0.1:{port}", $"--Kestrel:Certificates:Default:Path={authority.Issue("webhooks.example.com")}",
                "--Webhook:Http:PublicUrl=https://webhooks.example.com/webhooks",
            ],
        });
        await node.StartAsync(untilReady: false);
        await Eventually.TrueAsync(
            () => node.Output.Contains("Node is ready", StringComparison.Ordinal),
            () => $"the node is ready; {node.Output}",
            seconds: 60);
        var process1 = int.Parse(await File.ReadAllTextAsync($"/proc/{node.ProcessId}/task/{node.ProcessId}/children"), CultureInfo.InvariantCulture);

        await Eventually.TrueAsync(
            async () => (await CommandRunner.RunProgramAsync(
                "nsenter", _folder.Path, [$"--target={process1}", .. Linux.EnterUser, "--mount", "--pid", "dotnet", Program, "health"])).Code == 0,
            "the health check passes");

        // Only the local node's certificate is exempt from validation.
        var (code, _, error) = await RunAsync(["--url", $"https://127.0.0.1:{port}/webhooks"]);
        Assert.Equal(1, code);
        Assert.Contains("certificate", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("http://0.0.0.0:9090", "http://127.0.0.1:9090/")]
    [InlineData("https://*:8443", "https://127.0.0.1:8443/")]
    [InlineData("http://+", "http://127.0.0.1/")]
    [InlineData("http://[::]:8080", "http://127.0.0.1:8080/")]
    [InlineData("http://node-1:8080", "http://127.0.0.1:8080/")]
    [InlineData("http://[::1]:8080", "http://[::1]:8080/")]
    [InlineData("http://10.1.0.7:8080", "http://10.1.0.7:8080/")]
    [Trait("Category", "Gate")]
    public void Listen_URL_is_turned_into_one_that_this_machine_can_connect_to(string listen, string local) =>
        Assert.Equal(new Uri(local), ListenUrl.ToLocal(listen));

    [Theory]
    [InlineData("http://127.0.0.1:0")]
    [InlineData("8080")]
    [Trait("Category", "Gate")]
    public void Listen_URL_without_a_known_port_is_an_error(string listen) =>
        Assert.StartsWith("Webhook:Http:Url ", Assert.Throws<InvalidSettingsException>(() => ListenUrl.ToLocal(listen)).Message, StringComparison.Ordinal);

    private Task<(int Code, string Output, string Error)> RunAsync(string[] arguments, params (string Name, string Value)[] environment) =>
        CommandRunner.RunProgramAsync("dotnet", _folder.Path, input: "", [Program, "health", .. arguments], environment);
}
