using System.Net;
using System.Text;
using System.Text.Json;

namespace Webhook.Tests.Subscriptions.Retention;

/// <summary>Delivery statements, built from both records and summaries.</summary>
[Trait("Category", "Gate")]
public sealed class StatementTests : IAsyncLifetime, IDisposable
{
    private const string Id = "shop-1";

    private static readonly TimeSpan Later = TimeSpan.FromDays(5);

    private readonly TempFolder _folder = new();
    private ScriptedEndpoint _endpoint = null!;
    private ApiNode _node = null!;

    public async Task InitializeAsync()
    {
        _endpoint = await ScriptedEndpoint.StartAsync(r => r.WebhookId.StartsWith("bad", StringComparison.Ordinal) ? 422 : 200);
        _node = await ApiNode.StartAsync(_folder, "--Webhook:Delivery:Interval=00:00:00.2", "--Webhook:Delivery:Retries=0");
        await _node.CreateAsync(Id, _endpoint.Url);
    }

    public async Task DisposeAsync()
    {
        await _node.DisposeAsync();
        await _endpoint.DisposeAsync();
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Statement_lists_every_event_after_payloads_expire_and_only_numbers_for_erased_learners()
    {
        foreach (var (eventId, learner) in new[] { ("0012", "ann"), ("bad-1", "ben"), ("mar-12", "ben"), ("gone", "ben"), ("1E5", "ann") })
        {
            if (eventId == "gone")
            {
                await _node.AwaitAsync(Id, v => v.GetProperty("delivered").GetInt32() == 2 && v.GetProperty("parked").GetInt32() == 1, "all are done");
                await _node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{Id}/pause");
            }

            await SendAsync(eventId, learner);
        }

        await _node.OkAsync(HttpMethod.Delete, $"/v1/subscriptions/{Id}/events/gone");
        string[] expected =
        [
            "1,=\"0012\",delivered",
            "2,=\"bad-1\",parked",
            "3,=\"mar-12\",delivered",
            "4,,removed",
            "5,=\"1E5\",undelivered",
        ];
        await Eventually.TrueAsync(async () => expected.SequenceEqual(await LinesAsync()), "what was dropped is removed");
        await Eventually.TrueAsync(async () => (await ReadAsync()).Contains("\n4,,,,removed", StringComparison.Ordinal), "only its number is left");

        await _node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{Id}/resume");
        await _node.AwaitAsync(Id, v => v.GetProperty("delivered").GetInt32() == 3, "the last is delivered");
        expected[4] = "5,=\"1E5\",delivered";
        var times = await ReadAsync();
        await LaterSweep.RunAsync(_node, Later);
        Assert.Equal(HttpStatusCode.NotFound, (await _node.CallAsync(HttpMethod.Get, $"/v1/subscriptions/{Id}/events/0012")).Status);
        Assert.Equal(expected, await LinesAsync());
        Assert.Equal(times.Split('\n').Order(StringComparer.Ordinal), (await ReadAsync()).Split('\n').Order(StringComparer.Ordinal));

        // Later events are merged into the same summary while it is small.
        await SendAsync("more", "ben");
        await _node.AwaitAsync(Id, v => v.GetProperty("delivered").GetInt32() == 4, "one more is delivered");
        await LaterSweep.RunAsync(_node, Later + TimeSpan.FromDays(1));
        expected = [.. expected, "6,=\"more\",delivered"];
        Assert.Equal(expected, await LinesAsync());

        var erased = await _node.OkAsync(HttpMethod.Post, "/v1/erasures", """{"email":"ANN@example.com"}""");
        Assert.Equal(
            ["0012", "1E5"],
            erased.GetProperty("events").EnumerateArray().Select(e => e.GetProperty("event_id").GetString())
                .Order(StringComparer.Ordinal));
        (expected[0], expected[4]) = ("1,,delivered", "5,,delivered");
        Assert.Equal(expected, await LinesAsync());

        // The parked event keeps its own record.
        await LaterSweep.RunAsync(_node, TimeSpan.FromDays(100));
        Assert.Equal(["2,=\"bad-1\",parked"], await LinesAsync());
    }

    [Fact]
    public async Task Statement_CSV_is_available_from_dashboard_API_and_CLI_and_invalid_times_are_rejected()
    {
        await SendAsync("-1", "ann");
        await _node.AwaitAsync(Id, v => v.GetProperty("delivered").GetInt32() == 1, "it is delivered");
        var month = (await _node.GetAsync($"/v1/subscriptions/{Id}/events/-1")).GetProperty("accepted_at").GetDateTimeOffset();
        using var page = await _node.Http.GetAsync(
            new Uri($"/subscriptions/{Id}/statement/{month.Year}/{month.Month}", UriKind.Relative));
        var bytes = await page.Content.ReadAsByteArrayAsync();
        Assert.Equal(Encoding.UTF8.GetPreamble(), bytes[..3]);
        Assert.Equal("text/csv", page.Content.Headers.ContentType?.MediaType);
        var disposition = page.Content.Headers.ContentDisposition;
        Assert.Equal("attachment", disposition?.DispositionType);
        Assert.Equal($"statement-{Id}-{month.Year}-{month.Month:00}.csv", disposition?.FileName);
        var text = Encoding.UTF8.GetString(bytes[3..]);
        const string time = @"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d";
        Assert.Matches(
            $"^number,event id,accepted \\(UTC\\),delivered \\(UTC\\),state\r\n1,\"=\"\"-1\"\"\",{time},{time},delivered\r\n$",
            text);
        Assert.Equal(text, (await ReadAsync()).TrimStart('\uFEFF'));
        var (code, output, _) = await CommandRunner.RunAsync("event", "statement", Id, "--url", $"{_node.Http.BaseAddress}");
        Assert.Equal((0, text.ReplaceLineEndings()), (code, output.TrimStart('\uFEFF').ReplaceLineEndings()));

        var (status, problem) = await _node.CallAsync(
            HttpMethod.Get, $"/v1/subscriptions/{Id}/statement?since=2026-03-02T00:00:00Z&until=2026-03-01T00:00:00Z");
        Assert.Equal((HttpStatusCode.UnprocessableEntity, "until"), (status, problem.GetProperty("field").GetString()));
        Assert.Equal(
            HttpStatusCode.NotFound, (await _node.CallAsync(HttpMethod.Get, "/v1/subscriptions/nobody/statement")).Status);
    }

    private Task<JsonElement> SendAsync(string eventId, string learner) => _node.OkAsync(
        HttpMethod.Post, $"/v1/subscriptions/{Id}/events",
        $$$"""{"user":{"id":"{{{learner}}}","name":"{{{learner}}}","email":"{{{learner}}}@example.com"},"lesson":{"id":"2","title":"T"},"completed_at":"2026-01-02T03:04:05Z"}""",
        eventId);

    private Task<string> ReadAsync() => _node.Http.GetStringAsync(new Uri($"/v1/subscriptions/{Id}/statement", UriKind.Relative));

    /// <summary>Number, id and state of each event, by number.</summary>
    private async Task<List<string>> LinesAsync() =>
    [
        .. (await ReadAsync()).Split("\r\n", StringSplitOptions.RemoveEmptyEntries).Skip(1)
            .Select(line => line.Split(','))
            .Select(cells =>
                $"{cells[0]},{(cells[1].Length == 0 ? "" : cells[1][1..^1].Replace("\"\"", "\"", StringComparison.Ordinal))},{cells[4]}")
            .Order(StringComparer.Ordinal),
    ];
}
