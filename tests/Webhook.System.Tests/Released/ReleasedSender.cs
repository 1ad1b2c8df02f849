using System.Collections.Concurrent;
using System.Diagnostics;

namespace Webhook.Tests.Released;

/// <summary>Runs tests/Webhook.ReleasedSender, a sender that is built against a released version's packages.</summary>
internal sealed class ReleasedSender : IAsyncDisposable
{
    private readonly ConcurrentDictionary<string, TaskCompletionSource<string>> _pendingReceipts = new();
    private readonly Lock _inputLock = new();
    private readonly Process _process;
    private readonly Task _reading;

    private ReleasedSender(Process process)
    {
        _process = process;
        _reading = ReadAsync();
    }

    public static async Task<ReleasedSender> StartAsync(string version, params IEnumerable<string> contactPoints)
    {
        var start = new ProcessStartInfo("dotnet", [await BuildAsync(version), .. contactPoints])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        return new ReleasedSender(Process.Start(start)!);
    }

    /// <summary>Starts the program with an outbox in an SQLite file. <see cref="SendAsync"/> then returns "Committed".</summary>
    public static Task<ReleasedSender> StartOutboxAsync(string version, string file, params IEnumerable<string> contactPoints) =>
        StartAsync(version, ["--outbox", file, .. contactPoints]);

    /// <summary>Sends <see cref="Lessons.Sample"/>. Returns the receipt's type, or the reason for a rejection.</summary>
    public async Task<string> SendAsync(string subscription, string eventId)
    {
        var receipt = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        Assert.True(_pendingReceipts.TryAdd($"{subscription} {eventId}", receipt), $"{eventId} is already in flight");
        lock (_inputLock)
        {
            _process.StandardInput.WriteLine($"{subscription} {eventId}");
            _process.StandardInput.Flush();
        }

        return await receipt.Task.WaitAsync(TimeSpan.FromMinutes(3));
    }

    /// <summary>Closes the sender's input, after which it waits for its outstanding receipts and exits.</summary>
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

    private static async Task<string> BuildAsync(string version)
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
            if (end > 0 && _pendingReceipts.TryRemove(line[..end], out var receipt))
            {
                receipt.SetResult(line[(end + 1)..]);
            }
        }
    }
}
