using System.Data.Common;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Webhook.Messages;
using Webhook.Outbox;

// The conventional namespace for IServiceCollection extension methods.
namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers <see cref="LessonOutbox"/>.</summary>
public static class LessonOutboxServices
{
    /// <summary>
    /// Registers <see cref="LessonOutbox"/> and a background service that sends its events. You must also register an
    /// <see cref="ILessonEventSender"/>.
    /// </summary>
    /// <remarks>
    /// Call this once for each database. Each call adds a background service. A single <see cref="LessonOutbox"/> serves all
    /// databases, because the transaction determines where an event is stored.
    /// </remarks>
    /// <param name="services">The service collection.</param>
    /// <param name="connect">Creates a closed connection to your service's database. The outbox disposes it.</param>
    public static IServiceCollection AddLessonOutbox(this IServiceCollection services, Func<DbConnection> connect) =>
        services.AddLessonOutbox(connect, _ => { });

    /// <inheritdoc cref="AddLessonOutbox(IServiceCollection, Func{DbConnection})"/>
    /// <param name="services">The service collection.</param>
    /// <param name="connect">
    /// Returns a connection to your service's database, such as a <c>DbContext</c>'s. Each call gets a new service scope.
    /// After using the connection, the outbox closes it and disposes the scope.
    /// </param>
    public static IServiceCollection AddLessonOutbox(
        this IServiceCollection services, Func<IServiceProvider, DbConnection> connect) =>
        services.AddLessonOutbox(connect, _ => { });

    /// <inheritdoc cref="AddLessonOutbox(IServiceCollection, Func{DbConnection})"/>
    /// <param name="services">The service collection.</param>
    /// <param name="connect">Creates a closed connection to your service's database. The outbox disposes it.</param>
    /// <param name="configure">Sets the options for this database.</param>
    public static IServiceCollection AddLessonOutbox(
        this IServiceCollection services, Func<DbConnection> connect, Action<LessonOutboxOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(connect);
        return Register(services, _ => new OwnedConnectionScope(connect), configure);
    }

    /// <inheritdoc cref="AddLessonOutbox(IServiceCollection, Func{DbConnection})"/>
    /// <param name="services">The service collection.</param>
    /// <param name="connect">
    /// Returns a connection to your service's database, such as a <c>DbContext</c>'s. Each call gets a new service scope.
    /// After using the connection, the outbox closes it and disposes the scope.
    /// </param>
    /// <param name="configure">Sets the options for this database.</param>
    public static IServiceCollection AddLessonOutbox(
        this IServiceCollection services, Func<IServiceProvider, DbConnection> connect, Action<LessonOutboxOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(connect);
        return Register(services, provider => new InjectedConnectionScope(provider, connect), configure);
    }

    private static IServiceCollection Register(
        IServiceCollection services, Func<IServiceProvider, IConnectionScope> createScope, Action<LessonOutboxOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(configure);
        var options = new LessonOutboxOptions();
        configure(options);
        services.AddSingleton(CreateTable);
        services.TryAddSingleton(provider =>
            new LessonOutbox(provider.GetServices<OutboxTable>(), provider.GetService<ILogger<LessonOutbox>>()));
        // AddHostedService ignores a second service of the same type.
        services.AddSingleton<IHostedService>(provider => new OutboxDispatcher(
            CreateTable(provider), provider.GetRequiredService<LessonOutbox>(), provider.GetRequiredService<ILessonEventSender>(),
            options.AutoResend, DispatchTimes.Default, provider.GetRequiredService<ILogger<LessonOutbox>>()));
        return services;

        OutboxTable CreateTable(IServiceProvider provider) =>
            new(new OutboxDatabase(() => createScope(provider)), options.KeepAccepted);
    }
}
