using System.Text;
using static Webhook.Tests.Telemetry.OtlpFields;

namespace Webhook.Tests.Telemetry;

/// <summary>A span as OTLP carries it; ids in lower-case hex.</summary>
internal sealed record ReceivedSpan(
    string Name, string TraceId, string SpanId, string ParentId, IReadOnlyDictionary<string, string> Tags,
    IReadOnlyList<string> Links)
{
    /// <summary>The span's <c>traceparent</c> header, without the trailing flags.</summary>
    public string TraceParent => $"00-{TraceId}-{SpanId}";

    /// <summary>The spans of an <c>ExportTraceServiceRequest</c>.</summary>
    public static IEnumerable<ReceivedSpan> AllIn(byte[] request) =>
        from resource in Parts(request, 1)
        from scope in Parts(resource, 2)
        from span in Parts(scope, 2)
        select new ReceivedSpan(
            Encoding.UTF8.GetString(Parts(span, 5).Single()),
            Hex(Parts(span, 1).Single()),
            Hex(Parts(span, 2).Single()),
            Hex(Parts(span, 4).SingleOrDefault([])),
            StringAttributes(span, 9),
            [.. Parts(span, 13).Select(link => $"{Hex(Parts(link, 1).Single())}-{Hex(Parts(link, 2).Single())}")]);

    private static string Hex(byte[] bytes) => Convert.ToHexStringLower(bytes);
}
