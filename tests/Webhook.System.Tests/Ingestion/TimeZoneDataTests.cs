using System.Net;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Ingestion;

public sealed class TimeZoneDataTests
{
    [Fact]
    [Trait("Category", "Gate")]
    public async Task Node_that_cannot_read_a_time_zone_asks_for_a_retry()
    {
        Linux.Require("TZDIR");
        using var zones = new TempFolder();
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        using var node = new NodeProcess(new NodeSetup { Environment = new Dictionary<string, string> { ["TZDIR"] = zones.Path } });
        await node.StartAsync();
        await node.CreateSubscriptionAsync("acme", endpoint.Url);

        await AssertAsync("Europe/Berlin", HttpStatusCode.ServiceUnavailable, "tzdata");

        Directory.CreateDirectory(Path.Combine(zones.Path, "Europe"));
        Install("Europe/London");
        // .NET reports an empty file as it reports a lack of file handles.
        await File.WriteAllBytesAsync(Path.Combine(zones.Path, "Europe/Berlin"), []);
        await AssertAsync("Europe/Berlin", HttpStatusCode.ServiceUnavailable, "open file limit");
        await AssertAsync("Europe/Nowhere", HttpStatusCode.UnprocessableEntity, "time zone");

        Install("Europe/Berlin");
        await AssertAsync("Europe/Berlin", HttpStatusCode.Accepted, "accepted");

        void Install(string zone) => File.Copy($"/usr/share/zoneinfo/{zone}", Path.Combine(zones.Path, zone), overwrite: true);

        async Task AssertAsync(string zone, HttpStatusCode status, string word)
        {
            using var content = JsonContent.Create(new
            {
                user = new { id = "1", name = "Ann" },
                lesson = new { id = "2", title = "Safety" },
                completed_at = $"2020-03-01 10:00:00 {zone}",
            });
            content.Headers.Add("Idempotency-Key", "attempt-1");
            using var response = await node.Api.PostAsync(new Uri("/v1/subscriptions/acme/events", UriKind.Relative), content);
            Assert.Equal(status, response.StatusCode);
            Assert.Contains(word, await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        }
    }
}
