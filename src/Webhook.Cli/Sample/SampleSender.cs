using Microsoft.Data.Sqlite;
using Webhook.Messages;

namespace Webhook.Cli.Sample;

/// <summary>An event sender that uses nothing but the sender's libraries, and prints each receipt.</summary>
internal sealed class SampleSender(LessonEventSender sender) : ILessonEventSender, IAsyncDisposable
{
    private bool _hasRejection;

    /// <summary>Sends <paramref name="count"/> events, or without end when it is 0; 1 when one of them was rejected.</summary>
    public static async Task<int> RunAsync(
        LessonEventSenderOptions options, string? outboxFile, string subscription, TimeSpan every, int count,
        CancellationToken cancellation)
    {
        if (Connect(options) is not { } connected)
        {
            return 1;
        }

        await using var sender = new SampleSender(connected);
        using var pace = new PeriodicTimer(every);
        try
        {
            await using var outbox = outboxFile is null ? null : await SampleOutbox.StartAsync(outboxFile, sender, cancellation);
            for (var sent = 1; ; sent++)
            {
                // Unique over restarts: an id that was used before would be a duplicate.
                var lesson = LessonOf(subscription, $"sample-{Guid.NewGuid():N}");
                await (outbox?.AddAsync(lesson, cancellation) ?? sender.SendAsync(lesson, cancellation));
                if (sent == count)
                {
                    break;
                }

                await pace.WaitForNextTickAsync(cancellation);
            }

            await (outbox?.UntilEmptyAsync(cancellation) ?? Task.CompletedTask);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // Stopped by its owner, who wants no error for that.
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

    /// <summary>A receipt in one word.</summary>
    public static string WordOf(Receipt receipt) =>
        receipt is Rejected rejected ? rejected.Reason.ToString() : receipt.GetType().Name;

    /// <summary>An event with a payload that is plainly not a real learner's.</summary>
    public static LessonCompleted LessonOf(string subscription, string eventId) =>
        new(
            subscription, eventId, new User("1", "Sample Sampleson", "sample@example.com"), new Lesson("1000", "A Sample Lesson"),
            DateTimeOffset.UtcNow)
        {
            ScorePercent = 100.0m,
        };

    /// <summary>What became of an event, and when.</summary>
    public static void Print(string subscription, string eventId, string what) =>
        Console.WriteLine($"{DateTimeOffset.UtcNow:O} {subscription} {eventId} {what}");

    private Receipt Print(Receipt receipt)
    {
        _hasRejection |= receipt is Rejected;
        Print(receipt.SubscriptionId, receipt.EventId, WordOf(receipt));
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
