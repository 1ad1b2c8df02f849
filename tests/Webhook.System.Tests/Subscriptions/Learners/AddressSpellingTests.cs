using System.Net;
using System.Text.Json;
using Webhook.Persistence;
using Webhook.Tests.Subscriptions.Retention;

namespace Webhook.Tests.Subscriptions.Learners;

public sealed class AddressSpellingTests
{
    private static readonly (string Stored, string Pasted)[] Addresses =
    [
        ("o'brien@example.com", "O\u2019Brien@example.com"),
        ("d\u2019arcy@example.com", "d'arcy@example.com"),
        ("ann+lms@example.com", "mailto:ann%2Blms@example.com?subject=Erase%20me"),
        ("bob+lms@example.com", "bob%2Blms@example.com"),
        ("alexandra.zo\u00eb@x.io", "alexandra.zoe\u0308@x.io"),
        ("alexandra.rene\u0301e@x.io", "alexandra.ren\u00e9e@x.io"),
    ];

    public static TheoryData<string> Providers => [.. DatabaseProvider.All];

    [Theory]
    [MemberData(nameof(Providers))]
    [Trait("Category", "Gate")]
    public async Task Another_spelling_finds_and_erases_payloads_and_the_hashes_of_summaries_and_rejections(string provider)
    {
        var database = provider == DatabaseProvider.Sqlite ? null : await EmptyDatabase.CreateOnServerAsync(provider);
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var node = await ApiNode.StartAsync(
            database is null ? [] : [$"--Webhook:Persistence:Provider={provider}", $"--Webhook:Persistence:ConnectionString={database.ConnectionString}"]);
        await node.CreateAsync("acme", endpoint.Url);
        await SendAsync("summarized");
        await LaterSweep.RunAsync(node, TimeSpan.FromDays(5));
        await SendAsync("delivered");
        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/acme/pause");
        await SendAsync("queued");
        await SendAsync("rejected");
        await Eventually.TrueAsync(
            async () => (await node.GetAsync("/v1/subscriptions/acme/rejections")).GetProperty("rejections").GetArrayLength() == Addresses.Length,
            "the rejections are stored");

        foreach (var (i, (stored, pasted)) in Addresses.Index())
        {
            string[] expected = [$"delivered-{i}", $"queued-{i}", $"rejected-{i}", $"summarized-{i}"];
            Assert.Equal(expected, await CallAsync("/v1/learners/search", pasted));
            Assert.Equal(expected, await CallAsync("/v1/erasures", pasted));
            Assert.Empty(await CallAsync("/v1/learners/search", stored));
        }

        async Task SendAsync(string kind)
        {
            foreach (var (i, (stored, _)) in Addresses.Index())
            {
                var payload = new
                {
                    user = new { id = $"{i}", name = "A", email = stored },
                    lesson = new { id = "1", title = "B" },
                    completed_at = kind == "rejected" ? "?" : "2026-01-01T00:00:00Z"
                };
                var (status, _) = await node.CallAsync(HttpMethod.Post, "/v1/subscriptions/acme/events", JsonSerializer.Serialize(payload), $"{kind}-{i}");
                Assert.Equal(kind == "rejected" ? HttpStatusCode.UnprocessableEntity : HttpStatusCode.Accepted, status);
            }

            await node.AwaitAsync(
                "acme",
                view => view.GetProperty("undelivered").GetInt32() == 0 || view.GetProperty("phase").GetString() == "Paused",
                "all are delivered");
        }

        async Task<List<string>> CallAsync(string path, string email)
        {
            List<string> eventIds = [];
            string? after = null;
            do
            {
                var page = await node.OkAsync(HttpMethod.Post, path, JsonSerializer.Serialize(new { email, after }));
                eventIds.AddRange(page.GetProperty("events").EnumerateArray().Select(e => e.GetProperty("event_id").GetString()!));
                after = page.GetProperty("next").GetString();
            }
            while (after is not null);

            return [.. eventIds.Order(StringComparer.Ordinal)];
        }
    }
}
