using System.Data.Common;
using Microsoft.Extensions.Logging.Testing;
using Webhook.Messages;
using Webhook.Outbox;

namespace Webhook.Tests.Outbox;

/// <summary>An instance of a service that has an outbox.</summary>
internal sealed class ServiceInstance : IAsyncDisposable
{
    private readonly OutboxDispatcher _dispatcher;

    private ServiceInstance(Func<DbConnection> connect, ILessonEventSender cluster, TimeSpan keepAccepted)
    {
        Table = new OutboxTable(connect, keepAccepted);
        Outbox = new LessonOutbox([Table], Log);
        _dispatcher = new OutboxDispatcher(Table, Outbox, cluster, Log);
    }

    public LessonOutbox Outbox { get; }

    public OutboxTable Table { get; }

    public FakeLogger<LessonOutbox> Log { get; } = new();

    public static async Task<ServiceInstance> StartAsync(Func<DbConnection> connect, ILessonEventSender cluster, TimeSpan keepAccepted = default)
    {
        var instance = new ServiceInstance(connect, cluster, keepAccepted);
        await instance._dispatcher.StartAsync(CancellationToken.None);
        return instance;
    }

    public async ValueTask DisposeAsync()
    {
        await _dispatcher.StopAsync(CancellationToken.None);
        _dispatcher.Dispose();
    }
}
