using System.Diagnostics.Metrics;

namespace Webhook.Cluster.Telemetry;

/// <summary>
/// This node's activity over the last hour, in fixed time slots. It listens to the node's own metrics, so the code that records
/// them does not have to count twice.
/// </summary>
public sealed class ActivityHistory : BackgroundService
{
    public const int SlotSeconds = 10;

    /// <summary>The number of slots that are kept.</summary>
    public const int Slots = 360;

    /// <summary>The delay above which an attempt counts as late. Matches the alert <c>WebhookAttemptsLate</c>.</summary>
    private const double LateSeconds = 10;

    private static readonly int Series = Enum.GetValues<NodeActivity>().Length;

    private readonly Lock _gate = new();
    private readonly TimeProvider _clock;
    private readonly MeterListener _listener;
    private readonly long[] _totals = new long[Series];
    private readonly List<long[]> _ends = [new long[Series]];

    public ActivityHistory(IMeterFactory meters, TimeProvider clock)
    {
        _clock = clock;
        _listener = new MeterListener
        {
            InstrumentPublished = (instrument, listener) =>
            {
                // Tests run several nodes in one process.
                if (instrument.Meter.Name == WebhookMeter.Name && ReferenceEquals(instrument.Meter.Scope, meters))
                {
                    Listen(instrument, listener);
                }
            },
        };
        _listener.SetMeasurementEventCallback<long>((_, count, tags, activity) => Add((NodeActivity)activity!, count, tags));
        _listener.SetMeasurementEventCallback<double>(
            (_, seconds, _, activity) => Interlocked.Add(ref _totals[(int)activity!], seconds > LateSeconds ? 1 : 0));
        _listener.Start();
    }

    /// <summary>
    /// Sums the last minute of <paramref name="slots"/>. Covers 60 to 70 seconds, because the latest slot is incomplete.
    /// </summary>
    public static long LastMinute(IReadOnlyList<long> slots) => slots.TakeLast((60 / SlotSeconds) + 1).Sum();

    /// <summary>Returns the current slot's number, and the counts per slot from the oldest to the current one.</summary>
    internal (long LastSlot, Func<NodeActivity, IReadOnlyList<long>> Counts) Read()
    {
        List<long[]> ends;
        lock (_gate)
        {
            ends = [.. _ends, [.. _totals.Select((_, i) => Volatile.Read(ref _totals[i]))]];
        }

        return (Slot(), activity => [.. ends.Skip(1).Zip(ends, (end, begin) => end[(int)activity] - begin[(int)activity])]);
    }

    /// <summary>Closes the current slot.</summary>
    internal void EndSlot()
    {
        lock (_gate)
        {
            _ends.Add([.. _totals]);
            if (_ends.Count > Slots)
            {
                _ends.RemoveAt(0);
            }
        }
    }

    public override void Dispose()
    {
        _listener.Dispose();
        base.Dispose();
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // The bounds apply after a clock jump.
        for (var slot = Slot(); ; slot = Math.Clamp(slot + 1, Slot() - Slots, Slot() + 1))
        {
            // Slots are aligned to the clock, so that the counts of all nodes can be added up.
            var end = DateTimeOffset.FromUnixTimeSeconds((slot + 1) * SlotSeconds);
            if (end - _clock.GetUtcNow() is { Ticks: > 0 } rest)
            {
                await Task.Delay(rest, _clock, stoppingToken);
            }

            EndSlot();
        }
    }

    private static void Listen(Instrument instrument, MeterListener listener)
    {
        NodeActivity? activity = instrument.Name switch
        {
            "webhook.events.accepted" => NodeActivity.Accepted,
            "webhook.events.rejected.final" => NodeActivity.Rejected,
            "webhook.attempts" => NodeActivity.Delivered,
            "webhook.attempt.lateness" => NodeActivity.Late,
            "webhook.journal.failures" => NodeActivity.JournalFailures,
            _ => null,
        };
        if (activity is { } known)
        {
            listener.EnableMeasurementEvents(instrument, known);
        }
    }

    private long Slot() => _clock.GetUtcNow().ToUnixTimeSeconds() / SlotSeconds;

    private void Add(NodeActivity activity, long count, ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        // Customers without a webhook cause these all day.
        if (activity == NodeActivity.Rejected && tags is [{ Value: "no_subscription" }, ..])
        {
            return;
        }

        if (activity == NodeActivity.Delivered && tags is not [{ Value: "delivered" }, ..])
        {
            activity = NodeActivity.Failed;
        }

        Interlocked.Add(ref _totals[(int)activity], count);
    }
}

/// <summary>The series that <see cref="ActivityHistory"/> records.</summary>
internal enum NodeActivity
{
    Accepted,
    Delivered,
    Failed,
    Late,
    JournalFailures,
    Rejected,
}
