using System.Text;
using System.Text.Json;
using Webhook.Domain;

namespace Webhook.Tests.Delivery;

/// <summary>The transcript of a test's request and response.</summary>
public sealed class TranscriptTests
{
    private const string Authorization = "Bearer hush+hush/42=?";
    private const string Secret = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";

    [Fact]
    public async Task Transcript_shows_the_raw_request_with_secrets_masked()
    {
        await using var endpoint = new RawEndpoint(
            "HTTP/1.1 422 Unprocessable Content\r\nX-Reason: none\r\nContent-Length: 8\r\n\r\nno\nthank");
        using var poster = Posting.Poster();
        var result = await poster.PostAsync(
            Posting.Request(endpoint.Url, Authorization, isTest: true, Secret), CancellationToken.None);
        var (request, response) = (result.Transcript!.Request!, result.Transcript.Response!);
        var shown = string.Join(
            "\r\n", [request.StartLine, .. request.Headers.Select(h => $"{h.Name}: {h.Value}"), "", request.Body]);
        var sent = Encoding.UTF8.GetString(Assert.Single(endpoint.Requests));
        Assert.Equal(sent.Replace(Authorization, "[secret]", StringComparison.Ordinal), shown);
        Assert.Equal(("HTTP/1.1 422 Unprocessable Content", "no\nthank"), (response.StartLine, response.Body));
        Assert.Contains(new HttpHeaderText("X-Reason", "none"), response.Headers);
    }

    [Theory]
    [InlineData("Bearer hush+hush/42=?")]
    [InlineData("{\"authorization\":\"Bearer hush\\u002Bhush/42=?\"}")]
    [InlineData("<html><body>Bearer <b>hush&#x2B;hush</b>/42=?</body></html>")]
    [InlineData("Bearer%20hush%2Bhush%2F42%3D%3F")]
    [InlineData("QmVhcmVyIGh1c2graHVzaC80Mj0/")]
    public async Task Echoed_secrets_are_redacted(string body)
    {
        await using var endpoint = new RawEndpoint(
            $"HTTP/1.1 200 OK\r\nX-Got: {Authorization}\r\nX-Key: {Secret}\r\nContent-Length: {body.Length}\r\n\r\n{body}");
        using var poster = Posting.Poster();
        var result = await poster.PostAsync(
            Posting.Request(endpoint.Url, Authorization, isTest: true, Secret), CancellationToken.None);
        Assert.Equal("X-Got", result.Transcript!.Response!.Headers[0].Name);
        var all = JsonSerializer.Serialize(result);
        Assert.DoesNotContain("hush", all, StringComparison.OrdinalIgnoreCase);
        Assert.DoesNotContain(Secret[6..20], all, StringComparison.Ordinal);
        Assert.DoesNotContain("h1c2gr", all, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Transcript_has_no_request_without_a_connection_and_exists_only_for_tests()
    {
        using var poster = Posting.Poster();
        var closed = new RawEndpoint("");
        var url = closed.Url;
        await closed.DisposeAsync();
        var failed = await poster.PostAsync(Posting.Request(url, Authorization, isTest: true), CancellationToken.None);
        Assert.Equal(new HttpTranscript(null, null), failed.Transcript);
        await using var endpoint = new RawEndpoint("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
        Assert.Null((await poster.PostAsync(Posting.Request(endpoint.Url), CancellationToken.None)).Transcript);
    }
}
