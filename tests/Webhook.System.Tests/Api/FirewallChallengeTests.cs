using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;

namespace Webhook.Tests.Api;

[Trait("Category", "Gate")]
public sealed class FirewallChallengeTests
{
    private const string ReaderKey = "reader-key-of-this-test";
    private const string Path = "/v1/subscriptions/customer-1";
    private const string Challenge = "HTTP/1.1 202 Accepted\r\nSG-Captcha: challenge\r\nContent-Length: 6\r\n\r\nechoed";
    private const string Accepted = "HTTP/1.1 202 Accepted\r\nContent-Length: 0\r\n\r\n";

    [Fact]
    public async Task Events_stay_queued_behind_a_bot_check_and_every_view_names_the_firewall()
    {
        var response = Challenge;
        await using var endpoint = new RawEndpoint(
            (stream, stop) => stream.WriteAsync(Encoding.ASCII.GetBytes(Volatile.Read(ref response)), stop).AsTask());
        using var folder = new TempFolder();
        await using var node = await ApiNode.StartAsync(
            folder,
            [
                .. KeyedNode.Keys, "--Webhook:Delivery:Interval=00:00:00.2",
                "--Webhook:ApiKeys:2:Name=monitor", $"--Webhook:ApiKeys:2:Key={ReaderKey}", "--Webhook:ApiKeys:2:Role=reader",
            ]);
        UseKey(KeyedNode.OperatorKey);
        await node.CreateAsync("customer-1", $"{endpoint.Url}");
        await node.SendAsync("customer-1", "event-1");
        var view = await node.AwaitAsync("customer-1", v => v.GetProperty("phase").ValueEquals("Suspended"), "the retries end");
        Assert.Equal((0, 1), (view.GetProperty("delivered").GetInt32(), view.GetProperty("undelivered").GetInt32()));
        Assert.Equal("suspended", view.GetProperty("problems")[0].GetProperty("kind").GetString());
        AssertNamesFirewall(await node.OkAsync(HttpMethod.Post, $"{Path}/test"));

        UseKey(ReaderKey);
        AssertNamesFirewall((await node.GetAsync(Path)).GetProperty("retry"));
        foreach (var query in new[] { "", "?failed=true" })
        {
            var attempts = await node.GetAsync($"{Path}/attempts{query}");
            AssertNamesFirewall(attempts);
            Assert.DoesNotContain("echoed", $"{attempts}", StringComparison.Ordinal);
        }

        await Eventually.TrueAsync(
            async () => $"{await node.GetAsync("/v1/subscriptions")}".Contains("SiteGround", StringComparison.Ordinal),
            "the list names the firewall");

        UseKey(KeyedNode.OperatorKey);
        Volatile.Write(ref response, Accepted);
        await node.SendAsync("customer-1", "event-2");
        view = await node.AwaitAsync("customer-1", v => v.GetProperty("delivered").GetInt32() == 2, "both events are delivered");
        Assert.Equal("healthy", view.GetProperty("status").GetString());
        AssertNamesFirewall(view.GetProperty("outages"));

        void UseKey(string key) => node.Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", key);
    }

    private static void AssertNamesFirewall(JsonElement json) =>
        Assert.Contains("SiteGround", $"{json}", StringComparison.Ordinal);
}
