using Webhook.Cluster.Hosting;

namespace Webhook.Tests.Cli;

public sealed class DemoCommandTests
{
    [Fact]
    public async Task Demo_delivers_every_event_and_ignores_the_machines_configuration()
    {
        var (code, output, error) = await CommandRunner.RunProgramAsync(
            "dotnet", Environment.CurrentDirectory, input: "", [typeof(Node).Assembly.Location, "demo"],
            ("Webhook__Persistence__Provider", "PostgreSQL.15"), ("Webhook__ApiKeys__0__Name", "operations"),
            ("Webhook__ApiKeys__0__Role", "operator"), ("Webhook__ApiKeys__0__Key", "operator-key-0123456789abcdef0123456789"));
        Assert.True(code == 0 && output.TrimEnd().EndsWith("13 accepted, 13 delivered, 0 lost", StringComparison.Ordinal), output + error);
    }
}
