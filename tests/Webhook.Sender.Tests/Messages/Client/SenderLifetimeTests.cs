using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Webhook.Harness.Nodes;
using Webhook.Messages;

namespace Webhook.Tests.Messages;

/// <summary>The sender's lifetime in desktop applications, command-line tools and services with dependency injection.</summary>
[HasSystemTests]
public abstract class SenderLifetimeTests(SenderTransport transport)
{
    private const string Id = "customer-1";
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Blocking_on_a_single_threaded_context_does_not_deadlock()
    {
        await using var node = await transport.StartNodeAsync(Accept);
        var receipt = new TaskCompletionSource<Receipt>();
        var thread = new Thread(() =>
        {
            SynchronizationContext.SetSynchronizationContext(new StandingContext());
            var sender = LessonEventSender.Connect(OptionsFor(node.Port));
            var sent = sender.SendAsync(Lessons.Sample(Id, "event-1")).Result;
            sender.DisposeAsync().AsTask().Wait();
            receipt.SetResult(sent);
        });
        thread.IsBackground = true;
        thread.Start();
        Assert.IsType<Accepted>(await receipt.Task.WaitAsync(WaitTimeout));
    }

    [Fact]
    public async Task Service_provider_creates_a_singleton_and_can_be_disposed_synchronously()
    {
        await using var node = await transport.StartNodeAsync(Accept);
        LessonEventSender sender;
        using (var services = new ServiceCollection().AddLogging().AddLessonEventSender(OptionsFor(node.Port)).BuildServiceProvider())
        {
            sender = services.GetRequiredService<LessonEventSender>();
            Assert.Same(sender, services.GetRequiredService<LessonEventSender>());
            Assert.Same(sender, services.GetRequiredService<ILessonEventSender>());
            Assert.IsType<Accepted>(await sender.SendAsync(Lessons.Sample(Id, "event-1")).WaitAsync(WaitTimeout));
        }

        await Assert.ThrowsAsync<ObjectDisposedException>(() => sender.SendAsync(Lessons.Sample(Id, "event-2")));
    }

    [Fact]
    public async Task Disposing_waits_for_outstanding_receipts()
    {
        var isAnswering = false;
        await using var node = await transport.StartNodeAsync(e => Volatile.Read(ref isAnswering) ? Accept(e) : null);
        var sender = LessonEventSender.Connect(OptionsFor(node.Port, disposeTimeout: WaitTimeout));
        var sending = Enumerable.Range(0, 200).Select(i => sender.SendAsync(Lessons.Sample(Id, $"event-{i}"))).ToList();
        var disposing = sender.DisposeAsync();
        Assert.DoesNotContain(sending, s => s.IsCompleted);
        Volatile.Write(ref isAnswering, true);
        Assert.All(await Task.WhenAll(sending).WaitAsync(WaitTimeout), receipt => Assert.IsType<Accepted>(receipt));
        await disposing;
    }

    [Fact]
    [SystemTest]
    public async Task Lost_and_restored_connection_are_each_logged_once()
    {
        var port = Ports.Free();
        var log = new FakeLogger<LessonEventSender>();
        await using var sender = LessonEventSender.Connect(OptionsFor(port), log);
        var sending = sender.SendAsync(Lessons.Sample(Id, "event-1"));
        await Eventually.TrueAsync(() => log.Collector.Count > 0, "the silence is logged", seconds: 30);
        await using (await transport.StartNodeAsync(Accept, port))
        {
            await sending.WaitAsync(WaitTimeout);
            await Eventually.TrueAsync(() => log.Collector.Count > 1, "its end is logged", seconds: 30);
        }

        Assert.Equal([LogLevel.Warning, LogLevel.Information], log.Collector.GetSnapshot().Select(r => r.Level));
        Assert.Matches($@"127.0.0.1:{port}\S* is unreachable: ", log.Collector.GetSnapshot()[0].Message);
    }

    [Fact]
    public async Task Log_entry_is_retried_after_the_logger_throws()
    {
        await using var node = await transport.StartNodeAsync(Accept);
        var log = new FailingLogger();
        var options = OptionsFor(node.Port);

        // With short waits, a slow first connection would be logged as an outage.
        options.FirstWait = options.LongestWait = WaitTimeout / 2;
        await using var sender = LessonEventSender.Connect(options, log);
        var sent = 0;
        await Eventually.TrueAsync(
            async () =>
            {
                Assert.IsType<Accepted>(await sender.SendAsync(Lessons.Sample(Id, $"event-{sent++}")).WaitAsync(WaitTimeout));
                return !log.Written.IsEmpty;
            },
            "the entry is logged");

        Assert.Equal(["Connected to the cluster"], log.Written);
    }

    private static Accepted Accept(RenderedEvent e) => new(e.SubscriptionId, e.EventId);

    private LessonEventSenderOptions OptionsFor(int port, TimeSpan? disposeTimeout = null)
    {
        var options = transport.OptionsFor(port);
        options.DisposeTimeout = disposeTimeout ?? options.DisposeTimeout;
        return options;
    }

    /// <summary>A logger that fails the first time.</summary>
    private sealed class FailingLogger : ILogger<LessonEventSender>
    {
        private bool _hasFailed;

        public ConcurrentQueue<string> Written { get; } = [];

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (!_hasFailed)
            {
                _hasFailed = true;
                throw new IOException("The disk is full.");
            }

            Written.Enqueue(formatter(state, exception));
        }
    }

    /// <summary>Simulates a blocked UI thread: posted callbacks never run.</summary>
    private sealed class StandingContext : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state)
        {
        }
    }
}

public sealed class RemotingSenderLifetimeTests() : SenderLifetimeTests(SenderTransport.Remoting);

public sealed class HttpSenderLifetimeTests() : SenderLifetimeTests(SenderTransport.Http);
