using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Webhook.Bench.Processes;

/// <summary>.NET's timers fire milliseconds late, which would send events in bursts and add to their latency.</summary>
internal static partial class PreciseSleep
{
    /// <summary>Blocks until <paramref name="elapsed"/> has passed since the timestamp <paramref name="start"/>.</summary>
    public static void Until(long start, TimeSpan elapsed)
    {
        while ((elapsed - Stopwatch.GetElapsedTime(start)).TotalMicroseconds is > 0 and var remaining)
        {
            _ = Sleep((uint)Math.Ceiling(remaining));
        }
    }

    [LibraryImport("libc", EntryPoint = "usleep")]
    private static partial int Sleep(uint microseconds);
}
