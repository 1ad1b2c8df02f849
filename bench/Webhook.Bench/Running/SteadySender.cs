using System.Diagnostics;
using Microsoft.Extensions.Logging.Abstractions;
using Webhook.Messages;

namespace Webhook.Bench.Running;

/// <summary>A sender with default options that sends at a steady rate, and records each event's wait for its receipt.</summary>
internal sealed class SteadySender(LessonEventSenderOptions options) : IAsyncDisposable
{
    private readonly LessonEventSender _sender = LessonEventSender.Connect(options, NullLogger<LessonEventSender>.Instance);
    private readonly List<Task<(long From, long To)>> _waits = [];

    public bool UsesHttp => options.Url is not null;

    /// <summary>Whether any of the first <paramref name="count"/> events has no receipt yet.</summary>
    public bool IsWaiting(int count) => _waits.Take(count).Any(wait => !wait.IsCompleted);

    public void Send(LessonCompleted lesson) => _waits.Add(SendAsync(lesson));

    /// <summary>
    /// Waits for all receipts, and returns the longest wait since the previous call. Time before the timestamp
    /// <paramref name="from"/> does not count.
    /// </summary>
    /// <exception cref="InvalidOperationException">An event was rejected.</exception>
    public async Task<TimeSpan> DrainAsync(long from, TimeSpan timeout, CancellationToken cancellation)
    {
        var waits = await Task.WhenAll(_waits).WaitAsync(timeout, cancellation);
        _waits.Clear();
        return waits.Max(wait => Stopwatch.GetElapsedTime(Math.Max(from, wait.From), wait.To));
    }

    public ValueTask DisposeAsync() => _sender.DisposeAsync();

    private async Task<(long From, long To)> SendAsync(LessonCompleted lesson)
    {
        var sentAt = Stopwatch.GetTimestamp();
        return await _sender.SendAsync(lesson) is Rejected rejected
            ? throw new InvalidOperationException($"Event {rejected.EventId} was rejected as {rejected.Reason}.")
            : (sentAt, Stopwatch.GetTimestamp());
    }
}
