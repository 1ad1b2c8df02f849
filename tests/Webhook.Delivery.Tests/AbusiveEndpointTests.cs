using System.Text;
using Webhook.Delivery;
using Webhook.Domain;

namespace Webhook.Tests.Delivery;

/// <summary>Endpoints that try to hold connections open, exhaust memory or expose a secret.</summary>
public sealed class AbusiveEndpointTests
{
    private const string Ok = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n";

    /// <summary>Different kinds of endless response.</summary>
    public static TheoryData<string, string, string> Endless() => new()
    {
        { "1xx answers", "", "HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n" },
        { "headers", "HTTP/1.1 200 OK\r\n", "X-Filler: 0123456789012345678901234567890123456789\r\n" },
        { "a header line", "HTTP/1.1 200 OK\r\nX: ", new string('x', 48) },
        { "a status line", "HTTP/1.1 200 ", new string('x', 48) },
        { "a chunk's extension", "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1;", new string('x', 48) },
        { "trailers", "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n", "X-Filler: 012345678901234567890\r\n" },
        { "a body", "HTTP/1.1 200 OK\r\n\r\n", new string('x', 48) },
    };

    [Theory]
    [MemberData(nameof(Endless))]
    public async Task Endless_response_is_cut_off_without_waiting_for_the_timeout(string what, string begin, string part)
    {
        var sent = 0L;
        var closed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var block = Encoding.ASCII.GetBytes(string.Concat(Enumerable.Repeat(part, 100)));
        await using var endpoint = new RawEndpoint(async (stream, stop) =>
        {
            await stream.WriteAsync(Encoding.ASCII.GetBytes(begin), stop);
            try
            {
                while (true)
                {
                    await stream.WriteAsync(block, stop);
                    sent += block.Length;
                }
            }
            catch (IOException)
            {
                closed.SetResult();
            }
        });

        var result = await Posting.PostAsync(endpoint.Url, Posting.DistantTimeout);

        Assert.False(result.TimedOut, what);
        await Eventually.TrueAsync(() => closed.Task.IsCompleted, $"the connection is closed during {what}");
        // The sockets' buffers hold several megabytes that the client never reads.
        Assert.InRange(sent, 0, 32 * 1024 * 1024);
    }

    [Theory]
    [InlineData("HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 0\r\n\r\n")]
    [InlineData("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\nHTTP/1.1 500 Smuggled\r\nContent-Length: 0\r\n\r\n")]
    public async Task Held_connection_or_extra_response_does_not_affect_the_next_POST(string answer)
    {
        await using var endpoint = new RawEndpoint(answer);
        using var poster = Posting.Poster();
        for (var i = 1; i <= 3; i++)
        {
            var result = await Posting.PostAsync(poster, endpoint.Url);
            Assert.Equal((Outcome.Delivered, 200), (result.Outcome, result.Status));
            // Each POST gets a new connection, so leftover data from the previous connection is never read.
            Assert.Equal(i, endpoint.Connections);
        }
    }

    [Theory]
    [InlineData("VALUE")]
    [InlineData("<BASE64>")]
    [InlineData("x<BASE64>")]
    [InlineData("<SHIFTED>")]
    [InlineData("<HEX>")]
    [InlineData("<SPACED>")]
    [InlineData("<LINES>")]
    [InlineData("<UPPER>")]
    public async Task Echoed_header_value_is_redacted_in_any_encoding(string form)
    {
        const string token = "9f3Kq7LmZ2xW8rTn";
        const string value = $"Bearer {token}";
        var bytes = Encoding.UTF8.GetBytes(value);
        var echo = form
            .Replace("VALUE", value, StringComparison.Ordinal)
            .Replace("<BASE64>", Convert.ToBase64String(bytes), StringComparison.Ordinal)
            .Replace("<SHIFTED>", Convert.ToBase64String([(byte)'{', .. bytes, (byte)'}']), StringComparison.Ordinal)
            .Replace("<HEX>", Convert.ToHexStringLower(bytes), StringComparison.Ordinal)
            .Replace("<SPACED>", string.Join(' ', token.ToCharArray()), StringComparison.Ordinal)
            .Replace("<LINES>", string.Join('\n', token.Chunk(5).Select(c => new string(c))), StringComparison.Ordinal)
            .Replace("<UPPER>", token.ToUpperInvariant(), StringComparison.Ordinal);
        await using var endpoint = new RawEndpoint(
            $"HTTP/1.1 500 Oops\r\nContent-Length: {echo.Length + 8}\r\n\r\nyou: {echo} ok");
        var excerpt = (await Posting.PostAsync(endpoint.Url, authorization: value)).Excerpt;
        Assert.Contains("[secret]", excerpt, StringComparison.Ordinal);
        Assert.StartsWith("you: ", excerpt, StringComparison.Ordinal);
        Assert.EndsWith(" ok", excerpt, StringComparison.Ordinal);
        Assert.True(excerpt.Length < "you: [secret] ok".Length + 16, excerpt);
    }

    [Theory]
    [InlineData("the password is open-sesame-42 today")]
    [InlineData("hello user-7:open-sesame-42")]
    public async Task Decoded_Basic_credentials_are_redacted(string echo)
    {
        var value = $"Basic {Convert.ToBase64String("user-7:open-sesame-42"u8)}";
        await using var endpoint = new RawEndpoint($"HTTP/1.1 500 Oops\r\nContent-Length: {echo.Length}\r\n\r\n{echo}");
        Assert.DoesNotContain("sesame", (await Posting.PostAsync(endpoint.Url, authorization: value)).Excerpt, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Ordinary_response_is_shown_unchanged()
    {
        const string body = "The Bearer scheme is not accepted here, see https://example.com/documentation";
        await using var endpoint = new RawEndpoint($"HTTP/1.1 500 Oops\r\nContent-Length: {body.Length}\r\n\r\n{body}");
        Assert.Equal(body, (await Posting.PostAsync(endpoint.Url, authorization: "Bearer 9f3Kq7LmZ2xW8rTn")).Excerpt);
    }

    [Theory]
    [InlineData(true, 200)]
    [InlineData(false, 96)]
    public async Task Hanging_endpoints_do_not_block_others_on_the_same_host(bool areKnown, int hanging)
    {
        await using var endpoint = new RawEndpoint(async (stream, stop) =>
        {
            await Task.Delay(Timeout.Infinite, stop);
            await stream.FlushAsync(stop);
        });
        await using var well = new RawEndpoint(Ok);
        using var client = Posting.Poster(60_000);
        using var limiter = new DeliveryLimiter(256, 32, TimeProvider.System, new FakeProcessorLoad());
        using var queue = new PostQueue(client, limiter, new(), TimeProvider.System, throwIfPaused: null);
        for (var i = 0; i < hanging; i++)
        {
            queue.Enqueue(Posting.Request(endpoint.Url), Posting.Now, isAfterTimeout: areKnown, static _ => { });
        }

        await Eventually.TrueAsync(() => endpoint.Requests.Count >= 8, "the hanging endpoints hold their permits");
        var others = Enumerable.Range(0, 100).Select(_ => Posting.Begin(queue, Posting.Request(well.Url), Posting.Now.AddMinutes(1)).Completion);
        var results = await Task.WhenAll(others).WaitAsync(TimeSpan.FromSeconds(40));
        Assert.All(results, r => Assert.Equal(Outcome.Delivered, r!.Outcome));
        var expected = areKnown ? 8 : hanging;
        await Eventually.TrueAsync(() => endpoint.Connections >= expected, "the endpoint has accepted every connection");
        Assert.Equal(expected, endpoint.Connections);
    }
}
