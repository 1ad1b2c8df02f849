using System.Collections.Concurrent;
using System.Diagnostics;

namespace Webhook.Tests.Released;

/// <summary>tests/Webhook.ReleasedSender as a process: a program that was built with a released package.</summary>
internal sealed class ReleasedSender : IAsyncDisposable
{
    private readonly ConcurrentDictionary<string, TaskCompletionSource<string>> _waiting = new();
    private readonly Lock _writing = new();
    private readonly Process _process;
    private readonly Task _reading;

    private ReleasedSender(Process process)
    {
        _process = process;
        _reading = ReadAsync();
    }

    /// <summary>Starts the program, which is built with the tests.</summary>
    public static ReleasedSender Start(string version, params IEnumerable<string> contactPoints) => new(Process.Start(new ProcessStartInfo(
        "dotnet", [ProgramOf(version), .. contactPoints])
    {
        RedirectStandardInput = true,
        RedirectStandardOutput = true,
    })!);

    /// <summary>Starts the program with an outbox in an SQLite file. <see cref="SendAsync"/> then returns "Committed".</summary>
    public static ReleasedSender StartOutbox(string version, string file, params IEnumerable<string> contactPoints) =>
        Start(version, ["--outbox", file, .. contactPoints]);

    /// <summary>Hands over <see cref="Lessons.Sample"/>; gives the receipt's type, or the reason of a rejection.</summary>
    public async Task<string> SendAsync(string subscription, string eventId)
    {
        var receipt = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        Assert.True(_waiting.TryAdd($"{subscription} {eventId}", receipt), $"{eventId} is under way already");
        lock (_writing)
        {
            _process.StandardInput.WriteLine($"{subscription} {eventId}");
            _process.StandardInput.Flush();
        }

        return await receipt.Task.WaitAsync(TimeSpan.FromMinutes(3));
    }

    /// <summary>The program ends when it has all its receipts.</summary>
    public async ValueTask DisposeAsync()
    {
        _process.StandardInput.Close();
        try
        {
            await _process.WaitForExitAsync().WaitAsync(TimeSpan.FromSeconds(30));
        }
        catch (TimeoutException)
        {
            _process.Kill(entireProcessTree: true);
        }

        await _reading;
        _process.Dispose();
    }

    private static string ProgramOf(string version) => Repository.PathOf(
        "tests", "Webhook.ReleasedSender", version, "bin", Repository.Configuration, "net10.0", $"Webhook.ReleasedSender.{version}.dll");

    private async Task ReadAsync()
    {
        while (await _process.StandardOutput.ReadLineAsync() is { } line)
        {
            var end = line.LastIndexOf(' ');
            if (end > 0 && _waiting.TryRemove(line[..end], out var receipt))
            {
                receipt.SetResult(line[(end + 1)..]);
            }
        }
    }
}
