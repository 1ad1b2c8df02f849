using System.Diagnostics;

namespace Webhook.Harness.Databases;

/// <summary>Runs a command line tool, and waits for it to exit.</summary>
public static class ToolRun
{
    /// <summary>Runs <paramref name="words"/> and returns its standard output.</summary>
    /// <exception cref="InvalidOperationException">The exit code is not 0. The message has the output.</exception>
    public static async Task<string> OfAsync(params string[] words)
    {
        var run = await Process.RunAndCaptureTextAsync(words[0], words[1..]);
        return run.ExitStatus.ExitCode == 0
            ? run.StandardOutput
            : throw new InvalidOperationException(
                $"{words[0]} exited with code {run.ExitStatus.ExitCode}: {run.StandardOutput}{run.StandardError}");
    }
}
