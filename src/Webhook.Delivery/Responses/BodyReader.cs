using System.Buffers;
using System.Net;
using System.Runtime.CompilerServices;

namespace Webhook.Delivery;

/// <summary>Reads the start of a response's body for display, and discards the rest so that the connection is reusable.</summary>
internal static class BodyReader
{
    /// <summary>A longer body loses its connection.</summary>
    public const int MaxDrainedBytes = 64 * 1024;

    private const int MaxBodyBytes = 4 * 1024;

    /// <summary>Error bodies get a higher limit, because frameworks' debug pages start with long style sheets.</summary>
    private const int MaxErrorBodyBytes = 16 * 1024;

    /// <summary>Read errors are ignored, since the body never decides the outcome.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public static async ValueTask<ResponseBody> ReadAsync(
        HttpResponseMessage response, PostRequest request, HttpExchange exchange, CancellationToken deadline)
    {
        // After 101 Switching Protocols, the stream is no longer HTTP and may never end.
        if (response.StatusCode == HttpStatusCode.SwitchingProtocols || response.Content.Headers.ContentLength == 0)
        {
            return ResponseBody.None;
        }

        var limit = response.IsSuccessStatusCode ? MaxBodyBytes : MaxErrorBodyBytes;
        var buffer = ArrayPool<byte>.Shared.Rent(limit);
        var length = 0;
        try
        {
            await using var body = await response.Content.ReadAsStreamAsync(deadline);
            int read;
            while (length < limit && (read = await body.ReadAsync(buffer.AsMemory(length, limit - length), deadline)) > 0)
            {
                length += read;
            }

            if (length == limit)
            {
                await DiscardRestAsync(response, body, exchange, deadline);
            }
        }
        catch (Exception e) when (e is IOException or HttpRequestException or OperationCanceledException)
        {
            // The body is truncated or endless. Use what has arrived.
        }

        var text = length == 0
            ? ResponseBody.None
            : ResponseBody.Read(buffer.AsSpan(0, length), SecretRedactor.For(request), response.Content.Headers);
        ArrayPool<byte>.Shared.Return(buffer);
        return text;
    }

    private static async Task DiscardRestAsync(
        HttpResponseMessage response, Stream body, HttpExchange exchange, CancellationToken deadline)
    {
        var length = response.Content.Headers.ContentLength;
        if (response.Headers.ConnectionClose == true || length > MaxDrainedBytes)
        {
            exchange.CloseConnection();
        }
        else if (length is null || response.Headers.TransferEncodingChunked == true)
        {
            // This body may be endless, so the POST does not wait for it. The handler drains it once it is disposed.
            exchange.IsDraining = true;
        }
        else
        {
            await body.CopyToAsync(Stream.Null, deadline);
        }
    }
}
