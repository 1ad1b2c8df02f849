namespace Webhook.Messages;

internal static class TaskTimeouts
{
    /// <summary>Waits for at most <paramref name="timeout"/>, and does not throw if the task fails.</summary>
    public static async Task<bool> EndsWithinAsync(this Task task, TimeSpan timeout)
    {
        await task.WaitAsync(timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return task.IsCompleted;
    }
}
