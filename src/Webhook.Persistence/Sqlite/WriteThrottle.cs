using System.Diagnostics;

namespace Webhook.Persistence.Sqlite;

/// <summary>
/// Serializes SQLite writes other than the journal's, and pauses after each write for as long as it took. SQLite's write lock
/// is not fair, so back-to-back writes could starve the journal.
/// </summary>
internal sealed class WriteThrottle
{
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private Task _previous = Task.CompletedTask;

    public Task RunAsync(Func<Task> work)
    {
        lock (_gate)
        {
            var turn = RunAfterAsync(_previous, work);
            _previous = PauseAsync(turn);
            return turn;
        }
    }

    private static async Task<TimeSpan> RunAfterAsync(Task previous, Func<Task> work)
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        var start = Stopwatch.GetTimestamp();
        await work();
        return Stopwatch.GetElapsedTime(start);
    }

    private static async Task PauseAsync(Task<TimeSpan> turn)
    {
        // A failed write most likely timed out waiting for the lock, so no pause is needed.
        await ((Task)turn).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (turn.IsCompletedSuccessfully)
        {
            await Task.Delay(turn.Result < MaxPause ? turn.Result : MaxPause);
        }
    }
}
