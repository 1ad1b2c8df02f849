using System.Diagnostics.Metrics;
using LinqToDB.Data;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using Microsoft.Extensions.Hosting;
using Webhook.Cluster.Subscriptions;
using Webhook.Cluster.Telemetry;

namespace Webhook.Tests.Subscriptions;

[Trait("Category", "Gate")]
public sealed class WakeSweepTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Forgotten_subscriptions_with_overdue_work_are_woken_once_and_paused_ones_stay_passivated()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 500);
        await using (var node = await ApiNode.StartAsync(_folder))
        {
            foreach (var id in new[] { "waiting", "queued", "unlisted", "paused" })
            {
                await node.CreateAsync(id, endpoint.UrlOf(id));
                if (id != "waiting")
                {
                    await node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/pause");
                }

                await node.SendAsync(id, "event-1");
            }

            await node.AwaitAsync("waiting", view => view.GetProperty("phase").GetString() == "Waiting", "the first attempt fails");
            await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/queued/resume");
            await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/unlisted/resume");
            await endpoint.CountAsync(3);
        }

        // A failover lost sharding's records, and a crash left two rows as they were during the first attempt.
        await using (var connection = _folder.OpenDatabase().Connect())
        {
            await connection.ExecuteAsync("""
                DELETE FROM journal WHERE persistence_id NOT LIKE 'subscription-%';
                DELETE FROM snapshot WHERE persistence_id NOT LIKE 'subscription-%';
                UPDATE webhook_subscriptions SET phase = 'Idle', due_at = NULL, undelivered = 1 WHERE id = 'queued';
                UPDATE webhook_subscriptions SET phase = 'Idle', due_at = NULL, undelivered = 0, sequence_number = 1 WHERE id = 'unlisted';
                UPDATE webhook_subscriptions SET sequence_number = (SELECT MAX(sequence_number) FROM journal WHERE persistence_id = 'subscription-paused') WHERE id = 'paused'
                """);
        }

        endpoint.Answer = _ => 200;
        var clock = new LaterClock(TimeSpan.FromMinutes(10));
        await using var restarted = await ApiNode.StartAsync(_folder, clock.AddTo);
        using var woken = new MetricCollector<long>(
            restarted.Services.GetRequiredService<IMeterFactory>(), WebhookMeter.Name, "webhook.subscriptions.woken");
        var sweep = restarted.Services.GetServices<IHostedService>().OfType<WakeSweep>().Single();
        await sweep.StopAsync(CancellationToken.None);
        await Eventually.TrueAsync(
            async () =>
            {
                await TakeTurnAsync();
                return endpoint.Distinct == 3;
            },
            "the three overdue events are delivered");

        // Still overdue according to the list, but running.
        await using (var connection = _folder.OpenDatabase().Connect())
        {
            await connection.ExecuteAsync("UPDATE webhook_subscriptions SET undelivered = 1");
        }

        await TakeTurnAsync();
        Assert.Equal(3, woken.GetMeasurementSnapshot().Sum(m => m.Value));

        Task TakeTurnAsync()
        {
            clock.Later += WakeSweep.Interval;
            return sweep.RunOnceAsync(CancellationToken.None);
        }
    }
}
