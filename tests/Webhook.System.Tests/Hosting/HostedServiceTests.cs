using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;
using Webhook.Cluster.Hosting;
using Webhook.Cluster.Subscriptions.Rejections;

namespace Webhook.Tests.Hosting;

[Trait("Category", "Gate")]
public sealed class HostedServiceTests
{
    /// <summary>A service's own tests usually create it themselves, and would pass if no node ran it.</summary>
    [Fact]
    public async Task Node_runs_every_hosted_service_that_the_program_defines()
    {
        await using var mailServer = new RawEndpoint("");
        await using var node = await ApiNode.StartAsync(
        [
            "--Webhook:Http:PublicUrl=https://webhooks.example.com", "--Webhook:Mail:From=webhooks@example.com",
            "--Webhook:Mail:Host=127.0.0.1", $"--Webhook:Mail:Port={mailServer.Port}", .. KeyedNode.Keys,
        ]);

        var defined = typeof(Node).Assembly.GetTypes().Where(t => !t.IsAbstract && t.IsAssignableTo(typeof(IHostedService)));
        var running = node.Services.GetServices<IHostedService>().Select(service => service.GetType());

        // The relay has a host of its own.
        Assert.Equal(["Relay"], defined.Except(running).Select(type => type.Name));
    }

    [Fact]
    public async Task Node_starts_with_an_encryption_key_that_is_rotated_after_90_days()
    {
        await using var node = await ApiNode.StartAsync();

        var key = Assert.Single(node.Services.GetRequiredService<IKeyManager>().GetAllKeys());

        Assert.Equal(90, (key.ExpirationDate - key.CreationDate).TotalDays, precision: 1);
    }

    [Fact]
    public async Task Graceful_shutdown_stores_the_latest_rejection()
    {
        using var folder = new TempFolder();
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using (var first = await ApiNode.StartAsync(folder, FreezeRejectionWriter))
        {
            await first.CreateAsync("a", endpoint.Url);
            await first.CallAsync(HttpMethod.Post, "/v1/subscriptions/a/events", "{}", "invalid-1");
        }

        await using var second = await ApiNode.StartAsync(folder);
        var rejections = await second.GetAsync("/v1/subscriptions/a/rejections");
        Assert.Contains("invalid-1", rejections.GetRawText(), StringComparison.Ordinal);

        static void FreezeRejectionWriter(IServiceCollection services) =>
            services.AddSingleton(s => ActivatorUtilities.CreateInstance<RejectionWriter>(s, new FakeTimeProvider()));
    }
}
