using System.Diagnostics;
using System.Runtime.CompilerServices;
using Webhook.Domain;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>Scans a subscription's journal window by window, within one time limit for all scans of a request.</summary>
internal sealed class JournalScan(JournalReader journal, string subscriptionId, TimeSpan timeLimit)
{
    /// <summary>Most scans end within a few records, so the first window is small.</summary>
    private const int FirstWindow = 128;

    private const int WindowGrowth = 8;

    /// <summary>A request may always scan this many windows, so that a busy node still finds recent events.</summary>
    private const int MinFullWindows = 3;

    /// <summary>Set by the first scan, so that waiting for the subscription's turn uses up no time.</summary>
    private long? _startedAt;
    private int _fullWindows;

    /// <summary>Whether a scan stopped at the time limit, leaving records unread.</summary>
    public bool StoppedEarly { get; set; }

    /// <summary>Splits a range into windows of growing size, each small enough for one statement.</summary>
    public async IAsyncEnumerable<RecordRange> WindowsAsync(
        RecordRange range, bool descending, [EnumeratorCancellation] CancellationToken cancellation)
    {
        _startedAt ??= Stopwatch.GetTimestamp();
        var size = FirstWindow;
        while (range.First <= range.Last)
        {
            if (size == JournalReader.Window
                && range.Last - range.First >= size
                && ++_fullWindows > MinFullWindows
                && Stopwatch.GetElapsedTime(_startedAt.Value) > timeLimit)
            {
                StoppedEarly = true;
                yield break;
            }

            var window = await journal.GetWindowAsync(subscriptionId, range, size, descending, cancellation);
            yield return window;
            range = range.After(descending ? window.First : window.Last, descending);
            size = Math.Min(size * WindowGrowth, JournalReader.Window);
        }
    }

    /// <summary>Streams the records in <paramref name="ranges"/> that contain <paramref name="bytes"/>, newest first.</summary>
    public IAsyncEnumerable<JournalRow> ReadBackwardsAsync(
        IEnumerable<RecordRange> ranges, IReadOnlyCollection<string> manifests, byte[]? bytes, CancellationToken cancellation) =>
        ranges.Reverse().ToAsyncEnumerable()
            .SelectMany(range => WindowsAsync(range, descending: true, cancellation))
            .SelectMany(window => journal.ReadAsync(
                new(subscriptionId, window.First, window.Last, manifests) { Descending = true, Containing = bytes },
                cancellation));
}
