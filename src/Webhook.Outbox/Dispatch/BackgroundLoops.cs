namespace Webhook.Outbox;

/// <summary>Joins the concurrent loops of a background service.</summary>
internal static class BackgroundLoops
{
    /// <summary>
    /// Throws as soon as a loop crashes, whereas <see cref="Task.WhenAll(Task[])"/> would wait for the others forever. During a
    /// shutdown, waits for all loops and ignores their errors, because the host would rethrow those and fail the process.
    /// </summary>
    public static async Task WaitAsync(IEnumerable<Task> loops, CancellationToken stopping)
    {
        await foreach (var loop in Task.WhenEach(loops).ConfigureAwait(false))
        {
            await loop.ConfigureAwait(stopping.IsCancellationRequested ? ConfigureAwaitOptions.SuppressThrowing : default);
        }
    }
}
