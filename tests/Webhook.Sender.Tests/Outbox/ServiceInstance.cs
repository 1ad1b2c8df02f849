using System.Data.Common;
using Microsoft.Extensions.Logging.Testing;
using Webhook.Messages;
using Webhook.Outbox;

namespace Webhook.Tests.Outbox;

/// <summary>An instance of a service that has an outbox.</summary>
internal sealed class ServiceInstance : IAsyncDisposable
{
    private readonly OutboxDispatcher _dispatcher;

    private ServiceInstance(Func<DbConnection> connect, ILessonEventSender cluster, TimeSpan keepAccepted, bool autoResend, DispatchTimes times)
    {
        Table = new OutboxTable(connect, keepAccepted);
        Outbox = new LessonOutbox([Table], Log);
        _dispatcher = new OutboxDispatcher(Table, Outbox, cluster, autoResend, times, Log);
    }

    public LessonOutbox Outbox { get; }

    public OutboxTable Table { get; }

    public bool LacksReceipts => _dispatcher.LacksReceipts;

    public FakeLogger<LessonOutbox> Log { get; } = new();

    /// <summary>Starts an instance. By default, it resends automatically if the sender has checkpoints and is no fake.</summary>
    public static async Task<ServiceInstance> StartAsync(
        Func<DbConnection> connect, ILessonEventSender cluster, TimeSpan keepAccepted = default, bool? autoResend = null, DispatchTimes? times = null)
    {
        autoResend ??= cluster is ICheckpointClient and not FakeLessonEventSender;
        var instance = new ServiceInstance(connect, cluster, keepAccepted, autoResend.Value, times ?? DispatchTimes.Default);
        await instance._dispatcher.StartAsync(CancellationToken.None);
        return instance;
    }

    public async ValueTask DisposeAsync()
    {
        await _dispatcher.StopAsync(CancellationToken.None);
        _dispatcher.Dispose();
    }
}
