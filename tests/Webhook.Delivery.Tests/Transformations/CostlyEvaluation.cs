using Webhook.Delivery.Transformations;

namespace Webhook.Tests.Delivery.Transformations;

/// <summary>Another customer's evaluation, which occupies the scheduler's thread until the test finishes it.</summary>
internal sealed class CostlyEvaluation : IAsyncDisposable
{
    /// <summary>Needs more than a filter's budget, whatever the event, and gives <c>{"n":2}</c>.</summary>
    public static readonly string Expression = $"{{n: length('x'{string.Concat(Enumerable.Repeat(" | [@, @]", 12))})}}";

    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _finished = new();
    private readonly Task _run;

    private CostlyEvaluation(TransformationScheduler scheduler) =>
        _run = scheduler.RunAsync("another-customer", EvaluationKind.Delivery, Evaluate, default);

    public static async Task<CostlyEvaluation> StartAsync(TransformationScheduler scheduler)
    {
        var evaluation = new CostlyEvaluation(scheduler);
        await evaluation._started.Task.WaitAsync(TimeSpan.FromSeconds(30));
        return evaluation;
    }

    public void Finish() => _finished.TrySetResult();

    public async ValueTask DisposeAsync()
    {
        Finish();
        await _run;
    }

    private TransformedPayload Evaluate(long budget)
    {
        var result = PayloadTransformer.TransformWithin(budget, Expression, "{}"u8.ToArray());
        _started.SetResult();
        _finished.Task.Wait();
        return result;
    }
}
