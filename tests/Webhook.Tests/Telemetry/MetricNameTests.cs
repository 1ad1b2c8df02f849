using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Text.RegularExpressions;
using Webhook.Outbox;

namespace Webhook.Tests.Telemetry;

/// <summary>Prometheus accepts a misspelt metric. The alert then never fires, and the panel stays empty.</summary>
public sealed class MetricNameTests : IClassFixture<SharedNode>
{
    [Theory]
    [InlineData("prometheus", "alerts.yaml")]
    [InlineData("prometheus", "alerts.test.yaml")]
    [InlineData("grafana", "webhook.json")]
    public void Alerts_and_panels_use_only_metrics_that_exist(string folder, string file)
    {
        var used = Regex.Matches(Repository.Read("monitoring", folder, file), @"\bwebhook_\w+").Select(m => m.Value).ToList();

        Assert.Contains("webhook_undelivered", used);
        Assert.Empty(used.Except(ListInstruments().SelectMany(ToPrometheusNames)));
    }

    /// <summary>The instruments of the shared node and of the outbox.</summary>
    private static List<Instrument> ListInstruments()
    {
        OutboxMetrics.StartCounters();
        var instruments = new ConcurrentQueue<Instrument>();
        using var listener = new MeterListener { InstrumentPublished = (instrument, _) => instruments.Enqueue(instrument) };
        listener.Start();
        return [.. instruments];
    }

    /// <summary>The exporter's naming rules. <c>PrometheusAlertTests</c> checks the same names against a real scrape.</summary>
    private static string[] ToPrometheusNames(Instrument instrument)
    {
        var name = instrument.Name.Replace('.', '_') + (instrument.Unit == "s" ? "_seconds" : "");
        var kind = instrument.GetType().GetGenericTypeDefinition();
        if (kind == typeof(Histogram<>))
        {
            return [$"{name}_bucket", $"{name}_count", $"{name}_sum"];
        }

        return kind == typeof(Counter<>) || kind == typeof(ObservableCounter<>) ? [$"{name}_total"] : [name];
    }
}
