namespace Webhook.Tests;

/// <summary>Moves a process's wall clock with libfaketime. Unlike <see cref="LaterClock"/>, it also reaches libraries.</summary>
internal static class FakeTime
{
    /// <summary>The environment of a process whose date is <paramref name="days"/> ahead. Its timers run as usual.</summary>
    public static async Task<Dictionary<string, string>> EnvironmentAsync(int days)
    {
        // The program itself would start a child process, which a test could not signal.
        var (code, library, error) = await CommandRunner.RunProgramAsync(
            "faketime", Environment.CurrentDirectory, "-m", "-f", "+0", "printenv", "LD_PRELOAD");
        Assert.True(code == 0, error);
        return new()
        {
            ["LD_PRELOAD"] = library.Trim(),
            ["FAKETIME"] = $"{days:+0;-0}d",
            ["FAKETIME_DONT_FAKE_MONOTONIC"] = "1",
            // Leaves timed waits on the monotonic clock alone too.
            ["FAKETIME_FORCE_MONOTONIC_FIX"] = "0",
        };
    }
}
