using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Webhook.Tests.Documentation;

/// <summary>Runs the samples that <c>docs/sending-over-http.md</c> lists.</summary>
public sealed partial class HttpSenderTests(SharedNode shared) : IClassFixture<SharedNode>
{
    [Theory]
    [InlineData("PHP")]
    [InlineData("Ruby")]
    [InlineData("Java")]
    [InlineData("Node.js")]
    [InlineData("Python")]
    public async Task Each_sample_retries_transient_errors_with_the_same_id_but_not_rejections(string language)
    {
        var subscription = $"http-{language.Replace(".", "-", StringComparison.Ordinal)}";
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await shared.Node.CreateAsync(subscription, endpoint.Url);
        await using var node = await FlakyNode.StartAsync(shared.Node);
        Assert.StartsWith("202 ", await RunAsync(language, subscription, node.Url), StringComparison.Ordinal);
        Assert.Equal(Enumerable.Repeat("attempt-9f2c41d7e85b4a06b3d1c7a0e64f58b2", 3), node.Keys);
        await endpoint.CountAsync(1);

        Assert.StartsWith("404 ", await RunAsync(language, "nobody", $"{node.Url}/"), StringComparison.Ordinal);
        Assert.Equal(4, node.Keys.Count);

        foreach (var wrong in (string[])[$"{shared.Node.Http.BaseAddress}v1", $"{node.Url}/status/401", $"{node.Url}/status/403"])
        {
            Assert.Contains("keep the event: 40", await RunAsync(language, subscription, wrong, false), StringComparison.Ordinal);
        }

        // A firewall's bot check returns 202 without a receipt.
        var challenged = await RunAsync(language, subscription, $"{node.Url}/status/202", succeeds: false);
        Assert.Contains("keep the event: 202", challenged, StringComparison.Ordinal);

        // Following the redirect would turn the POST into a GET.
        var redirected = await RunAsync(language, subscription, $"{node.Url}/moved", succeeds: false);
        Assert.Matches("keep the event: 301 .*/new/v1/subscriptions", redirected);
    }

    private static async Task<string> RunAsync(string language, string subscription, string url, bool succeeds = true)
    {
        var page = Repository.Read("docs", "sending-over-http.md");
        var sample = Sample().Matches(page).Single(match => match.Groups["language"].Value == language);
        using var folder = new TempFolder();
        await File.WriteAllTextAsync(
            Path.Combine(folder.Path, sample.Groups["file"].Value),
            Repository.Read("docs", sample.Groups["path"].Value).Replace("customer-1", subscription, StringComparison.Ordinal));
        File.Copy(Repository.PathOf("docs", "lesson.json"), Path.Combine(folder.Path, "lesson.json"));
        var command = sample.Groups["command"].Value.Split(' ');
        var (code, output, error) = await CommandRunner.RunProgramAsync(
            command[0], folder.Path, "", command[1..], ("WEBHOOK_URL", url), ("WEBHOOK_KEY", "any"));
        Assert.True((code == 0) == succeeds, output + error);
        return output + error;
    }

    [GeneratedRegex(@"^\| (?<language>\S+) \| \[`(?<file>.+?)`\]\((?<path>.+?)\) \| `(?<command>.+?)` \|$", RegexOptions.Multiline)]
    private static partial Regex Sample();

    /// <summary>Drops the first connection, returns 503 for the second request, and forwards the rest to a real node.</summary>
    private sealed class FlakyNode : LoopbackServer
    {
        private FlakyNode(ApiNode node) => Routes.MapPost("/v1/subscriptions/{id}/events", async (HttpContext context, string id) =>
        {
            using var reader = new StreamReader(context.Request.Body);
            var body = await reader.ReadToEndAsync();
            var key = context.Request.Headers["Idempotency-Key"].ToString();
            Keys.Enqueue(key);
            switch (Keys.Count)
            {
                case 1:
                    context.Abort();
                    break;
                case 2:
                    context.Response.Headers.RetryAfter = 0.ToString(CultureInfo.InvariantCulture);
                    context.Response.StatusCode = (int)HttpStatusCode.ServiceUnavailable;
                    break;
                default:
                    var (status, response) = await node.CallAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/events", body, key);
                    context.Response.StatusCode = (int)status;
                    await context.Response.WriteAsync($"{response}");
                    break;
            }
        });

        public ConcurrentQueue<string> Keys { get; } = new();

        public string Url => Address;

        public static Task<FlakyNode> StartAsync(ApiNode node)
        {
            var flaky = new FlakyNode(node);
            flaky.Routes.MapPost("/status/{status}/{**rest}", (int status) => Results.StatusCode(status));
            flaky.Routes.MapPost("/moved/{**rest}", (string rest) => Results.Redirect($"{flaky.Url}/new/{rest}", true));
            return StartAsync(flaky);
        }
    }
}
