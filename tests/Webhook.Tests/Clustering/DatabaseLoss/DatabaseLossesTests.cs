using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.Time.Testing;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Telemetry;

namespace Webhook.Tests.Clustering;

public sealed class DatabaseLossesTests
{
    [Fact]
    public void A_loss_is_an_error_with_its_time_and_the_gauge_shows_the_earliest_loss_for_a_day()
    {
        var (meters, clock, log) = (new Measured().Meters, new FakeTimeProvider(), new FakeLogger<DatabaseLosses>());
        var losses = new DatabaseLosses(meters, clock, log);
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
    public void The_error_says_to_repeat_erasures_and_revocations_before_a_resend()
    {
        var log = new FakeLogger<DatabaseLosses>();
        var losses = new DatabaseLosses(new Measured().Meters, new FakeTimeProvider(), log);

        losses.Report(new DatabaseLoss(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch, IsExact: true));

        Assert.Matches(@"erasures.*revocations.*\bresend\b.*WebhookDatabaseLostRecords", log.LatestRecord.Message);
    }
}
