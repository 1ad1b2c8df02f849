using Microsoft.Extensions.Logging.Testing;
using Webhook.Messages;

namespace Webhook.Tests.Messages;

public sealed class ConnectionMonitorTests
{
    [Fact]
    public async Task Each_new_cause_of_a_silence_is_logged_once()
    {
        var log = new FakeLogger();
        using var receipts = new PendingReceipts(TimeSpan.FromMilliseconds(10));
        using var pending = await receipts.AddAsync(LessonPayload.ToRendered(Lessons.Sample("a", "event-1")), default);
        Assert.Null(await pending.ReceiptAsync(TimeSpan.Zero, default));

        using var monitor = new ConnectionMonitor(receipts, new Silent("refused", "refused", "expired"), log)
        {
            DiagnosisInterval = TimeSpan.Zero,
        };

        await Eventually.TrueAsync(() => log.Collector.Count >= 2, "both causes are logged");
        Assert.Equal(["refused", "expired"], log.Collector.GetSnapshot().Select(line => line.GetStructuredStateValue("Reasons")));
    }

    private sealed class Silent(params string[] causes) : ISenderTransport
    {
        private int _diagnoses;

        public Task<string> DiagnoseAsync(CancellationToken cancellation) =>
            Task.FromResult(causes[Math.Min(_diagnoses++, causes.Length - 1)]);

        public void Send(PendingReceipt pending, bool isRetry) => throw new NotSupportedException();

        public void Report(Rejected report) => throw new NotSupportedException();

        public void DiscardCancelled() => throw new NotSupportedException();

        public Task StopAsync() => throw new NotSupportedException();

        public Task<CheckpointState> ReadCheckpointAsync(string outboxId, CancellationToken cancellation) =>
            throw new NotSupportedException();

        public Task<bool> WriteCheckpointAsync(string outboxId, Checkpoint checkpoint, CancellationToken cancellation) =>
            throw new NotSupportedException();
    }
}
