using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Webhook.Delivery;
using Webhook.Domain;
using Webhook.Harness.Databases;

namespace Webhook.Tests.Delivery;

/// <summary>The curl and PowerShell commands that users copy. The curl command is run in a real shell.</summary>
[HasSystemTests]
public sealed partial class PostCommandTests
{
    private static readonly Secret Secret = new("whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw");

    [Theory]
    [SystemTest]
    [InlineData("/hook")]
    [InlineData("")]
    [InlineData("/hook[1-3]/{a,b}?ids[]=7&ids[]=8")]
    [InlineData("/a/..%2f/../b/./c//d")]
    [InlineData("/it's/$HOME/`id`?price=$5&q=$(id)!&w=\"a\"")]
    [InlineData("/Zoë ✓?q=%c3%a9|\\")]
    public async Task Curl_command_sends_the_same_signed_request_as_a_delivery(string path)
    {
        await using var endpoint = new RawEndpoint("HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: close\r\n\r\n");
        var url = $"http://127.0.0.1:{endpoint.Port}{path}";
        using var poster = Posting.Poster();
        await poster.PostAsync(Posting.Request(new Uri(url)) with { Number = 8, CompleteUntil = 6 }, CancellationToken.None);

        // The last character would reverse the rest of the line in a terminal.
        const string payload = "{\"name\":\"Zoë O'Neil $HOME `id` \\\\ \u202E\"}";
        var command = new PostCommand(url, ["Authorization"], [Secret], "event-1", (8, 6), payload, Posting.Now)
            .Curl.Replace(PostCommand.Placeholder, "Bearer a b", StringComparison.Ordinal);
        Assert.DoesNotContain('\u202E', command);
        var output = await ToolRun.OfAsync("sh", "-c", command).WaitAsync(TimeSpan.FromMinutes(2));
        Assert.StartsWith("HTTP/1.1 200 OK", output, StringComparison.Ordinal);

        var (own, byHand) = (Lines(endpoint.Requests[0]), Lines(endpoint.Requests[1]));
        Assert.Equal(own[..2], byHand[..2]);
        // A firewall that filters by headers must treat both requests alike.
        Assert.Equal(HeadersOf(own).Append("Authorization: Bearer a b").Order(StringComparer.Ordinal), HeadersOf(byHand).Order(StringComparer.Ordinal));
        var body = byHand[^1];
        Assert.Equal(
            System.Text.Json.JsonElement.Parse(payload).GetProperty("name").GetString(),
            System.Text.Json.JsonElement.Parse(body).GetProperty("name").GetString());
        Assert.Contains(
            $"webhook-signature: {WebhookSignature.Sign([Secret], "event-1", Posting.Now.ToUnixTimeSeconds(), Encoding.UTF8.GetBytes(body))}",
            byHand);
    }

    [Theory]
    [InlineData("{\"name\":\"Zoë O'Neil $HOME `id` \\\\ \u202E ‘a’ ‚b‛\"}")]
    [InlineData("''")]
    public void PowerShell_command_has_the_same_request_and_escapes_all_quotes(string name)
    {
        // A body over 64 KiB in ASCII is sent unescaped, including typographic quotes, which end a PowerShell string.
        foreach (var payload in new[]
        {
            JsonSerializer.Serialize(name),
            $"\"{name.Replace("\"", "", StringComparison.Ordinal).Replace("\\", "", StringComparison.Ordinal)}{new string('‘', 12_000)}\""
        })
        {
            var command = new PostCommand(
                "https://example.com/it's?a=$b&c=%2F", ["Authorization", "X-It's"], [Secret], "event-1", (8, 6), payload,
                Posting.Now);
            var texts = PowerShellText().Matches(command.PowerShell).Select(text => PowerShellQuotes().Replace(text.Groups[1].Value, "$1")).ToList();
            Assert.Equal("https://example.com/it's?a=$b&c=%2F", texts[0]);
            Assert.Equal(
                ["Authorization", PostCommand.Placeholder, "X-It's", PostCommand.Placeholder],
                texts.SkipWhile(text => text != "Authorization").Take(4));
            Assert.EndsWith($"--data-binary '{texts[^1].Replace("'", "'\\''", StringComparison.Ordinal)}'", command.Curl, StringComparison.Ordinal);
            // Only parameter names and punctuation remain outside the strings.
            Assert.Matches(@"^[\w\s=;:@{}()\[\].`-]*$", PowerShellText().Replace(command.PowerShell, ""));
        }
    }

    [Fact]
    public void Host_without_an_ASCII_form_is_kept_as_registered() =>
        Assert.Contains(
            "'https://xn--a\uFFFD.example/hook'",
            new PostCommand("https://xn--a\uFFFD.example/hook", [], [], "event-1", (8, 6), "{}", Posting.Now).Curl,
            StringComparison.Ordinal);

    /// <summary>All headers except those derived from the body.</summary>
    private static IEnumerable<string> HeadersOf(string[] request) =>
        request[1..^2].Where(
            line => !line.StartsWith("Content-Length", StringComparison.Ordinal)
                && !line.StartsWith("webhook-signature", StringComparison.Ordinal));

    /// <summary>Matches a single-quoted PowerShell string. Four characters count as quotes, and doubling escapes them.</summary>
    [GeneratedRegex("['‘’‚‛]((?:[^'‘’‚‛]|['‘’‚‛]{2})*)['‘’‚‛]")]
    private static partial Regex PowerShellText();

    [GeneratedRegex("(['‘’‚‛])['‘’‚‛]")]
    private static partial Regex PowerShellQuotes();

    private static string[] Lines(byte[] request) => Encoding.UTF8.GetString(request).Split("\r\n");
}
