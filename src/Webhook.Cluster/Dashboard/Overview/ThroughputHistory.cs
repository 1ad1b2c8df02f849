using Webhook.Cluster.Clustering;
using Webhook.Cluster.Telemetry;

namespace Webhook.Cluster.Dashboard.Overview;

/// <summary>The last hour's activity counters, summed across nodes.</summary>
public sealed class ThroughputHistory
{
    private const int MinuteSlots = 60 / ActivityHistory.SlotSeconds;

    private static readonly int[] AxisSteps = [1, 2, 4, 6, 8, 10];

    private readonly IReadOnlyList<NodeReport> _reports;
    private readonly DateTimeOffset _now;

    /// <param name="reports">One report for each member; null for a member that did not reply.</param>
    /// <param name="completeSince">See <see cref="ReportCoverage"/>.</param>
    /// <param name="now">The end of the hour.</param>
    public ThroughputHistory(IReadOnlyList<NodeReport?> reports, DateTimeOffset completeSince, DateTimeOffset now)
    {
        _reports = [.. reports.OfType<NodeReport>()];
        _now = now;
        MissingNodes = reports.Count - _reports.Count;
        CompleteOnlySince = completeSince > now.AddHours(-1) ? completeSince : null;
    }

    /// <summary>The number of members whose counts are missing, because they did not reply.</summary>
    public int MissingNodes { get; }

    /// <summary>The time before which counts may have been lost; null if that is over an hour ago.</summary>
    public DateTimeOffset? CompleteOnlySince { get; }

    /// <summary>The lowest round number for the top of a chart's axis whose half is a whole number too.</summary>
    public static long AxisTop(long peak)
    {
        var unit = (long)Math.Pow(10, Math.Floor(Math.Log10(Math.Max(1, peak))));
        return AxisSteps.Select(step => step * unit).First(top => top >= peak && top % 2 == 0);
    }

    /// <summary>
    /// Counts for each of the last 60 minutes, oldest first. Buckets end at the current time, because a partial calendar minute
    /// would look like a drop.
    /// </summary>
    /// <param name="counts">Selects the counter from a report.</param>
    public double[] ByMinute(Func<NodeReport, IReadOnlyList<long>> counts)
    {
        var minutes = new double[60];
        var last = Slot(_now);
        foreach (var report in _reports)
        {
            var slots = counts(report);
            for (var i = 0; i < slots.Count; i++)
            {
                var age = (last - (report.LastSlot - (slots.Count - 1 - i))) / MinuteSlots;
                if (age is >= 0 and < 60)
                {
                    minutes[59 - age] += slots[i];
                }
            }
        }

        return minutes;
    }

    /// <summary>The selected counter's total for the last minute.</summary>
    public long LastMinute(Func<NodeReport, IReadOnlyList<long>> counts) =>
        _reports.Sum(r => ActivityHistory.LastMinute(counts(r)));

    /// <summary>The selected counter's total for the last hour.</summary>
    public long LastHour(Func<NodeReport, IReadOnlyList<long>> counts) => _reports.Sum(r => counts(r).Sum());

    private static long Slot(DateTimeOffset time) => time.ToUnixTimeSeconds() / ActivityHistory.SlotSeconds;
}
