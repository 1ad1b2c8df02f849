using LinqToDB.Data;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Testing;
using Webhook.Cluster.Subscriptions;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Cluster.Subscriptions.Rejections;
using Webhook.Cluster.Subscriptions.Retention;
using Webhook.Cluster.Sweeps;
using Webhook.Persistence;

namespace Webhook.Tests.Sweeps;

/// <summary>An unexpected error for one subscription does not end a sweep.</summary>
public sealed class SweepIsolationTests : IAsyncLifetime
{
    private ScriptedEndpoint _endpoint = null!;
    private ApiNode _node = null!;
    private ScriptedRegion _region = null!;

    public async Task InitializeAsync()
    {
        _endpoint = await ScriptedEndpoint.StartAsync();
        _node = await ApiNode.StartAsync();
        foreach (var sweep in _node.Services.GetServices<IHostedService>().OfType<SweepService>())
        {
            await sweep.StopAsync(CancellationToken.None);
        }

        foreach (var id in (string[])["broken", "well"])
        {
            await _node.CreateAsync(id, _endpoint.Url);
            await _node.SendAsync(id, "event-1");
        }

        await Eventually.TrueAsync(
            async () => await _node.Services.GetRequiredService<Database>().ReadAsync(
                connection => connection.ExecuteAsync<long>("SELECT count(last_delivered_at) FROM webhook_subscriptions")) == 2,
            "the list shows both deliveries");
        _region = ScriptedRegion.FailingFor(_node, "broken");
    }

    public async Task DisposeAsync()
    {
        await _node.DisposeAsync();
        await _endpoint.DisposeAsync();
    }

    [Fact]
    public Task Retention_reaches_the_other_subscriptions() => AssertContinuesAsync<RetentionSweep>(_region);

    [Theory]
    [InlineData("Waiting")]
    [InlineData("Suspended")]
    public async Task Waking_reaches_the_other_subscriptions(string phase)
    {
        await UpdateListAsync($"phase = '{phase}', undelivered = 1, due_at = updated_at");
        await AssertContinuesAsync<WakeSweep>(_region);
    }

    [Fact]
    public async Task Refreshing_the_list_reaches_the_other_subscriptions()
    {
        await UpdateListAsync("facts_sequence = NULL");
        await AssertContinuesAsync<SubscriptionListBackfill>(_region.CreateClient(), new OpenSweepGate());
    }

    [Fact]
    public async Task Resolving_rejections_reaches_the_other_subscriptions()
    {
        foreach (var id in (string[])["broken", "well"])
        {
            await _node.CallAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/events", "{}", "corrected");
            await _node.SendAsync(id, "corrected");
        }

        Assert.True(await _node.Services.GetRequiredService<RejectionWriter>().FlushAsync(default));
        await AssertContinuesAsync<RejectionResolver>(_region.CreateClient());
    }

    [Fact]
    public async Task An_unavailable_database_ends_the_sweep_at_once()
    {
        await UpdateListAsync("phase = 'Waiting', undelivered = 1, due_at = updated_at");
        var region = new ScriptedRegion(_node, _ => true, new Akka.Actor.Status.Failure(new Npgsql.NpgsqlException()));
        using var sweep = ActivatorUtilities.CreateInstance<WakeSweep>(
            _node.Services, region, new LaterClock(TimeSpan.FromHours(1)));

        await Assert.ThrowsAsync<Npgsql.NpgsqlException>(() => sweep.RunOnceAsync(CancellationToken.None));
    }

    private Task UpdateListAsync(string values) => _node.Services.GetRequiredService<Database>()
        .WriteAsync(connection => connection.ExecuteAsync($"UPDATE webhook_subscriptions SET {values}"));

    private async Task AssertContinuesAsync<TSweep>(params object[] services)
        where TSweep : SweepService
    {
        var log = new FakeLogger<TSweep>();
        using var sweep = ActivatorUtilities.CreateInstance<TSweep>(
            _node.Services, [new LaterClock(TimeSpan.FromDays(5)), log, .. services]);

        await sweep.RunOnceAsync(CancellationToken.None);

        Assert.Contains("well", _region.Reached);
        Assert.Matches("broken.*InvalidOperationException", Assert.Single(log.Collector.GetSnapshot()).Message);
    }
}
