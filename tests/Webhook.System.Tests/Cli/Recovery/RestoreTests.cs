using Microsoft.Extensions.DependencyInjection;
using Webhook.Cli;
using Webhook.Cli.Recovery;
using Webhook.Cli.Transfer;
using Webhook.Cluster.Security.Encryption;
using Webhook.Domain;

namespace Webhook.Tests.Cli.Recovery;

[Trait("Category", "Gate")]
public sealed class RestoreTests
{
    [Fact]
    public async Task Without_an_audit_log_a_URL_that_changed_after_the_backup_is_imported_and_paused()
    {
        await using var node = await ApiNode.StartAsync("--Webhook:Delivery:Enabled=false");
        await node.CreateAsync("moved", "https://example.com/old");
        await node.CreateAsync("unchanged", "https://example.com/old");
        var export = """
            id,callback_url
            moved,https://example.com/new
            unchanged,https://example.com/old
            """u8.ToArray();
        using var api = new ApiConnection(node.Http.BaseAddress!, key: null);
        using var throttle = new RequestThrottle(TextWriter.Null, TimeProvider.System);
        var input = new RecoveryInput(ImportFile.Parse(export), null, null);
        var vault = node.Services.GetRequiredService<SecretVault>();
        var noCandidates = Array.Empty<LearnerKey>().ToLookup(learner => learner, _ => "");
        var erasure = new RecoveryErasure(api, throttle, noCandidates, _ => throw new InvalidOperationException("No learners."));

        var report = await new Recoverer(api, throttle, input, vault.TryImport, [], _ => { }, erasure, _ => Task.CompletedTask)
            .RunAsync();

        var moved = await node.GetAsync("/v1/subscriptions/moved");
        Assert.Equal(["moved"], report.Paused);
        Assert.Equal("Paused", moved.GetProperty("phase").GetString());
        Assert.Equal("https://example.com/new", moved.GetProperty("callback_url").GetString());
    }
}
