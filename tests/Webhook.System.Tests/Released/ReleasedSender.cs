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

    public static async Task<ReleasedSender> StartAsync(string version, params IEnumerable<string> contactPoints)
    {
        var start = new ProcessStartInfo("dotnet", [await ProgramOfAsync(version), .. contactPoints])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        return new ReleasedSender(Process.Start(start)!);
    }

    /// <summary>Starts the program with an outbox in an SQLite file. <see cref="SendAsync"/> then returns "Committed".</summary>
    public static Task<ReleasedSender> StartOutboxAsync(string version, string file, params IEnumerable<string> contactPoints) =>
        StartAsync(version, ["--outbox", file, .. contactPoints]);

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

    private static async Task<string> ProgramOfAsync(string version)
    {
        var project = Repository.PathOf("tests", "Webhook.ReleasedSender");
        var sources = string.Concat(Directory.GetFiles(project).Order(StringComparer.Ordinal).Select(File.ReadAllText))
            + Repository.Read("tests", "Webhook.Rules.Tests", "Lessons.cs");
        var folder = await BuildCache.GetAsync($"sender-{version}", sources, work =>
            Task.FromResult<string[]>([project, $"-p:ReleasedVersion={version}", "--artifacts-path", work]));
        return Path.Combine(folder, "Webhook.ReleasedSender.dll");
    }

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
