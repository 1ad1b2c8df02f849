using System.Diagnostics;

namespace Webhook.Harness.Waiting;

/// <summary>Waits until a condition holds, and says what did not happen when that takes too long.</summary>
public static class Eventually
{
    /// <summary>Waits for <paramref name="condition"/>.</summary>
    public static Task TrueAsync(Func<bool> condition, string what, int seconds = 30) => TrueAsync(condition, () => what, seconds);

    /// <summary>Waits for <paramref name="condition"/>.</summary>
    public static Task TrueAsync(Func<bool> condition, Func<string> what, int seconds = 30) => TrueAsync(() => Task.FromResult(condition()), what, seconds);

    /// <summary>Waits for <paramref name="condition"/>.</summary>
    public static Task TrueAsync(Func<Task<bool>> condition, string what, int seconds = 30) => TrueAsync(condition, () => what, seconds);

    /// <summary>Waits up to three times <paramref name="seconds"/>, which is the limit for an idle machine.</summary>
    public static Task TrueAsync(Func<Task<bool>> condition, Func<string> what, int seconds = 30) =>
        TrueAsync(condition, what, TimeSpan.FromSeconds(3 * seconds));

    /// <summary>Waits for <paramref name="condition"/>, at most <paramref name="timeout"/>.</summary>
    public static Task TrueAsync(Func<bool> condition, Func<string> what, TimeSpan timeout, CancellationToken cancellation = default) =>
        TrueAsync(() => Task.FromResult(condition()), what, timeout, cancellation);

    /// <summary>Polls <paramref name="condition"/> until it holds.</summary>
    /// <param name="condition">What is waited for.</param>
    /// <param name="what">Describes the condition and the last observed state, for the timeout's message.</param>
    /// <param name="timeout">How long to wait.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <exception cref="TimeoutException">The condition did not hold in time.</exception>
    public static async Task TrueAsync(Func<Task<bool>> condition, Func<string> what, TimeSpan timeout, CancellationToken cancellation = default)
    {
        var watch = Stopwatch.StartNew();
        while (!await condition())
        {
            if (watch.Elapsed > timeout)
            {
                throw new TimeoutException($"Not within {timeout.TotalSeconds:0} s: {what()}");
            }

            // Polling costs CPU time, so long waits poll less often.
            await Task.Delay(TimeSpan.FromMilliseconds(Math.Clamp(watch.ElapsedMilliseconds / 20, 25, 200)), cancellation);
        }
    }
}
