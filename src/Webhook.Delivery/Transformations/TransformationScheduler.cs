using System.Diagnostics.CodeAnalysis;
using AsyncKeyedLock;

namespace Webhook.Delivery.Transformations;

/// <summary>Who is waiting for an evaluation. Within a subscription, the two kinds take turns.</summary>
internal enum EvaluationKind
{
    Delivery,

    /// <summary>A test, a preview, the checks on saving, or an event's curl command.</summary>
    Interactive,
}

/// <summary>
/// Runs all of a node's transformations, without blocking a pool thread. An evaluation first gets a filter's budget, on the
/// thread pool. If that is not enough, it starts again with the whole budget, which allows hundreds of megabytes. Those costly
/// evaluations run one at a time on their own thread, and each subscription has one place in their line.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The locks have no wait handle, so there is nothing to release.")]
public sealed class TransformationScheduler
{
    private readonly AsyncKeyedLocker<(string SubscriptionId, EvaluationKind Kind)> _quickTurns = new();
    private readonly AsyncKeyedLocker<(string SubscriptionId, EvaluationKind Kind)> _costlyTurns = new();
    private readonly AsyncKeyedLocker<string> _placesInLine = new();
    private readonly DedicatedThreadTaskScheduler _thread = new(maxThreads: 1, "Transformations", TimeSpan.FromMinutes(1));

    /// <summary>Runs <paramref name="evaluate"/> once or twice.</summary>
    /// <param name="subscriptionId">The subscription whose turn the evaluation takes.</param>
    /// <param name="kind">Who is waiting.</param>
    /// <param name="evaluate">Passes its budget to <see cref="PayloadTransformer"/>. Must have no side effects.</param>
    /// <param name="cancellation">Drops an evaluation that has not started.</param>
    internal async Task<T> RunAsync<T>(
        string subscriptionId, EvaluationKind kind, Func<long, T> evaluate, CancellationToken cancellation)
    {
        Task<T> costly;
        using (await _quickTurns.LockAsync((subscriptionId, kind), cancellation).ConfigureAwait(false))
        {
            try
            {
                return await RunQuickAsync(evaluate, cancellation).ConfigureAwait(false);
            }
            catch (TransformationException e) when (e.IsOverBudget)
            {
                // Joining the line before the turn ends keeps the subscription's order.
                costly = RunCostlyAsync(subscriptionId, kind, evaluate, cancellation);
            }
        }

        return await costly.ConfigureAwait(false);
    }

    /// <summary>Without fairness, a subscription's evaluations would keep one thread, ahead of all other work.</summary>
    private static Task<T> RunQuickAsync<T>(Func<long, T> evaluate, CancellationToken cancellation) => Task.Factory.StartNew(
        () => evaluate(WorkMeter.FilterBudget), cancellation, TaskCreationOptions.PreferFairness, TaskScheduler.Default);

    private async Task<T> RunCostlyAsync<T>(
        string subscriptionId, EvaluationKind kind, Func<long, T> evaluate, CancellationToken cancellation)
    {
        using var turn = await _costlyTurns.LockAsync((subscriptionId, kind), cancellation).ConfigureAwait(false);
        using var place = await _placesInLine.LockAsync(subscriptionId, cancellation).ConfigureAwait(false);
        return await _thread.RunAsync(() => evaluate(WorkMeter.TransformationBudget), cancellation).ConfigureAwait(false);
    }
}
