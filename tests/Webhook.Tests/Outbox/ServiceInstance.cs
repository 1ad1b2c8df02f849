using System.Data.Common;
using Microsoft.Extensions.Logging.Testing;
using Webhook.Messages;
using Webhook.Outbox;

namespace Webhook.Tests.Outbox;

/// <summary>An instance of a service that has an outbox.</summary>
internal sealed class ServiceInstance : IAsyncDisposable
{
    private readonly HandOverService _handOver;

    private ServiceInstance(Func<DbConnection> connect, ILessonEventSender cluster)
    {
        Outbox = new LessonOutbox(connect);
        Table = new OutboxTable(connect);
        _handOver = new HandOverService(Table, Outbox, cluster, Log);
    }

    public LessonOutbox Outbox { get; }

    public OutboxTable Table { get; }

    public FakeLogger<LessonOutbox> Log { get; } = new();

    public static async Task<ServiceInstance> StartAsync(Func<DbConnection> connect, ILessonEventSender cluster)
    {
        var instance = new ServiceInstance(connect, cluster);
        await instance._handOver.StartAsync(CancellationToken.None);
        return instance;
    }

    public async ValueTask DisposeAsync()
    {
        await _handOver.StopAsync(CancellationToken.None);
        _handOver.Dispose();
    }
}
