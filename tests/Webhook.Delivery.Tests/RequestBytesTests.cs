using System.Text;
using CsCheck;
using Webhook.Delivery;
using Webhook.Domain;
using Webhook.Messages;

namespace Webhook.Tests.Delivery;

public sealed class RequestBytesTests
{
    private const string Ok = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n";

    [Theory]
    [InlineData("Basic dXNlcjpwYXNz")]
    [InlineData("  spaced  ")]
    [InlineData("Zoë ✓")]
    [InlineData("Bearer a,b;c=\"d\"")]
    [InlineData("a")]
    [InlineData(null)]
    public async Task Request_matches_the_expected_bytes(string? authorization)
    {
        await using var endpoint = new RawEndpoint(Ok);
        var payload = LessonPayload.Render(Lessons.Sample("customer-1", "event-1"));
        using var poster = Posting.Poster();
        var request = Posting.Request(new Uri(endpoint.Url, "?a=b%20c"), authorization) with { Payload = payload, Number = 8, CompleteUntil = 6 };
        var result = await poster.PostAsync(request, CancellationToken.None);
        Assert.True(result.Outcome == Outcome.Delivered, result.ToString());

        var version = typeof(WebhookHttpClient).Assembly.GetName().Version!.ToString(3);
        var expected =
            $"POST /hook?a=b%20c HTTP/1.1\r\nHost: 127.0.0.1:{endpoint.Port}\r\nAccept: application/json, */*;q=0.5\r\nUser-Agent: Webhook.Actors/{version}\r\n"
            + (authorization is null ? "" : $"Authorization: {authorization}\r\n")
            + $"webhook-id: event-1\r\nwebhook-timestamp: 1614265330\r\nwebhook-sequence: 8\r\nwebhook-complete-until: 6\r\nContent-Type: application/json\r\nContent-Length: {payload.Length}\r\n\r\n"
            + """{"user":{"ext_uid":"1234567890","id":"1","name":"Sample Sampleson","email":"sample@example.com","custom_fields":{"Custom Field Name":"Custom Field Value"}},"lesson":{"id":"1000","title":"A Sample Lesson","retake_score":85},"score_percent":100.0,"started_at":"2015-04-28T14:36:22Z","completed_at":"2015-04-28T14:36:24Z","assigned_at":"2015-04-28T14:36:18Z","report_card_url":"https://example.com/report_cards/1"}""";
        Assert.Equal(expected, Encoding.UTF8.GetString(Assert.Single(endpoint.Requests)));
        Assert.Equal(Encoding.UTF8.GetBytes(expected), endpoint.Requests[0]);
    }

    [Theory]
    [InlineData("/hook/%7Etenant?sig=%c3%a9&x=%41", "/hook/%7Etenant?sig=%c3%a9&x=%41")]
    [InlineData("/a/%2E%2E/b", "/a/%2E%2E/b")]
    [InlineData("/a/../b/./c//d/", "/a/../b/./c//d/")]
    [InlineData("/;v=1/!$&'()*+,;=:@-._~?!$&'()*+,;=:@-._~/?", "/;v=1/!$&'()*+,;=:@-._~?!$&'()*+,;=:@-._~/?")]
    [InlineData("", "/")]
    [InlineData("?q=%7e", "/?q=%7e")]
    [InlineData("/%7E?q=a|b", "/%7E?q=a%7Cb")]
    [InlineData("/%7E/Zoë 1%", "/%7E/Zo%C3%AB%201%25")]
    public async Task A_URL_is_sent_as_it_was_registered(string registered, string sent)
    {
        await using var endpoint = new RawEndpoint(Ok);
        using var poster = Posting.Poster();
        await poster.PostAsync(Posting.Request(new Uri($"http://127.0.0.1:{endpoint.Port}{registered}")), CancellationToken.None);
        Assert.StartsWith(
            $"POST {sent} HTTP/1.1\r\nHost: 127.0.0.1:{endpoint.Port}\r\n",
            Encoding.UTF8.GetString(endpoint.Requests[0]),
            StringComparison.Ordinal);
    }

