using System.Data.Common;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Webhook.Messages;
using Webhook.Outbox;

namespace Webhook.Tests.Outbox;

public sealed class DispatcherCrashTests
{
    [Fact]
    public async Task A_crashed_loop_fails_the_service_although_the_other_loops_are_running()
    {
        var table = new OutboxTable(() => throw new IOException("The database is unavailable."));
        var log = new BrokenLogger();
        using var dispatcher = new OutboxDispatcher(
            table, new LessonOutbox([table], log), new FakeLessonEventSender(), autoResend: false, DispatchTimes.Default, log);

        await dispatcher.StartAsync(CancellationToken.None);

        await Eventually.TrueAsync(() => dispatcher.ExecuteTask!.IsFaulted, "the host can see the crash");
        await dispatcher.StopAsync(CancellationToken.None);
    }

    /// <summary>A driver can report a cancelled command as an error of its own, which the host would rethrow.</summary>
    [Fact]
    public async Task A_database_error_during_shutdown_does_not_fail_the_service()
    {
        var connecting = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var table = new OutboxTable(() => new SqliteConnection(), TimeSpan.Zero, FailWhenCancelledAsync);
        var log = new FakeLogger<LessonOutbox>();
        using var dispatcher = new OutboxDispatcher(
            table, new LessonOutbox([table], log), new FakeLessonEventSender(), autoResend: false, DispatchTimes.Default, log);
        await dispatcher.StartAsync(CancellationToken.None);
        await connecting.Task;

        await dispatcher.StopAsync(CancellationToken.None);

        Assert.True(dispatcher.ExecuteTask!.IsCompletedSuccessfully);

        async Task FailWhenCancelledAsync(DbConnection connection, CancellationToken cancellation)
        {
            connecting.TrySetResult();
            await Task.Delay(Timeout.Infinite, cancellation).ContinueWith(_ => { }, TaskScheduler.Default);
            throw new IOException("The query was interrupted.");
        }
    }

    private sealed class BrokenLogger : ILogger<LessonOutbox>
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            throw new InvalidOperationException("The logger is broken.");
    }
}
