using System.Data.Common;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Webhook.Messages;
using Webhook.Outbox;

// The namespace in which IServiceCollection's extensions are looked for.
namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers <see cref="LessonOutbox"/>.</summary>
public static class LessonOutboxServices
{
    /// <summary>
    /// Adds a <see cref="LessonOutbox"/>, and the background service that hands its events over. That needs an
    /// <see cref="ILessonEventSender"/>, too.
    /// </summary>
    /// <remarks>
    /// Call this once for each database. Each call adds a background service; one <see cref="LessonOutbox"/> serves them all.
    /// </remarks>
    /// <param name="services">The service's own.</param>
    /// <param name="connect">Creates a closed connection to the service's database.</param>
    public static IServiceCollection AddLessonOutbox(this IServiceCollection services, Func<DbConnection> connect)
    {
        ArgumentNullException.ThrowIfNull(connect);
        return services.AddLessonOutbox(_ => connect());
    }

    /// <inheritdoc cref="AddLessonOutbox(IServiceCollection, Func{DbConnection})"/>
    public static IServiceCollection AddLessonOutbox(
        this IServiceCollection services, Func<IServiceProvider, DbConnection> connect)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(connect);
        services.AddSingleton(CreateTable);
        services.TryAddSingleton(provider => new LessonOutbox(provider.GetServices<OutboxTable>()));
        // AddHostedService ignores a second service of the same type.
        services.AddSingleton<IHostedService>(provider => new HandOverService(
            CreateTable(provider), provider.GetRequiredService<LessonOutbox>(), provider.GetRequiredService<ILessonEventSender>(),
            provider.GetRequiredService<ILogger<LessonOutbox>>()));
        return services;

        OutboxTable CreateTable(IServiceProvider provider) => new(() => connect(provider));
    }
}