    [Fact]
    public void Invalid_URL_characters_are_percent_encoded_like_Uri_does()
    {
        var characters = Gen.Char.Where(c => c is not ('.' or '%' or '#') && !char.IsControl(c));
        characters.Array[0, 20].Select(c => new string(c)).Seeded().Sample(text =>
        {
            foreach (var start in new[] { "/a", "/a?b" })
            {
                // Uri would normalize only the first of these percent-encodings.
                var url = new Uri($"https://example.com/%7E{start}{text}z");
                Assert.Equal($"/%7E{url.PathAndQuery[2..]}", RequestTarget.From(url).PathAndQuery);
            }
        });
    }

    [Theory]
    [InlineData("{\"name\":\"Zoë Müller ✓ 😀\"}", "{\"name\":\"Zo\\u00eb M\\u00fcller \\u2713 \\ud83d\\ude00\"}", "application/json")]
    [InlineData("{\"name\":\"Anna\"}", "{\"name\":\"Anna\"}", "application/json")]
    public async Task Body_is_ASCII_so_that_the_receivers_charset_does_not_matter(string payload, string sent, string type)
    {
        await using var endpoint = new RawEndpoint(Ok);
        using var poster = Posting.Poster();
        const string Secret = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";
        await poster.PostAsync(Posting.Request(endpoint.Url, null, false, Secret) with { Payload = Encoding.UTF8.GetBytes(payload) }, CancellationToken.None);
        var lines = Encoding.UTF8.GetString(endpoint.Requests[0]).Split("\r\n");
        Assert.Equal(sent, lines[^1]);
        Assert.Contains($"Content-Type: {type}", lines);
        Assert.Contains($"webhook-signature: {WebhookSignature.Sign([new Secret(Secret)], "event-1", 1_614_265_330, Encoding.UTF8.GetBytes(sent))}", lines);
    }

    [Fact]
    public void A_body_that_would_be_too_long_in_ASCII_is_UTF_8_and_says_so()
    {
        var longest = Encoding.UTF8.GetBytes($"\"{new string('é', ((64 * 1024) - 2) / 6)}\"");
        Assert.Equal("application/json", PostBody.TypeOf(PostBody.Encode(longest).Span));
        var longer = Encoding.UTF8.GetBytes($"\"{new string('é', (64 * 1024 / 6) + 1)}\"");
        Assert.Equal(longer, PostBody.Encode(longer).ToArray());
        Assert.Equal("application/json; charset=utf-8", PostBody.TypeOf(longer));
    }

    [Fact]
    public async Task Test_and_signature_headers_are_sent()
    {
        await using var endpoint = new RawEndpoint(Ok);
        using var poster = Posting.Poster();
        await poster.PostAsync(Posting.Request(endpoint.Url, null, true, "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"), CancellationToken.None);
        var text = Encoding.UTF8.GetString(endpoint.Requests[0]);
        Assert.Contains("\r\nwebhook-test: true\r\n", text, StringComparison.Ordinal);
        Assert.Contains("\r\nwebhook-signature: v1,", text, StringComparison.Ordinal);
    }

    [Fact]
    public void The_signature_is_that_of_the_Standard_Webhooks_example()
    {
        var secret = new Secret("whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw");
        var signature = WebhookSignature.Sign([secret], "msg_p5jXN8AQM9LWM0D4loKWxJek", 1_614_265_330, """{"test": 2432232314}"""u8);
        Assert.Equal("v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=", signature);
        // With several signatures, the first is repeated at the end.
        Assert.Equal(
            $"{signature} {signature} {signature}",
            WebhookSignature.Sign([secret, secret], "msg_p5jXN8AQM9LWM0D4loKWxJek", 1_614_265_330, """{"test": 2432232314}"""u8));
    }

    [Fact]
    public async Task Connection_is_reused_after_a_complete_response_and_closed_after_a_truncated_one()
    {
        await using var endpoint = new RawEndpoint("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok");
        using var poster = Posting.Poster();
        for (var i = 0; i < 5; i++)
        {
            await poster.PostAsync(Posting.Request(endpoint.Url), CancellationToken.None);
        }

        Assert.Equal((5, 1), (endpoint.Requests.Count, endpoint.Connections));
        await using var verbose = new RawEndpoint($"HTTP/1.1 200 OK\r\nContent-Length: 100000\r\n\r\n{new string('x', 100_000)}");
        for (var i = 0; i < 2; i++)
        {
            Assert.Equal(Outcome.Delivered, (await poster.PostAsync(Posting.Request(verbose.Url), CancellationToken.None)).Outcome);
        }

        Assert.Equal(2, verbose.Connections);
    }
}
