using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Webhook.Messages;

namespace Webhook.Tests.Api;

[HasSystemTests]
public sealed class EventApiTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private readonly ApiNode _node = shared.Node;

    [Fact]
    public async Task An_event_is_found_at_every_moment_of_its_delivery()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await _node.CreateAsync("polled-1", endpoint.Url);
        for (var number = 1; number <= 20; number++)
        {
            await _node.SendAsync("polled-1", $"event-{number}");
            await Task.WhenAll(PollAsync($"event-{number}"), PollAsync($"%23{number}"));
        }

        async Task PollAsync(string reference)
        {
            using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
            while ((await _node.GetAsync($"/v1/subscriptions/polled-1/events/{reference}")).GetProperty("state").GetString() != "delivered")
            {
                timeout.Token.ThrowIfCancellationRequested();
            }
        }
    }

    [Fact]
    public async Task Event_is_accepted_delivered_in_canonical_form_and_deduplicated()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await _node.CreateAsync("send-1", endpoint.Url);
        var payload = Encoding.UTF8.GetString(LessonPayload.Render(Lessons.Sample("send-1", "event-1")));
        var loose = payload.Replace(",", " ,\n ", StringComparison.Ordinal);
        var (status, receipt) = await _node.CallAsync(HttpMethod.Post, "/v1/subscriptions/send-1/events", loose, "event-1");
        Assert.Equal(HttpStatusCode.Accepted, status);
        Assert.Equal("""{"event_id":"event-1","receipt":"accepted"}""", receipt.GetRawText());
        await endpoint.CountAsync(1);
        Assert.Equal(payload, Encoding.UTF8.GetString(endpoint.All[0].Body));
        Assert.Equal("duplicate", (await _node.SendAsync("send-1", "event-1")).GetProperty("receipt").GetString());
        var other = payload.Replace("Sampleson", "Other", StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.Conflict, (await _node.CallAsync(HttpMethod.Post, "/v1/subscriptions/send-1/events", other, "event-1")).Status);
    }

    [Fact]
    public async Task Reformatted_event_is_a_duplicate_and_its_id_may_be_quoted()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await _node.CreateAsync("spelling-1", endpoint.Url);
        var receipts = new List<string?>();
        foreach (var payload in new[]
        {
            """{"user":{"id":"7","name":"Ann","email":""},"lesson":{"id":"12","title":"Fire safety"},"score_percent":97.5,"completed_at":"2026-01-05T10:00:00Z"}""",
            "\uFEFF"
            + """{"completed_at":"2026-01-05 10:00:00 UTC","assigned_at":"0000-00-00 00:00:00","score_percent":"97.5","lesson":{"id":12,"title":"Fire safety"},"user":{"id":7,"name":"Ann"}}""",
        })
        {
            var (status, receipt) = await _node.CallAsync(HttpMethod.Post, "/v1/subscriptions/spelling-1/events", payload, "\"event-1\"");
            Assert.Equal(HttpStatusCode.Accepted, status);
            Assert.Equal("event-1", receipt.GetProperty("event_id").GetString());
            receipts.Add(receipt.GetProperty("receipt").GetString());
        }

        Assert.Equal(["accepted", "duplicate"], receipts);
    }

    [Theory]
    [InlineData("{}", "event-1", HttpStatusCode.UnprocessableEntity, "user")]
    [InlineData("{", "event-1", HttpStatusCode.UnprocessableEntity, "")]
    [InlineData("{}", "", HttpStatusCode.UnprocessableEntity, "Idempotency-Key")]
    [InlineData("{}", null, HttpStatusCode.UnprocessableEntity, "Idempotency-Key")]
    [InlineData("{}", "with space", HttpStatusCode.UnprocessableEntity, "Idempotency-Key")]
    public async Task Invalid_event_is_rejected_with_the_field_name(string body, string? eventId, HttpStatusCode expected, string field)
    {
        var id = $"invalid-{Guid.NewGuid():N}";
        await _node.CreateAsync(id, "https://example.com/hook");
        var (status, problem) = await _node.CallAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/events", body, eventId);
        Assert.Equal(expected, status);
        Assert.Equal(field, problem.GetProperty("field").GetString());
    }

    [Fact]
    public async Task As_in_a_batch_an_unknown_subscription_is_reported_before_an_invalid_payload()
    {
        var (status, problem) = await _node.CallAsync(HttpMethod.Post, "/v1/subscriptions/nobody/events", "{}", "event-1");
        Assert.Equal((HttpStatusCode.NotFound, "id"), (status, problem.GetProperty("field").GetString()));
    }

    [Fact]
    public async Task All_errors_in_an_event_are_reported_together_with_their_HTTP_field_names()
    {
        var (_, problem) = await _node.CallAsync(HttpMethod.Post, "/v1/subscriptions/no id/events", """{"lesson":{"id":"1"}}""", "with space");
        var detail = problem.GetProperty("detail").GetString();
        Assert.All(
            ["id", "Idempotency-Key", "user", "lesson.title", "completed_at"],
            field => Assert.Contains($" {field}: ", detail, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Event_for_an_unknown_subscription_is_404_and_an_oversized_event_is_413()
    {
        var payload = Encoding.UTF8.GetString(LessonPayload.Render(Lessons.Sample("nobody", "event-1")));
        var (unknown, _) = await _node.CallAsync(HttpMethod.Post, "/v1/subscriptions/nobody/events", payload, "event-1");
        Assert.Equal(HttpStatusCode.NotFound, unknown);
        foreach (var size in new[] { Limits.PayloadBytes, 5 * Limits.PayloadBytes })
        {
            var large = payload.Replace("A Sample Lesson", new string('x', size), StringComparison.Ordinal);
            var (status, problem) = await _node.CallAsync(HttpMethod.Post, "/v1/subscriptions/nobody/events", large, "event-1");
            Assert.Equal(HttpStatusCode.RequestEntityTooLarge, status);
            Assert.Contains("lesson.title; the limit is 65536", problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_full_queue_whose_endpoint_works_returns_Retry_After_unless_it_is_paused()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var node = await ApiNode.StartAsync("--Webhook:Delivery:OutboxLimit=1");
        await node.CreateAsync("full-2", endpoint.Url);
        await node.SendAsync("full-2", "event-1");
        await node.AwaitAsync("full-2", view => view.GetProperty("delivered").GetInt64() == 1, "the endpoint took one");
        endpoint.Answer = _ => 422;
        await node.SendAsync("full-2", "event-2");
        Assert.True(await RetryAfterAsync() >= TimeSpan.FromSeconds(1));

        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/full-2/pause");
        Assert.Null(await RetryAfterAsync());

        async Task<TimeSpan?> RetryAfterAsync()
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, "/v1/subscriptions/full-2/events")
            {
                Content = new ByteArrayContent(LessonPayload.Render(Lessons.Sample("full-2", "event-3")))
            };
            request.Content.Headers.ContentType = new("application/json");
            request.Headers.Add("Idempotency-Key", "event-3");
            using var response = await node.Http.SendAsync(request);
            Assert.Equal(HttpStatusCode.TooManyRequests, response.StatusCode);
            return response.Headers.RetryAfter?.Delta;
        }
    }

    [Fact]
    public async Task Full_queue_of_a_suspended_subscription_returns_429_and_resumes_delivery()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 500);
        await _node.CreateAsync("full-1", endpoint.Url);
        for (var i = 1; i <= 5; i++)
        {
            await _node.SendAsync("full-1", $"event-{i}");
        }

        await _node.AwaitAsync("full-1", v => v.GetProperty("phase").GetString() == "Suspended", "the subscription is suspended");
        var sent = endpoint.All.Count;
        endpoint.Answer = _ => 200;
        var payload = Encoding.UTF8.GetString(LessonPayload.Render(Lessons.Sample("full-1", "event-6")));
        Assert.Equal(HttpStatusCode.TooManyRequests, (await _node.CallAsync(HttpMethod.Post, "/v1/subscriptions/full-1/events", payload, "event-6")).Status);
        await _node.AwaitAsync("full-1", v => v.GetProperty("delivered").GetInt32() == 5, "all five are delivered");
        Assert.Equal(["event-1", "event-2", "event-3", "event-4", "event-5"], endpoint.All.Skip(sent).Select(r => r.WebhookId));
    }

    [Fact]
    public async Task A_refused_event_is_parked_after_four_refusals_shown_with_a_curl_command_and_replayed()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync(r => r.WebhookId == "event-1" ? 422 : 200);
        await _node.OkAsync(
            HttpMethod.Put,
            "/v1/subscriptions/park-1",
            JsonSerializer.Serialize(new { callback_url = endpoint.Url, authorization = "Bearer hush-2" }));
        // Queue both events first: on its own, the refused event would suspend the subscription within three seconds.
        await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/park-1/pause");
        await _node.SendAsync("park-1", "event-1");
        await _node.SendAsync("park-1", "event-2");
        await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/park-1/resume");
        await _node.AwaitAsync("park-1", v => v.GetProperty("parked").GetInt32() == 1, "the event is parked");
        var parked = Assert.Single((await _node.GetAsync("/v1/subscriptions/park-1/events?state=parked")).GetProperty("events").EnumerateArray());
        Assert.Equal(("event-1", 4), (parked.GetProperty("event_id").GetString(), parked.GetProperty("refusals").GetInt32()));

        var detail = await _node.GetAsync("/v1/subscriptions/park-1/events/event-1");
        Assert.Equal("Sample Sampleson", detail.GetProperty("payload").GetProperty("user").GetProperty("name").GetString());
        // The first refusal doesn't count if the endpoint accepted an event within the last interval: it may only be busy.
        var refused = detail.GetProperty("attempts").GetArrayLength();
        Assert.InRange(refused, 4, 5);
        Assert.StartsWith("curl -X POST ", detail.GetProperty("curl").GetString(), StringComparison.Ordinal);
        Assert.StartsWith("Invoke-WebRequest ", detail.GetProperty("powershell").GetString(), StringComparison.Ordinal);
        Assert.DoesNotContain("hush", detail.GetRawText(), StringComparison.Ordinal);

        endpoint.Answer = _ => 200;
        var replayed = await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/park-1/replay", """{"events":["event-1","event-9"]}""");
        Assert.Equal(1, replayed.GetProperty("queued").GetInt32());
        Assert.Equal("event-9", replayed.GetProperty("not_found")[0].GetString());
        await _node.AwaitAsync("park-1", v => v.GetProperty("delivered").GetInt32() == 2, "both are delivered");
        var attempts = (await _node.GetAsync("/v1/subscriptions/park-1/attempts")).GetProperty("attempts");
        Assert.Equal(refused + 2, attempts.GetArrayLength());
        Assert.Equal("Delivered", attempts[0].GetProperty("outcome").GetString());
    }

    [Fact]
    public async Task Events_that_a_transformation_fails_on_are_compared_with_delivered_ones()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await _node.OkAsync(
            HttpMethod.Put,
            "/v1/subscriptions/compare-1",
            JsonSerializer.Serialize(new { callback_url = endpoint.Url, transformation = "{score: abs(score_percent)}" }));
        foreach (var i in Enumerable.Range(1, 4))
        {
            await _node.SendAsync("compare-1", $"event-{i}");
        }

        const string WithoutScore =
            """{"user":{"id":"1","ext_uid":"7","name":"Ann"},"lesson":{"id":"1000","title":"A Sample Lesson"},"completed_at":"2026-01-05T10:00:00Z"}""";
        await _node.CallAsync(HttpMethod.Post, "/v1/subscriptions/compare-1/events", WithoutScore, "event-5");
        await _node.AwaitAsync("compare-1", v => v.GetProperty("parked").GetInt32() == 1, "the last one is parked");
        var compared = await _node.GetAsync("/v1/subscriptions/compare-1/comparison");
        Assert.Equal((1, 4), (compared.GetProperty("refused").GetInt32(), compared.GetProperty("accepted").GetInt32()));
        Assert.Contains(
            "The parked event has no score_percent.",
            compared.GetProperty("differences").EnumerateArray().Select(d => d.GetProperty("text").GetString()));
    }

    [Fact]
    [SystemTest]
    public async Task A_lesson_is_not_blamed_once_other_lessons_get_the_same_response()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var node = await ApiNode.StartAsync();
        await node.CreateAsync("compare-2", endpoint.Url);
        await SendAsync("before", 10, lesson: 100);
        await node.AwaitAsync("compare-2", v => v.GetProperty("delivered").GetInt32() == 10, "all are delivered");
        endpoint.Answer = _ => 404;
        await SendAsync("class", 5, lesson: 900);
        await Eventually.TrueAsync(IsBlamedAsync, "only one lesson is refused");
        await SendAsync("other", 1, lesson: 100);
        await Eventually.TrueAsync(async () => endpoint.All.Any(post => post.WebhookId == "other-0") && !await IsBlamedAsync(), "the lesson is cleared");

        async Task<bool> IsBlamedAsync() =>
            (await node.GetAsync("/v1/subscriptions/compare-2/comparison")).GetRawText().Contains("lesson.id", StringComparison.Ordinal);

        async Task SendAsync(string prefix, int count, int lesson)
        {
            var payload = $$"""{"user":{"id":"1","name":"Ann"},"lesson":{"id":"{{lesson}}","title":"Safety"},"completed_at":"2026-01-05T10:00:00Z"}""";
            for (var i = 0; i < count; i++)
            {
                await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/compare-2/events", payload, $"{prefix}-{i}");
            }
        }
    }

    [Fact]
    public async Task Delivered_events_are_listed_and_replayed_by_id_and_by_time_range()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await _node.CreateAsync("again-1", endpoint.Url);
        var begin = DateTimeOffset.UtcNow;
        for (var i = 1; i <= 3; i++)
        {
            await _node.SendAsync("again-1", $"event-{i}");
        }

        await _node.AwaitAsync("again-1", v => v.GetProperty("delivered").GetInt32() == 3, "three are delivered");
        var delivered = (await _node.GetAsync("/v1/subscriptions/again-1/events?state=delivered")).GetProperty("events");
        Assert.Equal(["event-3", "event-2", "event-1"], delivered.EnumerateArray().Select(e => e.GetProperty("event_id").GetString()!));
        var detail = await _node.GetAsync("/v1/subscriptions/again-1/events/event-2");
        Assert.Equal("delivered", detail.GetProperty("state").GetString());

        await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/again-1/replay", """{"events":["event-2"]}""");
        await endpoint.CountAsync(4);
        Assert.Equal("event-2", endpoint.All[3].WebhookId);
        await _node.AwaitAsync("again-1", v => v.GetProperty("delivered").GetInt32() == 4, "the replayed one is delivered");
        var listed = (await _node.GetAsync("/v1/subscriptions/again-1/events?state=delivered")).GetProperty("events");
        Assert.Equal(["event-2", "event-3", "event-1"], listed.EnumerateArray().Select(e => e.GetProperty("event_id").GetString()!));
        Assert.Equal(delivered[1].GetProperty("accepted_at").GetString(), listed[0].GetProperty("accepted_at").GetString());
        Assert.Equal(2, (await _node.GetAsync("/v1/subscriptions/again-1/events/event-2")).GetProperty("attempts").GetArrayLength());

        var replayed = await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/again-1/replay", JsonSerializer.Serialize(new { since = begin }));
        Assert.Equal(3, replayed.GetProperty("queued").GetInt32());
        await endpoint.CountAsync(7);
        Assert.Equal(endpoint.All[0].Body, endpoint.All[4].Body);
    }

    [Fact]
    public async Task Events_in_all_states_are_searchable_and_paged_and_a_dry_run_counts_a_replay()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await _node.CreateAsync("find-1", endpoint.Url);
        var begin = DateTimeOffset.UtcNow;
        await SendAsync("event-1", "Ann Ander");
        await SendAsync("event-2", "Ben Best");
        await _node.AwaitAsync("find-1", v => v.GetProperty("delivered").GetInt32() == 2, "two are delivered");
        await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/find-1/pause");
        await SendAsync("event-3", "Ann Other");
        await SendAsync("event-4", "Ben Best");
        Assert.Equal(["event-3 undelivered", "event-1 delivered"], await FindAsync("state=all&search=ann"));
        Assert.Equal(["event-1 delivered"], await FindAsync("state=all&search=ander@example.com"));
        Assert.Equal(["event-2 delivered", "event-1 delivered"], await FindAsync("state=delivered&search=WÉLD"));
        Assert.Equal(["event-3 undelivered", "event-4 undelivered", "event-2 delivered", "event-1 delivered"], await FindAsync("state=all&limit=1"));
        Assert.Equal(["event-3 undelivered", "event-4 undelivered"], await FindAsync("search="));
        Assert.Empty(await FindAsync($"state=all&until={begin.ToOffset(TimeSpan.FromHours(2)):O}"));
        Assert.Empty(await FindAsync("state=deferred"));
        Assert.Empty(await FindAsync($"state=all&search={new string('x', 1_024)}"));
        var (status, problem) = await _node.CallAsync(HttpMethod.Get, $"/v1/subscriptions/find-1/events?search={new string('x', 1_025)}");
        Assert.Equal((HttpStatusCode.UnprocessableEntity, "search"), (status, problem.GetProperty("field").GetString()));

        var counted = await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/find-1/replay", JsonSerializer.Serialize(new { since = begin, dry_run = true }));
        Assert.Equal(2, counted.GetProperty("queued").GetInt32());
        Assert.Equal(2, (await _node.GetAsync("/v1/subscriptions/find-1")).GetProperty("undelivered").GetInt32());

        Task SendAsync(string id, string name) => _node.OkAsync(
            HttpMethod.Post,
            "/v1/subscriptions/find-1/events",
            JsonSerializer.Serialize(new
            {
                user = new { id = "7", name, email = $"{name.Split(' ')[1]}@example.com" },
                lesson = new { id = "12", title = "Welding" },
                completed_at = "2026-01-05T10:00:00Z"
            }),
            id);

        async Task<List<string>> FindAsync(string query)
        {
            var found = new List<string>();
            for (var after = ""; ;)
            {
                var page = await _node.GetAsync($"/v1/subscriptions/find-1/events?{query}{after}");
                found.AddRange(page.GetProperty("events").EnumerateArray().Select(e => $"{e.GetProperty("event_id")} {e.GetProperty("state")}"));
                if (page.GetProperty("next").ValueKind == JsonValueKind.Null)
                {
                    return found;
                }

                after = $"&after={page.GetProperty("next")}";
            }
        }
    }

    [Theory]
    [InlineData("since=yesterday", "since")]
    [InlineData("until=2026-01-05T10:00:00", "until")]
    [InlineData("state=lost", "state")]
    [InlineData("limit=0", "limit")]
    [InlineData("state=Parked", null)]
    [InlineData("since=2026-01-05t10:00:00z&until=2026-01-06t10:00:00.5z", null)]
    [InlineData("since=2026-01-05%2010:00:00%2B02:00&until=2026-01-06%2010:00:00%20UTC", null)]
    [InlineData("state=all&after=-7", null)]
    [InlineData("state=delivered&after=9223372036854775807", null)]
    public async Task Invalid_search_names_the_field_and_no_other_search_fails(string query, string? field)
    {
        await _node.CreateAsync("find-2", "http://127.0.0.1:9/hook");
        var (status, problem) = await _node.CallAsync(HttpMethod.Get, $"/v1/subscriptions/find-2/events?{query}");
        Assert.Equal(field is null ? HttpStatusCode.OK : HttpStatusCode.UnprocessableEntity, status);
        Assert.Equal(field, problem.TryGetProperty("field", out var named) ? named.GetString() : null);
    }

    [Theory]
    [InlineData("""{"since":" "}""", "since")]
    [InlineData("""{"since":"2026-01-05T10:00:00Z","until":7}""", "until")]
    [InlineData("""{"since":"2026-01-05T10:00:00Z","dry_run":"yes"}""", "dry_run")]
    [InlineData("""{"all":true,"dry_run":true}""", "dry_run")]
    [InlineData("""{"since":"2026-01-05T10:00:00Z","only_filtered":"yes"}""", "only_filtered")]
    [InlineData("""{"all":true,"only_filtered":true}""", "only_filtered")]
    [InlineData("""{"since":"2026-01-05T10:00:00Z","dryrun":true}""", "dryrun")]
    [InlineData("""{"since":"2026-01-05T10:00:00Z","until":"2026-01-05T10:00:00Z"}""", "until")]
    public async Task Invalid_replay_names_the_field(string body, string field)
    {
        await _node.CreateAsync("find-3", "http://127.0.0.1:9/hook");
        var (status, problem) = await _node.CallAsync(HttpMethod.Post, "/v1/subscriptions/find-3/replay", body);
        Assert.Equal((HttpStatusCode.UnprocessableEntity, field), (status, problem.GetProperty("field").GetString()));
    }

    [Theory]
    [InlineData("""{"events":null,"all":true,"since":null,"until":null,"dry_run":false}""")]
    [InlineData("""{"events":null,"all":null,"since":"2026-01-05T10:00:00Z","until":null,"dry_run":null}""")]
    public async Task Replay_treats_null_fields_as_missing(string body)
    {
        await _node.CreateAsync("find-4", "http://127.0.0.1:9/hook");
        Assert.Equal(0, (await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/find-4/replay", body)).GetProperty("queued").GetInt32());
    }

    [Fact]
    public async Task Curl_command_is_signed_with_the_subscriptions_secret()
    {
        var key = RandomNumberGenerator.GetBytes(32);
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        var settings = new { callback_url = endpoint.Url, secret = $"whsec_{Convert.ToBase64String(key)}" };
        await _node.OkAsync(HttpMethod.Put, "/v1/subscriptions/signed-curl", JsonSerializer.Serialize(settings));
        await _node.SendAsync("signed-curl", "event-1");
        await endpoint.CountAsync(1);

        var curl = (await _node.GetAsync("/v1/subscriptions/signed-curl/events/event-1")).GetProperty("curl").GetString()!;

        var timestamp = Regex.Match(curl, @"webhook-timestamp: (\d+)").Groups[1].Value;
        byte[] signed = [.. Encoding.UTF8.GetBytes($"event-1.{timestamp}."), .. endpoint.All[0].Body];
        var signature = Convert.ToBase64String(HMACSHA256.HashData(key, signed));
        Assert.Contains($"'webhook-signature: v1,{signature}'", curl, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Curl_command_includes_custom_headers_and_the_transformed_payload()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        var settings = new
        {
            callback_url = endpoint.Url,
            headers = new Dictionary<string, string> { ["X-Api-Key"] = "of-the-customer" },
            transformation = "user.{who: name}"
        };
        await _node.OkAsync(HttpMethod.Put, "/v1/subscriptions/shaped-1", JsonSerializer.Serialize(settings));
        await _node.OkAsync(
            HttpMethod.Post,
            "/v1/subscriptions/shaped-1/events",
            """{"user":{"id":"7","name":"Ann"},"lesson":{"id":"12","title":"Annealing"},"completed_at":"2026-01-05T10:00:00Z"}""",
            "event-1");
        await _node.AwaitAsync("shaped-1", v => v.GetProperty("delivered").GetInt32() == 1, "it is delivered");
        var curl = (await _node.GetAsync("/v1/subscriptions/shaped-1/events/event-1")).GetProperty("curl").GetString();
        Assert.Contains(" -H 'X-Api-Key: <your value>' ", curl, StringComparison.Ordinal);
        Assert.EndsWith($" --data-binary '{Encoding.UTF8.GetString(endpoint.All[0].Body)}'", curl, StringComparison.Ordinal);

        var sent = (await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/shaped-1/test")).GetProperty("request");
        Assert.Contains("X-Api-Key: [secret]", sent.GetProperty("headers").EnumerateArray().Select(h => $"{h.GetProperty("name")}: {h.GetProperty("value")}"));
    }

    [Fact]
    public async Task Dropped_event_is_deleted_permanently()
    {
        await _node.CreateAsync("drop-1", "http://127.0.0.1:9/hook");
        await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/drop-1/pause");
        await _node.SendAsync("drop-1", "event-1");
        await _node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/drop-1/events/event-1");
        Assert.Equal(0, (await _node.GetAsync("/v1/subscriptions/drop-1")).GetProperty("undelivered").GetInt32());
        Assert.Equal(HttpStatusCode.NotFound, (await _node.CallAsync(HttpMethod.Delete, "/v1/subscriptions/drop-1/events/event-1")).Status);
        Assert.Equal(HttpStatusCode.NotFound, (await _node.CallAsync(HttpMethod.Get, "/v1/subscriptions/drop-1/events/event-1")).Status);
    }

    [Fact]
    public async Task Test_delivery_reports_its_outcome_and_leaves_queue_and_retry_state_unchanged()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 503);
        await _node.CreateAsync("test-1", endpoint.Url);
        var report = await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/test-1/test");
        Assert.Equal(("Failed", 503), (report.GetProperty("outcome").GetString(), report.GetProperty("status").GetInt32()));
        var post = Assert.Single(endpoint.All);
        Assert.Equal("true", post.Headers["webhook-test"]);
        Assert.Equal(Encoding.UTF8.GetString(post.Body), report.GetProperty("request").GetProperty("body").GetString());
        Assert.Equal("HTTP/1.1 503 Service Unavailable", report.GetProperty("response").GetProperty("start_line").GetString());
        var view = await _node.GetAsync("/v1/subscriptions/test-1");
        Assert.Equal(("Idle", JsonValueKind.Null), (view.GetProperty("phase").GetString(), view.GetProperty("retry").ValueKind));
    }
}
