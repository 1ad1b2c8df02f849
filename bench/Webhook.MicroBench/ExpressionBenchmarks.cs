using BenchmarkDotNet.Attributes;
using Webhook.Delivery.Transformations;

namespace Webhook.MicroBench;

/// <summary>What the work limit allows a transformation and a filter, including the time to read the payload.</summary>
[MemoryDiagnoser]
public class ExpressionBenchmarks
{
    public static IEnumerable<string> Names => CostlyExpressions.All.Keys;

    [ParamsSource(nameof(Names))]
    public string Name { get; set; } = "";

    private (string Expression, byte[] Payload) Case => CostlyExpressions.All[Name];

    [Benchmark]
    public TransformedPayload Transformation() => PayloadTransformer.Transform(Case.Expression, Case.Payload);

    [Benchmark]
    public FilterResult Filter() => PayloadFilter.Evaluate(Case.Expression, Case.Payload);
}
