using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using Webhook.Harness.Nodes;
using Webhook.Messages;

namespace Webhook.Tests.Clustering;

/// <summary>A service in its own process, which keeps sending events to ten subscriptions with this build's sender.</summary>
internal sealed class RemoteSender : IDisposable
{
    private const string Source = """
        using System;
        using System.Text.Json;
        using System.Threading.Tasks;
        using Webhook.Messages;

        await using var sender = LessonEventSender.Connect(JsonSerializer.Deserialize<LessonEventSenderOptions>(args[0]));
        var (user, lesson) = (new User("1", "Sample Sampleson", ""), new Lesson("1", "A Sample Lesson"));
        for (var i = 0; i < 10_000; i++)
        {
            var completed = new LessonCompleted($"customer-{i % 10}", $"event-{i}", user, lesson, DateTimeOffset.UtcNow);
            Console.WriteLine($"{completed.SubscriptionId} {completed.EventId} {await sender.SendAsync(completed) is Rejected}");
            await Task.Delay(50);
        }
        """;

    private static readonly Lazy<byte[]> Program = new(() => Compiler.Emit(Source));

    private readonly TempFolder _folder = new();
    private readonly LastLines _errors = new();
    private readonly ConcurrentQueue<string[]> _receipts = new();
    private readonly Process _process;

    public RemoteSender(string[] launcher, LessonEventSenderOptions options)
    {
        var program = Path.Combine(_folder.Path, "Compiled.dll");
        File.WriteAllBytes(program, Program.Value);
        foreach (var library in Directory.GetFiles(AppContext.BaseDirectory, "*.dll"))
        {
            File.CreateSymbolicLink(Path.Combine(_folder.Path, Path.GetFileName(library)), library);
        }

        var runtime = Path.Combine(AppContext.BaseDirectory, "Webhook.Cluster.runtimeconfig.json");
        string[] words = [.. launcher, "dotnet", "exec", "--runtimeconfig", runtime, program, JsonSerializer.Serialize(options)];
        var start = new ProcessStartInfo(words[0], words[1..]) { RedirectStandardOutput = true, RedirectStandardError = true };
        _process = Process.Start(start)!;
        _process.ErrorDataReceived += (_, line) => _errors.Add(line.Data);
        _process.OutputDataReceived += (_, line) => KeepReceipt(line.Data);
        _process.BeginErrorReadLine();
        _process.BeginOutputReadLine();
    }

    /// <summary>The sender's warnings and exceptions.</summary>
    public string Errors => _errors.ToString();

    public IReadOnlyList<(string Subscription, string EventId, bool IsRejected)> Receipts =>
        [.. _receipts.Select(words => (words[0], words[1], bool.Parse(words[2])))];

    /// <summary>Waits until every subscription has had another receipt.</summary>
    public Task AwaitReceiptsAsync()
    {
        var count = _receipts.Count + 11;
        return Eventually.TrueAsync(() => _receipts.Count >= count, () => $"receipts arrive:\n{Errors}", seconds: 120);
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
        _folder.Dispose();
    }

    private void KeepReceipt(string? line)
    {
        if (line is not null)
        {
            _receipts.Enqueue(line.Split(' '));
        }
    }
}
