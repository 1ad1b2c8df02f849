using Webhook.Cluster.Subscriptions;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Dashboard.Subscriptions;

/// <summary>An action that applies to every subscription matching a filter.</summary>
/// <param name="Name">The action's name in the audit log.</param>
/// <param name="Verb">The verb in menu and button labels.</param>
/// <param name="Effect">The explanation in the confirmation dialog.</param>
/// <param name="NarrowFilter">Narrows the filter to the subscriptions that the action applies to.</param>
/// <param name="Apply">Applies the action to one subscription, and returns the rejection if there is one.</param>
public sealed record BulkAction(
    string Name,
    string Verb,
    string Effect,
    Func<SubscriptionListFilter, SubscriptionListFilter> NarrowFilter,
    Func<IServiceProvider, string, CancellationToken, Task<CommandRejected?>> Apply)
{
    public static IReadOnlyList<BulkAction> All { get; } =
    [
        new(
            "pause",
            "Pause",
            "New events are queued, but nothing is delivered until you resume.",
            filter => filter,
            Ask("pause", id => new PauseSubscription(id))),
        new(
            "resume",
            "Resume",
            "Delivery is attempted immediately, and retry counts are reset.",
            filter => filter,
            Ask("resume", id => new ResumeSubscription(id))),
        new(
            "replay",
            "Replay",
            "Each subscription's parked events are added to the end of its queue and delivered again.",
            filter => filter with { WithParked = true },
            (services, id, cancellation) =>
                RunAsync(services, "replay", id, () => services.GetRequiredService<Replayer>().AllParkedAsync(id, cancellation))),
    ];

    private static Func<IServiceProvider, string, CancellationToken, Task<CommandRejected?>> Ask(
        string name, Func<string, ISubscriptionMessage<SubscriptionView>> command
    ) => (services, id, cancellation) =>
        RunAsync(services, name, id, () => services.GetRequiredService<SubscriptionClient>().AskAsync(command(id), cancellation));

    private static async Task<CommandRejected?> RunAsync<T>(
        IServiceProvider services, string name, string id, Func<Task<Result<T>>> change)
        where T : class => (await services.GetRequiredService<OperatorActions>().ChangeAsync(name, id, change)).Rejection;
}
