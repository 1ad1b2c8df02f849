using System.Data.Common;
using System.Diagnostics.Metrics;
using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Subscriptions.Retention;
using Webhook.Cluster.Telemetry;
using Webhook.Persistence;

namespace Webhook.Tests.Subscriptions.Retention;

[Trait("Category", "Gate")]
public sealed class RetentionGaugeTests : IAsyncLifetime, IDisposable
{
    private readonly LaterClock _clock = new();
    private ApiNode _node = null!;
    private RetentionGauge _gauge = null!;
    private MetricCollector<double> _values = null!;

    private Database Database => _node.Services.GetRequiredService<Database>();

    public async Task InitializeAsync()
    {
        _node = await ApiNode.StartAsync(folder: null, services => services.AddSingleton<TimeProvider>(_clock));
        await _node.CreateAsync("a", "http://127.0.0.1:1/hook");
        _gauge = _node.Services.GetServices<IHostedService>().OfType<RetentionGauge>().Single();
        _values = new(_node.Services.GetRequiredService<IMeterFactory>(), WebhookMeter.Name, "webhook.retention.sweep.age");
    }

    public async Task DisposeAsync() => await _node.DisposeAsync();

    public void Dispose() => _values.Dispose();

    [Fact]
    public async Task Age_is_absent_until_a_sweep_is_due_and_then_grows_until_one_succeeds_even_without_a_database()
    {
        _clock.Later = TimeSpan.FromHours(77);
        Assert.Null(await ReadHoursAsync());
        _clock.Later = TimeSpan.FromHours(80);
        Assert.Equal(2, await ReadHoursAsync());

        await LaterSweep.RunAsync(_node, _clock.Later);
        Assert.Equal(0, await ReadHoursAsync());

        await Database.ExecuteAsync("ALTER TABLE webhook_sweeps RENAME TO unreadable", []);
        _clock.Later = TimeSpan.FromHours(95);
        await Assert.ThrowsAnyAsync<DbException>(ReadHoursAsync);
        Assert.Equal(15, ObserveHours());
    }

    [Fact]
    public async Task A_sweep_in_which_a_deletion_fails_does_not_count_and_the_runbook_starts_the_next()
    {
        await Database.ExecuteAsync(
            "CREATE TRIGGER broken BEFORE UPDATE ON journal BEGIN SELECT RAISE(ABORT, 'broken'); END", []);
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow.AddHours(100));
        using var sweep = ActivatorUtilities.CreateInstance<RetentionSweep>(_node.Services, time);
        await RunPastTimeoutAsync(sweep, time);
        _clock.Later = TimeSpan.FromHours(100);
        Assert.Equal(22, await ReadHoursAsync());

        await Database.ExecuteAsync("DROP TRIGGER broken", []);
        await Database.ExecuteAsync("UPDATE webhook_sweeps SET due_at = 0 WHERE id = 1", []);
        await sweep.RunOnceAsync(default);
        Assert.Equal(0, await ReadHoursAsync());
    }

    [Fact]
    public async Task A_subscription_that_outlasts_the_timeout_counts_once_it_has_finished()
    {
        var finish = new TaskCompletionSource();
        var region = _node.Services.GetRequiredService<IRequiredActor<SubscriptionActor>>().ActorRef;
        var registry = new ActorRegistry();
        registry.Register<SubscriptionActor>(_node.System.ActorOf(Props.Create(() => new SlowRegion(region, finish.Task))));
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow.AddHours(100));
        using var sweep = ActivatorUtilities.CreateInstance<RetentionSweep>(
            _node.Services, time, new RequiredActor<SubscriptionActor>(registry));
        await RunPastTimeoutAsync(sweep, time);
        _clock.Later = TimeSpan.FromHours(101);
        Assert.Equal(23, await ReadHoursAsync());

        finish.SetResult();
        await Eventually.TrueAsync(
            async () =>
            {
                await sweep.RunOnceAsync(default);
                return await ReadHoursAsync() == 1;
            },
            "the age counts from the sweep's start");
    }

    private static async Task RunPastTimeoutAsync(RetentionSweep sweep, FakeTimeProvider time)
    {
        var run = sweep.RunOnceAsync(default);
        await Eventually.TrueAsync(
            () =>
            {
                time.Advance(TimeSpan.FromSeconds(10));
                return run.IsCompleted;
            },
            "the sweep stops waiting");
        await run;
    }

    private async Task<double?> ReadHoursAsync()
    {
        await _gauge.RunOnceAsync(default);
        return ObserveHours();
    }

    private double? ObserveHours()
    {
        _values.Clear();
        _values.RecordObservableInstruments();
        return _values.LastMeasurement is { } age ? Math.Round(age.Value / 3600) : null;
    }

    private sealed class SlowRegion : ReceiveActor
    {
        public SlowRegion(IActorRef region, Task finish) => ReceiveAnyAsync(async message =>
        {
            await finish;
            region.Forward(message);
        });
    }
}
