using Microsoft.Data.Sqlite;
using Webhook.Messages;

namespace Webhook.Cli.Sample;

/// <summary>A sample event sender that uses only the public packages, and prints each receipt.</summary>
internal sealed class SampleSender(LessonEventSender sender) : ILessonEventSender, IAsyncDisposable
{
    private bool _hasRejection;

    /// <summary>
    /// Sends <paramref name="count"/> events, or runs until stopped if it is 0. Returns 1 if any event was rejected.
    /// </summary>
    public static async Task<int> RunAsync(
        LessonEventSenderOptions options, string? outboxFile, string subscription, TimeSpan every, int count,
        CancellationToken cancellation)
    {
        if (Connect(options) is not { } connected)
        {
            return 1;
        }

        await using var sender = new SampleSender(connected);
        using var timer = new PeriodicTimer(every);
        try
        {
            await using var outbox = outboxFile is null ? null : await SampleOutbox.StartAsync(outboxFile, sender, cancellation);
            for (var sent = 1; ; sent++)
            {
                // Ids must be unique across restarts, or the cluster would treat the events as duplicates.
                var lesson = CreateEvent(subscription, $"sample-{Guid.NewGuid():N}");
                await (outbox?.AddAsync(lesson, cancellation) ?? sender.SendAsync(lesson, cancellation));
                if (sent == count)
                {
                    break;
                }

                await timer.WaitForNextTickAsync(cancellation);
            }

            await (outbox?.WaitUntilEmptyAsync(cancellation) ?? Task.CompletedTask);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // Being stopped by the user is not an error.
        }
        catch (SqliteException e)
        {
            Console.Error.WriteLine($"--outbox: {e.Message}");
            return 1;
        }

        return sender._hasRejection ? 1 : 0;
    }

    public async Task<Receipt> SendAsync(LessonCompleted lesson, CancellationToken cancellation = default) =>
        Print(await sender.SendAsync(lesson, cancellation));

    public async Task<Receipt> SendAsync(RenderedEvent rendered, CancellationToken cancellation = default) =>
        Print(await sender.SendAsync(rendered, cancellation));

    public ValueTask DisposeAsync() => sender.DisposeAsync();

    /// <summary>The receipt's type, or the reason if the event was rejected.</summary>
    public static string Summarize(Receipt receipt) =>
        receipt is Rejected rejected ? rejected.Reason.ToString() : receipt.GetType().Name;

    /// <summary>Creates an event for an obviously fictitious learner.</summary>
    private static LessonCompleted CreateEvent(string subscription, string eventId) =>
        new(
            subscription, eventId, new User("1", "Sample Sampleson", "sample@example.com"), new Lesson("1000", "A Sample Lesson"),
            DateTimeOffset.UtcNow)
        {
            ScorePercent = 87.5m,
        };

    /// <summary>Prints a timestamped status line for an event.</summary>
    public static void Print(string subscription, string eventId, string status) =>
        Console.WriteLine($"{DateTimeOffset.UtcNow:O} {subscription} {eventId} {status}");

    private Receipt Print(Receipt receipt)
    {
        _hasRejection |= receipt is Rejected;
        Print(receipt.SubscriptionId, receipt.EventId, Summarize(receipt));
        return receipt;
    }

    private static LessonEventSender? Connect(LessonEventSenderOptions options)
    {
        try
        {
            return LessonEventSender.Connect(options);
        }
        catch (ArgumentException e)
        {
            var option = e.Message.StartsWith(nameof(options.HostName), StringComparison.Ordinal) ? "--host-name"
                : e.Message.StartsWith(nameof(options.PublicHostName), StringComparison.Ordinal) ? "--public-host-name"
                : "--contact-point";
            Console.Error.WriteLine($"{option}: {e.Message}");
            return null;
        }
    }
}
