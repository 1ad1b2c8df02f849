using Microsoft.Extensions.Logging.Abstractions;
using Webhook.Cli.Sample;
using Webhook.Messages;

namespace Webhook.Cli.Demo;

/// <summary>Sends the demo's events to the node processes over Akka remoting, as one of the platform's services would.</summary>
internal sealed class DemoSender(IEnumerable<string> contactPoints, DemoLedger ledger) : IAsyncDisposable
{
    private readonly Lazy<LessonEventSender> _sender = new(() => LessonEventSender.Connect(
        new LessonEventSenderOptions { ContactPoints = [.. contactPoints], DisposeTimeout = TimeSpan.Zero },
        NullLogger<LessonEventSender>.Instance));

    /// <summary>Sends an event that the ledger tracks, and waits for its receipt.</summary>
    public async Task SendAsync(LessonCompleted lesson, CancellationToken cancellation)
    {
        ledger.Track(lesson.SubscriptionId, lesson.EventId);
        var receipt = await SendUntrackedAsync(lesson, cancellation);
        ledger.RecordReceipt(lesson.SubscriptionId, lesson.EventId, SampleSender.Summarize(receipt));
    }

    public Task<Receipt> SendUntrackedAsync(LessonCompleted lesson, CancellationToken cancellation) =>
        _sender.Value.SendAsync(lesson, cancellation);

    public Task<Receipt> SendUntrackedAsync(RenderedEvent typed, CancellationToken cancellation) =>
        _sender.Value.SendAsync(typed, cancellation);

    public ValueTask DisposeAsync() => _sender.IsValueCreated ? _sender.Value.DisposeAsync() : ValueTask.CompletedTask;
}
