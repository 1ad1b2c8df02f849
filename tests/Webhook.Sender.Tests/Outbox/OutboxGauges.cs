using System.Diagnostics.Metrics;
using Webhook.Messages;

namespace Webhook.Tests.Outbox;

internal static class OutboxGauges
{
    /// <summary>Returns one database's gauges, by name and unit.</summary>
    public static Dictionary<string, double> Read(string? database)
    {
        var values = new Dictionary<string, double>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, self) =>
        {
            if (instrument is { IsObservable: true, Meter.Name: Tracing.SourceName }
                && instrument.Name.StartsWith("webhook.outbox.", StringComparison.Ordinal))
            {
                self.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => Record(instrument, value, tags[0]));
        listener.SetMeasurementEventCallback<double>((instrument, value, tags, _) => Record(instrument, value, tags[0]));
        listener.Start();
        listener.RecordObservableInstruments();
        return values;

        void Record(Instrument instrument, double value, KeyValuePair<string, object?> tag)
        {
            if (tag.Key == "database" && Equals(tag.Value, database))
            {
                values[$"{instrument.Name} {instrument.Unit}"] = value;
            }
        }
    }
}
