using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Webhook.Cluster.Hosting;
using Webhook.Cluster.Subscriptions.Retention;
using Webhook.Cluster.Sweeps;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Sweeps;

[Trait("Category", "Gate")]
public sealed class SweepTableTests : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromHours(6);

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Sweep_is_due_even_if_a_node_with_a_wrong_clock_claimed_it_years_ahead()
    {
        var sweeps = new SweepTable(_folder.OpenDatabase(), new OpenSweepGate());
        var now = DateTimeOffset.UtcNow;
        Assert.True(await IsTakenAsync(now.AddYears(10)));
        Assert.True(await IsTakenAsync(now));
        Assert.False(await IsTakenAsync(now + (Interval / 2)));
        Assert.True(await IsTakenAsync(now + Interval));

        async Task<bool> IsTakenAsync(DateTimeOffset at) =>
            await sweeps.TryClaimAsync(Sweep.Audit, at, at + Interval, CancellationToken.None) is not null;
    }

    [Theory]
    [InlineData(Sweep.Wake, 15)]
    [InlineData(Sweep.Mail, 180)]
    [InlineData(Sweep.Audit, 21_600)]
    public async Task Sweep_is_due_after_the_clock_was_set_back_but_not_on_a_node_that_is_seconds_behind(Sweep sweep, int seconds)
    {
        var sweeps = new SweepTable(_folder.OpenDatabase(), new OpenSweepGate());
        var now = DateTimeOffset.UtcNow;
        Assert.True(await IsTakenAsync(now));
        Assert.False(await IsTakenAsync(now.AddSeconds(-10)));
        Assert.True(await IsTakenAsync(now.AddHours(-1)));

        async Task<bool> IsTakenAsync(DateTimeOffset at) =>
            await sweeps.TryClaimAsync(sweep, at, at.AddSeconds(seconds), CancellationToken.None) is not null;
    }

    [Fact]
    public async Task Retention_sweep_runs_although_the_database_was_first_opened_with_a_clock_that_was_years_ahead()
    {
        await using var node = await ApiNode.StartAsync(_folder);
        var sweeps = node.Services.GetRequiredService<SweepTable>();
        var fresh = await sweeps.ReadAsync(Sweep.Retention, default);
        Assert.True(await sweeps.TrySaveAsync(Sweep.Retention, fresh, fresh with { OpenedAt = fresh.OpenedAt.AddYears(10) }, default));

        var clock = new LaterClock();
        using var sweep = ActivatorUtilities.CreateInstance<RetentionSweep>(node.Services, clock);
        await sweep.RunOnceAsync(default);
        clock.Later = TimeSpan.FromDays(4);
        await sweep.RunOnceAsync(default);
        Assert.True((await sweeps.ReadAsync(Sweep.Retention, default)).DueAt > clock.GetUtcNow());
    }

    [Fact]
    public async Task Member_claims_every_sweep()
    {
        var clock = new LaterClock();
        await using var node = await ApiNode.StartAsync(_folder, clock.AddTo, MailSettings(Ports.Free()));
        Assert.Equal(Enum.GetValues<Sweep>(), await ClaimedSweepsAsync(node.Services, clock));
    }

    [Fact]
    public async Task Node_with_delivery_off_claims_no_sweep_that_deletes_data_or_sends_email()
    {
        var clock = new LaterClock();
        await using var node = await ApiNode.StartAsync(_folder, clock.AddTo, ["--Webhook:Delivery:Enabled=false", .. MailSettings(Ports.Free())]);
        Assert.Equal([Sweep.Wake], await ClaimedSweepsAsync(node.Services, clock));
        Assert.Empty(node.Services.GetServices<IHostedService>().OfType<RetentionGauge>());
    }

    [Fact]
    public async Task Node_that_has_not_joined_claims_no_sweep()
    {
        // Plays the seed node and the mail server, and never responds.
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var port = ((IPEndPoint)silent.LocalEndpoint).Port;
        var clock = new LaterClock();
        await using var node = Node.Create(
            [
                "--Webhook:Http:Url=http://127.0.0.1:0", "--Webhook:Remoting:Port=0", "--Logging:LogLevel:Default=None",
                $"--Webhook:Persistence:ConnectionString=Data Source={_folder.File}",
                $"--Webhook:Cluster:SeedNodes:0=akka.tcp://webhook@127.0.0.1:{port}", .. MailSettings(port),
            ],
            clock.AddTo);
        await node.StartAsync();
        Assert.Empty(await ClaimedSweepsAsync(node.Services, clock));
        await node.StopAsync();
    }

    private static string[] MailSettings(int port) =>
    [
        "--Webhook:Http:PublicUrl=https://webhooks.example.com", "--Webhook:Mail:From=webhooks@example.com",
        "--Webhook:Mail:Host=127.0.0.1", $"--Webhook:Mail:Port={port}",
    ];

    /// <summary>Runs all of the node's periodic jobs, now and after the retention period, and returns the sweeps that they claimed.</summary>
    private static async Task<List<Sweep>> ClaimedSweepsAsync(IServiceProvider node, LaterClock clock)
    {
        foreach (var later in new[] { TimeSpan.Zero, TimeSpan.FromDays(10) })
        {
            clock.Later = later;
            await Task.WhenAll(node.GetServices<IHostedService>().OfType<SweepService>().Select(service => service.RunOnceAsync(default)));
        }

        var claimed = new List<Sweep>();
        foreach (var sweep in Enum.GetValues<Sweep>())
        {
            if ((await node.GetRequiredService<SweepTable>().ReadAsync(sweep, default)).DueAt != DateTimeOffset.MinValue)
            {
                claimed.Add(sweep);
            }
        }

        return claimed;
    }
}
