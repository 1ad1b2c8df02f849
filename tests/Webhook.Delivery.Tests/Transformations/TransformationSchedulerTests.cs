using System.Collections.Concurrent;
using Webhook.Delivery.Transformations;

namespace Webhook.Tests.Delivery.Transformations;

public sealed class TransformationSchedulerTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly TransformationScheduler _scheduler = new();
    private readonly ConcurrentQueue<string> _evaluated = new();

    [Fact]
    public async Task Costly_evaluations_share_one_thread_outside_the_pool()
    {
        var threads = await Task.WhenAll(Enumerable.Range(0, 8).Select(i => RunCostlyAsync($"customer-{i}")));

        Assert.False(Assert.Single(threads.Distinct()).IsThreadPoolThread);
    }

    [Fact]
    public async Task A_subscriptions_evaluations_run_in_order_of_arrival()
    {
        var order = new ConcurrentQueue<int>();
        var tasks = new List<Task>();
        using var blocked = new ManualResetEventSlim();
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        tasks.Add(Task.Run(() => RunAsync(() =>
        {
            started.SetResult();
            blocked.Wait(Patience);
        })));
        await started.Task;
        foreach (var i in Enumerable.Range(0, 100))
        {
            tasks.Add(RunAsync(() => order.Enqueue(i)));
        }

        Assert.Empty(order);
        blocked.Set();
        await Task.WhenAll(tasks);

        Assert.Equal(Enumerable.Range(0, 100), order);

        Task RunAsync(Action evaluate) => _scheduler.RunAsync(
            "a", EvaluationKind.Delivery,
            _ =>
            {
                evaluate();
                return true;
            },
            CancellationToken.None);
    }

    [Fact]
    public async Task Cheap_evaluation_waits_for_no_costly_one_even_of_its_own_subscription()
    {
        await using var other = await CostlyEvaluation.StartAsync(_scheduler);
        Task[] waiting = [RunCostlyAsync("a"), RunCostlyAsync("a", EvaluationKind.Interactive)];

        await RunCheapAsync("a", EvaluationKind.Delivery);
        await RunCheapAsync("a", EvaluationKind.Interactive);

        Assert.Empty(_evaluated);
        other.Finish();
        await Task.WhenAll(waiting);
    }

    [Theory]
    [InlineData("a")]
    [InlineData("b")]
    public async Task Delivery_does_not_wait_for_all_queued_previews_of_any_subscription(string id)
    {
        await using var other = await CostlyEvaluation.StartAsync(_scheduler);
        var previews = Enumerable.Range(0, 8).Select(_ => RunCostlyAsync("a", EvaluationKind.Interactive)).ToList();
        await RunCheapAsync("a", EvaluationKind.Interactive);
        var delivery = RunCostlyAsync(id);
        await RunCheapAsync(id, EvaluationKind.Delivery);

        other.Finish();
        await Task.WhenAll([.. previews, delivery]);

        Assert.Equal(["a Interactive", $"{id} Delivery"], _evaluated.Take(2));
    }

    [Fact]
    public async Task Preview_that_nobody_waits_for_is_dropped()
    {
        await using var other = await CostlyEvaluation.StartAsync(_scheduler);
        using var closed = new CancellationTokenSource();
        var previews = Enumerable.Range(0, 3).Select(_ => RunCostlyAsync("a", EvaluationKind.Interactive, closed.Token)).ToList();
        await RunCheapAsync("a", EvaluationKind.Interactive);

        await closed.CancelAsync();
        other.Finish();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(previews));
        Assert.Empty(_evaluated);
        await RunCostlyAsync("a", EvaluationKind.Interactive);
        Assert.Single(_evaluated);
    }

    [Fact]
    public void Expression_that_is_being_evaluated_blocks_no_other_thread()
    {
        var expression = TransformationExpression.Parse("event_id()");
        var payload = "{}"u8.ToArray();
        string? concurrent = null;
        var thread = new Thread(() => concurrent = expression.Evaluate(payload, "a", "event-2", false, 100, id => (string?)id));

        var hasFinished = expression.Evaluate(payload, "a", "event-1", false, 100, _ =>
        {
            thread.Start();
            return thread.Join(Patience);
        });

        Assert.Equal((true, "event-2"), (hasFinished, concurrent));
    }

    [Fact]
    public async Task First_try_with_a_small_budget_changes_no_result()
    {
        var repeated = 0;
        for (var number = 0; number < 30; number++)
        {
            var generator = new ExpressionGenerator(Generators.CreateRandom(number), isExtreme: true);
            // A seed may give no costly expression.
            var expression = number == 0 ? CostlyEvaluation.Expression : generator.NextExpression();
            var payload = generator.NextPayload();
            var expected = PayloadTransformer.Transform(expression, payload);

            var actual = await _scheduler.RunAsync("a", EvaluationKind.Delivery, Evaluate, default);

            Assert.True(
                expected.Error == actual.Error && expected.Body.Span.SequenceEqual(actual.Body.Span),
                $"{Generators.DescribeCase(number)}: {expression}");

            TransformedPayload Evaluate(long budget)
            {
                repeated += budget == WorkMeter.TransformationBudget ? 1 : 0;
                return PayloadTransformer.TransformWithin(budget, expression, payload);
            }
        }

        Assert.NotEqual(0, repeated);
    }

    /// <summary>Once this returns, all earlier evaluations of that kind are in line.</summary>
    private Task<long> RunCheapAsync(string id, EvaluationKind kind) =>
        _scheduler.RunAsync(id, kind, budget => budget, default).WaitAsync(Patience);

    private Task<Thread> RunCostlyAsync(
        string id, EvaluationKind kind = EvaluationKind.Delivery, CancellationToken cancellation = default)
    {
        return _scheduler.RunAsync(id, kind, Evaluate, cancellation).WaitAsync(Patience, CancellationToken.None);

        Thread Evaluate(long budget)
        {
            if (budget < WorkMeter.TransformationBudget)
            {
                throw WorkMeter.Exhausted();
            }

            _evaluated.Enqueue($"{id} {kind}");
            return Thread.CurrentThread;
        }
    }
}
