using System.Data.Common;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Webhook.Messages;
using Webhook.Outbox;

namespace Webhook.Tests.Outbox;

/// <summary>A running service that registers its outbox with <c>AddLessonOutbox</c>, as real services do.</summary>
internal sealed class ServiceHost(IHost host) : IAsyncDisposable
{
    public LessonOutbox Outbox => host.Services.GetRequiredService<LessonOutbox>();

    public List<FakeLogRecord> Log =>
        [.. host.Services.GetFakeLogCollector().GetSnapshot().Where(line => line.Category == typeof(LessonOutbox).FullName)];

    public static async Task<ServiceHost> StartAsync(
        Func<DbConnection> connect, ILessonEventSender cluster, Action<LessonOutboxOptions>? configure = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddFakeLogging();
        builder.Services.AddSingleton(cluster).AddLessonOutbox(connect, options => configure?.Invoke(options));
        var host = builder.Build();
        await host.StartAsync();
        return new ServiceHost(host);
    }

    public async ValueTask DisposeAsync()
    {
        await host.StopAsync();
        host.Dispose();
    }
}
