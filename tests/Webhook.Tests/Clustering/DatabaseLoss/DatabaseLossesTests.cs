using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.Time.Testing;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Repair;
using Webhook.Cluster.Telemetry;

namespace Webhook.Tests.Clustering;

public sealed class DatabaseLossesTests
{
    [Fact]
    public void A_loss_is_an_error_with_its_time_and_the_gauge_shows_the_earliest_loss_for_a_day()
    {
        var (meters, clock, log) = (new Measured().Meters, new FakeTimeProvider(), new FakeLogger<DatabaseLosses>());
        var losses = new DatabaseLosses(new RepairRounds(), meters, clock, log);
        using var gauge = new MetricCollector<long>(meters, WebhookMeter.Name, "webhook.database.records_lost_since");
        var since = new DateTimeOffset(2026, 3, 1, 12, 0, 7, TimeSpan.Zero);
        gauge.RecordObservableInstruments();

        losses.Report(new DatabaseLoss(since, since.AddSeconds(2), IsExact: true));
        Assert.Equal((LogLevel.Error, "2026-03-01T12:00:07Z"), (log.LatestRecord.Level, log.LatestRecord.GetStructuredStateValue("Since")));
        losses.Report(new DatabaseLoss(since.AddHours(1), since.AddHours(2), IsExact: true));
        clock.Advance(TimeSpan.FromHours(23));
        gauge.RecordObservableInstruments();
        clock.Advance(TimeSpan.FromHours(1));
        gauge.RecordObservableInstruments();
        Assert.Equal([0, since.ToUnixTimeSeconds(), 0], gauge.GetMeasurementSnapshot().Select(m => m.Value));
    }

    [Fact]
    public void Each_loss_has_its_own_series_which_is_incomplete_until_it_is_assessed()
    {
        var noon = new DateTimeOffset(2026, 3, 1, 12, 0, 0, TimeSpan.Zero);
        var (meters, clock) = (new Measured().Meters, new FakeTimeProvider(noon));
        var losses = new DatabaseLosses(new RepairRounds(), meters, clock, new FakeLogger<DatabaseLosses>());
        using var gauge = new MetricCollector<int>(meters, WebhookMeter.Name, "webhook.database.loss");

        losses.Report(new DatabaseLoss(noon.AddMinutes(-1), noon, IsExact: true));
        losses.Update(losses.Results[0], losses.Results[0] with { Missing = Missing.Nothing, IsFinal = true });
        clock.Advance(TimeSpan.FromHours(1));
        losses.Report(new DatabaseLoss(noon.AddMinutes(30), noon.AddMinutes(59), IsExact: true));
        gauge.RecordObservableInstruments();

        Assert.Equal(
            ["2026-03-01T11:59:00Z 2026-03-01T12:00:00Z 0", "2026-03-01T12:30:00Z 2026-03-01T13:00:00Z 2"],
            gauge.GetMeasurementSnapshot().Select(m => $"{m.Tags["since"]} {m.Tags["until"]} {m.Value}"));
        clock.Advance(TimeSpan.FromHours(23));
        Assert.Single(losses.Results);
    }
}
