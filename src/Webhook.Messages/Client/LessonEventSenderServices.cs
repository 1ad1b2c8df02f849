using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Webhook.Messages;

// The conventional namespace for IServiceCollection extension methods.
namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers <see cref="ILessonEventSender"/>.</summary>
public static class LessonEventSenderServices
{
    /// <summary>
    /// Registers a singleton <see cref="LessonEventSender"/>, also as <see cref="ILessonEventSender"/>. The sender connects when
    /// it is first resolved.
    /// </summary>
    public static IServiceCollection AddLessonEventSender(this IServiceCollection services, LessonEventSenderOptions options) =>
        services.AddLessonEventSender(_ => options);

    /// <inheritdoc cref="AddLessonEventSender(IServiceCollection, LessonEventSenderOptions)"/>
    public static IServiceCollection AddLessonEventSender(
        this IServiceCollection services, Func<IServiceProvider, LessonEventSenderOptions> options)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(options);
        services.TryAddSingleton(provider =>
            LessonEventSender.Connect(options(provider), provider.GetService<ILogger<LessonEventSender>>()));
        services.TryAddSingleton<ILessonEventSender>(provider => provider.GetRequiredService<LessonEventSender>());
        return services;
    }
}
