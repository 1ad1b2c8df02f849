using System.Text;
using Webhook.Domain;

namespace Webhook.Tests.Delivery;

/// <summary>Which responses leave their connection usable for the next POST.</summary>
public sealed class KeptConnectionTests
{
    [Theory]
    [InlineData(200, 4_096, 1)]
    [InlineData(200, 12_000, 1)]
    [InlineData(200, 65_536, 1)]
    [InlineData(503, 65_536, 1)]
    [InlineData(200, 65_537, 3)]
    public async Task Response_of_up_to_64_KiB_keeps_its_connection(int status, int length, int connections)
    {
        await using var endpoint = new RawEndpoint(
            $"HTTP/1.1 {status} X\r\nContent-Length: {length}\r\n\r\n{new string('x', length)}");
        using var client = Posting.Poster();
        for (var i = 0; i < 3; i++)
        {
            var result = await Posting.PostAsync(client, endpoint.Url);
            Assert.Equal((status, new string('x', 256)), (result.Status, result.Excerpt));
        }

        Assert.Equal((3, connections), (endpoint.Requests.Count, endpoint.Connections));
    }

    [Fact]
    public async Task Chunked_response_keeps_its_connection_although_the_POST_does_not_wait_for_its_end()
    {
        var chunk = $"2000\r\n{new string('x', 0x2000)}\r\n";
        var start = $"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n{chunk}";
        using var ended = new SemaphoreSlim(0);
        await using var endpoint = new RawEndpoint(async (stream, stop) =>
        {
            await stream.WriteAsync(Encoding.ASCII.GetBytes(start), stop);
            await ended.WaitAsync(stop);
            await stream.WriteAsync(Encoding.ASCII.GetBytes($"{chunk}0\r\n\r\n"), stop);
        });
        using var client = Posting.Poster();

        await Eventually.TrueAsync(
            async () =>
            {
                Assert.Equal(Outcome.Delivered, (await Posting.PostAsync(client, endpoint.Url)).Outcome);
                ended.Release();
                return endpoint.Requests.Count >= endpoint.Connections + 3;
            },
            "three POSTs have reused a connection");
    }

    [Theory]
    [InlineData(204, "Content-Length: 11", 0, 4)]
    [InlineData(204, "content-length:11", 6_000, 4)]
    [InlineData(204, "Transfer-Encoding: chunked", 0, 4)]
    [InlineData(304, "Content-Length: 11", 0, 4)]
    [InlineData(204, "Content-Length: 0", 0, 1)]
    [InlineData(204, "X-Content-Length: 11", 0, 1)]
    [InlineData(204, "Server: nginx", 6_000, 1)]
    public async Task Response_that_must_have_no_body_loses_its_connection_only_if_it_announces_one(
        int status, string header, int cookieLength, int connections)
    {
        await using var endpoint = new RawEndpoint(
            $"HTTP/1.1 {status} X\r\nSet-Cookie: a={new string('x', cookieLength)}\r\n{header}\r\n\r\n");
        using var client = Posting.Poster();
        for (var i = 0; i < 4; i++)
        {
            Assert.Equal(status, (await Posting.PostAsync(client, endpoint.Url)).Status);
        }

        Assert.Equal((4, connections), (endpoint.Requests.Count, endpoint.Connections));
    }
}
