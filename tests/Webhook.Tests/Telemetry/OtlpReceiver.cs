using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Webhook.Tests.Telemetry;

/// <summary>An OTLP/HTTP collector that keeps what it receives.</summary>
internal sealed class OtlpReceiver : LoopbackServer
{
    private readonly ConcurrentQueue<ReceivedSpan> _spans = new();
    private readonly ConcurrentQueue<ReceivedLog> _logs = new();
    private readonly ConcurrentQueue<byte[]> _requests = new();
    private readonly ConcurrentDictionary<string, int> _exports = new(StringComparer.Ordinal);

    private OtlpReceiver()
    {
        Routes.MapPost("/v1/{signal}", async (string signal, HttpContext context) =>
        {
            using var body = new MemoryStream();
            await context.Request.Body.CopyToAsync(body);
            _exports.AddOrUpdate(signal, 1, (_, count) => count + 1);
            _requests.Enqueue(body.ToArray());
            if (signal == "logs")
            {
                foreach (var log in ReceivedLog.AllIn(body.ToArray()))
                {
                    _logs.Enqueue(log);
                }
            }

            if (signal == "traces")
            {
                foreach (var span in ReceivedSpan.AllIn(body.ToArray()))
                {
                    _spans.Enqueue(span);
                }
            }

            return Results.Bytes([], "application/x-protobuf");
        });
    }

    public IReadOnlyList<ReceivedSpan> Spans => [.. _spans];

    public IReadOnlyList<ReceivedLog> Logs => [.. _logs];

    /// <summary>The raw body of every export.</summary>
    public IReadOnlyList<byte[]> Requests => [.. _requests];

    /// <summary>How often each signal was exported.</summary>
    public IReadOnlyDictionary<string, int> Exports => _exports;

    public string Url => Address;

    public static Task<OtlpReceiver> StartAsync() => StartAsync(new OtlpReceiver());
}
