using System.Text.RegularExpressions;
using Webhook.Harness.Nodes;
using Webhook.Messages;
using Webhook.Tests.Documentation;

namespace Webhook.Tests.Packaging;

/// <summary>Follows the guide for a single container, with local files in place of its volumes.</summary>
public sealed class SingleContainerTests
{
    [Theory]
    [InlineData("containers.md", "export Webhook__ApiKeys")]
    [InlineData("container-restore.md", "chmod a+rX ~/restore ~/restore/*.json ~/restore/learners.txt\ndocker run")]
    public async Task Node_and_its_recovery_mount_a_secrets_certificate_that_the_container_can_read(string page, string start)
    {
        using var shell = new OperatorShell();
        await shell.RunAsync($"umask 077\n{OperatorShell.Block("containers.md", "webhook certificates create")}");

        var mount = Regex.Match(
            OperatorShell.Block(page, start), @"--volume ""\$PWD/([^:]+):([^:]+):ro"" --env Webhook__Secrets__CertificatePath=\2 ");

        Assert.Equal("644\n", await shell.RunAsync($"stat --format %a '{mount.Groups[1].Value}'"));
    }

    [Fact]
    public async Task Step_that_publishes_remoting_turns_on_TLS_with_files_that_the_container_can_read()
    {
        using var shell = new OperatorShell();
        var folder = Path.Combine(shell.Folder, "certificates");
        await shell.RunAsync($"umask 077\n{OperatorShell.Block("containers.md", "webhook certificates create")}");
        var options = Assert.Single(
            Manual.Pages.Single(page => page.Name == Path.Combine("docs", "containers.md")).CodeIn("(?:sh|text)"),
            block => block.Contains("--publish 4053", StringComparison.Ordinal));
        var volumes = Regex.Matches(options, @"--volume ""\$PWD/([^:]+):([^:]+):ro""")
            .ToDictionary(volume => volume.Groups[2].Value, volume => Path.Combine(shell.Folder, volume.Groups[1].Value));
        var environment = Regex.Matches(options, @"--env (\w+)=(\S+)")
            .ToDictionary(env => env.Groups[1].Value, env => volumes.GetValueOrDefault(env.Groups[2].Value, env.Groups[2].Value));

        // The container's user does not own the files, and the folder keeps out the machine's other users.
        var modes = await shell.RunAsync($"stat --format %a '{folder}' '{string.Join("' '", volumes.Values)}'");
        Assert.Equal("700\n644\n644\n", modes);

        // The node listens on loopback here, instead of on the guide's addresses.
        var tls = NodeEnvironment.OptionsOf(environment).Remoting.Tls;
        await using var node = new LocalNode(new NodeSetup
        {
            Settings =
            [
                $"--Webhook:Remoting:Tls:CertificatePath={tls.CertificatePath}",
                $"--Webhook:Remoting:Tls:AuthorityPath={tls.AuthorityPath}",
            ],
        });
        await node.StartAsync();
        await node.CreateSubscriptionAsync("customer-1", "http://127.0.0.1:1/");
        await using var sender = LessonEventSender.Connect(new LessonEventSenderOptions
        {
            ContactPoints = [node.ContactPoint],
            Tls = new SenderTlsOptions
            {
                CertificatePath = Path.Combine(folder, "sender.pfx"),
                AuthorityPath = Path.Combine(folder, "authority.pem"),
            },
        });

        var receipt = await sender.SendAsync(Lessons.Sample("customer-1", "event-1")).WaitAsync(TimeSpan.FromSeconds(60));
        Assert.True(receipt is Accepted or Duplicate, $"{receipt}");
    }
}
