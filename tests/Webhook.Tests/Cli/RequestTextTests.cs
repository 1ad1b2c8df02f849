using System.Text;
using Microsoft.AspNetCore.Http;
using Webhook.Cli.Sample;

namespace Webhook.Tests.Cli;

public sealed class RequestTextTests
{
    [Theory]
    [InlineData("Authorization", "Bearer hidden", "Authorization: Bearer ********")]
    [InlineData("Authorization", "hidden words", "Authorization: ********")]
    [InlineData("X-Anything", "hidden", "X-Anything: ********")]
    [InlineData("webhook-key", "hidden", "webhook-key: ********")]
    [InlineData("Webhook-Id", "event-1", "Webhook-Id: event-1")]
    public async Task Only_the_webhooks_own_headers_are_shown_unmasked(string name, string value, string expected)
    {
        var text = await FormatAsync("{}", request => request.Headers[name] = value);
        Assert.Contains(expected, text, StringComparison.Ordinal);
        Assert.DoesNotContain("hidden", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Query_values_are_masked() => Assert.Contains(
        "/hook?sig=********&********&******** ",
        await FormatAsync("{}", request => request.QueryString = new("?sig=hidden&hidden&hidden==")), StringComparison.Ordinal);

    [Theory]
    [InlineData("""{"score":2.50,"name":"Zo\u00eb"}""", "\"score\": 2.50,")]
    [InlineData("not JSON \u001b[2J", "not JSON \\u001b[2J")]
    [InlineData("\"\\ud800\"", "\"\\ud800\"")]
    public async Task Any_body_is_shown_and_is_safe_for_a_terminal(string body, string expected) =>
        Assert.Contains(expected, await FormatAsync(body), StringComparison.OrdinalIgnoreCase);

    [Fact]
    public async Task An_oversized_body_is_left_out_with_a_note() =>
        Assert.Contains("not shown", await FormatAsync(new string('x', RequestText.MaxBodyBytes + 1)), StringComparison.Ordinal);

    private static Task<string> FormatAsync(string body, Action<HttpRequest>? change = null)
    {
        var request = new DefaultHttpContext().Request;
        (request.Method, request.Path, request.Body) = ("POST", "/hook", new MemoryStream(Encoding.UTF8.GetBytes(body)));
        request.Protocol = "HTTP/1.1";
        change?.Invoke(request);
        return RequestText.ReadAsync(request, CancellationToken.None);
    }
}
