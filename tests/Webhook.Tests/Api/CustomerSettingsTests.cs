using System.Net;
using System.Text;
using System.Text.Json;
using Webhook.Delivery;
using Webhook.Domain;

namespace Webhook.Tests.Api;

/// <summary>Custom headers, payload transformations and generated signing secrets, from the API to the delivery.</summary>
public sealed class CustomerSettingsTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private const string Secret = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";

    private readonly ApiNode _node = shared.Node;

    [Fact]
    public async Task Headers_and_transformation_change_the_POST_and_only_names_of_headers_are_shown()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        var stored = await PutAsync("later-1", new
        {
            callback_url = endpoint.Url,
            secret = Secret,
            headers = new Dictionary<string, string?> { ["X-Api-Key"] = " hush-1 ", ["X-Tenant"] = "Zoë" },
            transformation = " {learner: user.id, score: score_percent} ",
            contact_email = "webhooks@example.com",
        });
        Assert.Equal(["X-Api-Key", "X-Tenant"], Names(stored));
        Assert.Equal("{learner: user.id, score: score_percent}", stored.GetProperty("transformation").GetString());
        Assert.Equal("webhooks@example.com", stored.GetProperty("contact_email").GetString());
        Assert.DoesNotContain("hush", stored.GetRawText(), StringComparison.Ordinal);

        await _node.SendAsync("later-1", "event-1");
        await endpoint.CountAsync(1);
        var post = endpoint.All[0];
        Assert.Equal("""{"learner":"1","score":100.0}""", Encoding.UTF8.GetString(post.Body));
        Assert.Equal("hush-1", post.Headers["X-Api-Key"]);
        Assert.Equal(
            WebhookSignature.Sign(
                [new Secret(Secret)], "event-1", long.Parse(post.Headers["webhook-timestamp"], null), post.Body),
            post.Headers["webhook-signature"]);

        // Headers are changed or removed by case-insensitive name; other headers are kept.
        stored = await PutAsync(
            "later-1",
            new
            {
                headers = new Dictionary<string, string?> { ["x-api-key"] = null, ["X-More"] = "1", ["X-Tenant"] = "" },
                transformation = "",
                contact_email = (string?)null
            });
        Assert.Equal(["X-More"], Names(stored));
        Assert.False(stored.TryGetProperty("transformation", out _));
        Assert.False(stored.TryGetProperty("contact_email", out _));
        await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/later-1/test");
        Assert.Equal(PostBody.Encode(SampleLesson.Payload).ToArray(), endpoint.All[1].Body);
        Assert.Equal(
            ("1", false, false),
            (endpoint.All[1].Headers["X-More"], endpoint.All[1].Headers.ContainsKey("X-Api-Key"),
                endpoint.All[1].Headers.ContainsKey("X-Tenant")));
        Assert.False((await PutAsync("later-1", new { headers = (object?)null })).TryGetProperty("headers_set", out _));
    }

    [Theory]
    [InlineData("{content: join(' ', [user.ext_uid, 'completed', lesson.title])}", "The transformation fails for events that have only the required fields")]
    [InlineData("{learner: user.ext_uid, course: lesson.title, score: score_percent}", "the transformation sends null as learner, score.")]
    [InlineData("{learner: user.id, course: lesson.titel}", "Did you mean lesson.title?")]
    [InlineData("{learner: user.id, score: score_percent || `0`}", null)]
    [InlineData("score_percent >= lesson.retake_score && @ || null", "Use the filter setting")]
    public async Task Transformation_that_needs_optional_fields_or_acts_as_a_filter_gets_a_warning(string transformation, string? warning)
    {
        await _node.CreateAsync("sparse-1", "http://127.0.0.1:9/hook");
        var stored = await PutAsync("sparse-1", new { transformation });
        Assert.Equal(warning is not null, stored.TryGetProperty("warning", out var said));
        Assert.Contains(warning ?? "", warning is null ? "" : said.GetString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"headers":{"Host":"x"}}""", "headers", "Host")]
    [InlineData("""{"headers":{"connection":"close"}}""", "headers", "connection")]
    [InlineData("""{"headers":{"Content-Type":"text/plain"}}""", "headers", "Content-Type")]
    [InlineData("""{"headers":{"Transfer-Encoding":"chunked"}}""", "headers", "Transfer-Encoding")]
    [InlineData("""{"headers":{"Webhook-Id":"1"}}""", "headers", "Webhook-Id")]
    [InlineData("""{"headers":{"Expires":"0"}}""", "headers", "Expires")]
    [InlineData("""{"headers":{"Authorization":"Bearer hush"}}""", "headers", "authorization field")]
    [InlineData("""{"headers":{"X-Api-Key:":"hush"}}""", "headers", "colon")]
    [InlineData("""{"headers":{"X-Api-Key":"hush\r\nX-Other: 1"}}""", "headers", "U+000D")]
    [InlineData("""{"headers":{"X-Api-Key":7}}""", "headers", "X-Api-Key")]
    [InlineData("""{"headers":{"X-A":"1","x-a":"2"}}""", "headers", "twice")]
    [InlineData("""{"headers":["X-Api-Key"]}""", "headers", "Expected an object")]
    [InlineData("""{"headers":{"A":"1","B":"1","C":"1","D":"1","E":"1","F":"1","G":"1","H":"1","I":"1","J":"1","K":"1"}}""", "headers", "limit is 10")]
    [InlineData("""{"transformation":"{id: user.id"}""", "transformation", "Unexpected end")]
    [InlineData("""{"transformation":"user.nickname"}""", "transformation", "sample")]
    [InlineData("""{"transformation":"lesson.id == '7' && @ || null"}""", "transformation", "filter")]
    [InlineData("""{"filter":"score_percent >= 80"}""", "filter", "backticks")]
    [InlineData("""{"filter":"score_percent"}""", "filter", "Write a condition")]
    [InlineData("""{"filter":"score_percent >= `80` && @"}""", "filter", "an object")]
    [InlineData("""{"filter":"starts_with(user.custom_fields.Team, 'A')"}""", "filter", "default")]
    [InlineData("""{"filter":true}""", "filter", "string")]
    [InlineData("""{"contact_email":"Zoë <zoe@example.com>"}""", "contact_email", "single email address")]
    [InlineData("""{"contact_email":"a@example.com, b@example.com"}""", "contact_email", "single email address")]
    [InlineData("""{"contact_email":"a@example.com\nBcc: b@example.com"}""", "contact_email", "single email address")]
    public async Task Invalid_setting_is_rejected_with_its_field_name_and_without_its_value(string change, string field, string text)
    {
        await PutAsync("later-2", new { callback_url = "https://example.com" });
        var (status, problem) = await _node.CallAsync(HttpMethod.Put, "/v1/subscriptions/later-2", change);
        Assert.Equal((HttpStatusCode.UnprocessableEntity, field), (status, problem.GetProperty("field").GetString()));
        Assert.Contains(text, problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
        Assert.DoesNotContain("hush", problem.GetRawText(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Event_whose_transformation_fails_is_parked_unsent_and_delivered_after_a_fix()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await PutAsync("later-3", new { callback_url = endpoint.Url, transformation = "user.custom_fields.\"Custom Field Name\"" });
        const string plain = """{"user":{"id":"1","name":"Sample"},"lesson":{"id":"1","title":"A"},"completed_at":"2015-04-28T14:36:24Z"}""";
        await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/later-3/events", plain, "event-1");
        await _node.SendAsync("later-3", "event-2");
        await endpoint.CountAsync(1);
        Assert.Equal("\"Custom Field Value\"", Encoding.UTF8.GetString(Assert.Single(endpoint.All).Body));
        var view = await _node.AwaitAsync("later-3", v => v.GetProperty("delivered").GetInt64() == 1, "the other event is delivered");
        Assert.Equal((1, "Idle"), (view.GetProperty("parked").GetInt32(), view.GetProperty("phase").GetString()));
        var attempt = (await _node.GetAsync("/v1/subscriptions/later-3/events/event-1")).GetProperty("attempts")[0];
        Assert.Equal("TransformationFailed", attempt.GetProperty("outcome").GetString());
        Assert.Contains("selects nothing", attempt.GetProperty("error").GetString(), StringComparison.Ordinal);

        await PutAsync("later-3", new { transformation = "user.name" });
        await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/later-3/replay", """{"all":true}""");
        await endpoint.CountAsync(2);
        Assert.Equal("\"Sample\"", Encoding.UTF8.GetString(endpoint.All[1].Body));
    }

    [Fact]
    public async Task Rotated_secret_is_shown_once_and_the_old_secret_still_signs()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await PutAsync("later-4", new { callback_url = endpoint.Url });
        var first = await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/later-4/secret");
        Assert.Equal(JsonValueKind.Null, first.GetProperty("previous_secret_until").ValueKind);
        var second = await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/later-4/secret");
        Assert.InRange(second.GetProperty("previous_secret_until").GetDateTimeOffset() - DateTimeOffset.UtcNow, TimeSpan.FromHours(23), TimeSpan.FromHours(24));
        await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/later-4/test");
        var post = Assert.Single(endpoint.All);
        Secret[] secrets = [.. new[] { second, first }.Select(answer => new Secret(answer.GetProperty("secret").GetString()!))];
        Assert.Equal(
            WebhookSignature.Sign(secrets, post.WebhookId, long.Parse(post.Headers["webhook-timestamp"], null), post.Body),
            post.Headers["webhook-signature"]);
        Assert.DoesNotContain("whsec_", (await _node.GetAsync("/v1/subscriptions/later-4")).GetRawText(), StringComparison.Ordinal);

        Assert.Equal(HttpStatusCode.NotFound, (await _node.CallAsync(HttpMethod.Post, "/v1/subscriptions/nobody/secret")).Status);
        await _node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/later-4");
        Assert.Equal(HttpStatusCode.Conflict, (await _node.CallAsync(HttpMethod.Post, "/v1/subscriptions/later-4/secret")).Status);
    }

    [Fact]
    public async Task A_preview_shows_the_sample_or_a_real_event_and_sends_nothing()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await PutAsync("later-5", new { callback_url = endpoint.Url });
        const string real = """{"user":{"id":"7","name":"Zoë"},"lesson":{"id":"1","title":"A"},"completed_at":"2015-04-28T14:36:24Z"}""";
        await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/later-5/events", real, "event-1");
        await _node.AwaitAsync("later-5", v => v.GetProperty("delivered").GetInt64() == 1, "the event is delivered");
        Assert.Equal("""{"n":"Sample Sampleson"}""", (await PreviewAsync(new { transformation = "{n: user.name}" })).GetProperty("result").GetRawText());
        Assert.Equal("""["Zoë"]""", (await PreviewAsync(new { transformation = "[user.name]", @event = "event-1" })).GetProperty("result").GetRawText());
        Assert.Equal("7", (await PreviewAsync(new { @event = "event-1" })).GetProperty("result").GetProperty("user").GetProperty("id").GetString());
        var wrong = await PreviewAsync(new { transformation = "user.name)" });
        Assert.Equal((JsonValueKind.Null, 10), (wrong.GetProperty("result").ValueKind, wrong.GetProperty("position").GetInt32()));
        Assert.NotEmpty(wrong.GetProperty("error").GetString()!);
        Assert.Single(endpoint.All);

        const string path = "/v1/subscriptions/later-5/preview";
        Assert.Equal(HttpStatusCode.NotFound, (await _node.CallAsync(HttpMethod.Post, path, """{"event":"event-2"}""")).Status);
        Assert.Equal(HttpStatusCode.UnprocessableEntity, (await _node.CallAsync(HttpMethod.Post, path, """{"transformation":7}""")).Status);
        Assert.Equal(
            HttpStatusCode.UnprocessableEntity,
            (await _node.CallAsync(
                HttpMethod.Post, path, JsonSerializer.Serialize(new { transformation = new string('a', 5_000) }))).Status);

        Task<JsonElement> PreviewAsync(object body) => _node.OkAsync(HttpMethod.Post, path, JsonSerializer.Serialize(body));
    }

    [Fact]
    public async Task The_deepest_result_is_saved_previewed_and_delivered()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        var transformation = $"{Nest("`1`", 50)} | {Nest("@", 51)}";

        await PutAsync("deep-1", new { callback_url = endpoint.Url, transformation });
        await _node.SendAsync("deep-1", "event-1");
        await _node.AwaitAsync("deep-1", view => view.GetProperty("delivered").GetInt64() == 1, "the event is delivered");
        var (code, output, _) = await CommandRunner.RunAsync(
            "subscription", "preview", "deep-1", "--transformation", transformation, "--url", $"{_node.Http.BaseAddress}");

        Assert.Equal((0, Nest("1", 101)), (code, string.Concat(output.Split())));

        static string Nest(string text, int levels) => $"{new string('[', levels)}{text}{new string(']', levels)}";
    }

    private static IEnumerable<string?> Names(JsonElement view) => view.GetProperty("headers_set").EnumerateArray().Select(name => name.GetString());

    private Task<JsonElement> PutAsync(string id, object change) => _node.OkAsync(HttpMethod.Put, $"/v1/subscriptions/{id}", JsonSerializer.Serialize(change));
}
