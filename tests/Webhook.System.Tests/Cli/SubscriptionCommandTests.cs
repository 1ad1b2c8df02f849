using Webhook.Messages;

namespace Webhook.Tests.Cli;

[Trait("Category", "Gate")]
public sealed class SubscriptionCommandTests(SharedNode shared) : IClassFixture<SharedNode>, IDisposable
{
    private const string Key = "operator-key-0123456789abcdef0123456789";

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task An_operator_creates_a_subscription_then_sends_diagnoses_and_replays_an_event()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync(r => r.WebhookId == "event-2" ? 200 : 422);
        await using var node = await ApiNode.StartAsync("--Webhook:Delivery:Retries=0");
        Assert.Contains(
            "callback_url",
            await OkAsync(node, "subscription", "set", "customer-1", "--callback-url", endpoint.Url, "--max-in-flight", "1"),
            StringComparison.Ordinal);
        var file = Path.Combine(_folder.Path, "event.json");
        await File.WriteAllBytesAsync(file, LessonPayload.Render(Lessons.Sample("customer-1", "event-1")));
        Assert.Matches(@"receipt +accepted", await OkAsync(node, "event", "send", "customer-1", file, "--id", "event-1"));
        Assert.Matches(@"receipt +duplicate", await OkAsync(node, "event", "send", "customer-1", file, "--id", "event-1"));

        // The endpoint accepts this event, so the refused event is eventually parked.
        await OkAsync(node, "event", "send", "customer-1", file, "--id", "event-2");
        await node.AwaitAsync("customer-1", view => view.GetProperty("parked").GetInt32() == 1, "the refused event is parked");

        var shown = "";
        await Eventually.TrueAsync(
            async () => (shown = await OkAsync(node, "subscription", "show", "customer-1"))
                .Contains("Refused", StringComparison.Ordinal),
            "the refusal is shown",
            seconds: 60);
        Assert.Matches(@"event-1\tRefused\t422", shown);
        var (code, output, _) = await RunAsync(node, "subscription", "test", "customer-1");
        Assert.Equal(1, code);
        Assert.Matches(@"outcome +Refused", output);

        Assert.Matches(@"\n> webhook-test: true\r?\n(.*\n)*< HTTP/1.1 422 ", output);

        Assert.Matches(
            @"event-1\tparked\tSample Sampleson\tsample@example.com\tA Sample Lesson\t1\t",
            await OkAsync(node, "event", "list", "customer-1", "--search", "SAMPLE@", "--state", "parked"));
        Assert.Matches(
            $"(?s)current URL.*curl -X POST -i -g --path-as-is '{endpoint.Url}' ",
            await OkAsync(node, "event", "show", "customer-1", "event-1"));

        endpoint.Answer = _ => 200;
        Assert.Matches(@"outcome +Delivered", await OkAsync(node, "subscription", "test", "customer-1"));
        Assert.Matches(@"phase +Paused", await OkAsync(node, "subscription", "pause", "customer-1"));
        var listed = "";
        // The subscription list is eventually consistent.
        await Eventually.TrueAsync(
            async () => (listed = await OkAsync(node, "subscription", "list", "--phase", "Paused"))
                .Contains("customer-1", StringComparison.Ordinal),
            "the list shows it as paused",
            seconds: 60);
        Assert.Matches(@"customer-1\t[a-z]+\t127\.0\.0\.1.*\tPaused", listed);
        Assert.Matches("customer-1", await OkAsync(node, "subscription", "list", "--host", endpoint.Url));
        Assert.DoesNotMatch("customer-1", await OkAsync(node, "subscription", "list", "--host", "27.0.0.1"));
        Assert.Matches(
            @"link  http://127\.0\.0\.1:\d+/link#[\w-]+\s+valid_until  \d",
            await OkAsync(node, "subscription", "link", "customer-1", "--valid-for", "01:00:00"));
        Assert.Contains("customer-1 were revoked", await OkAsync(node, "subscription", "unlink", "customer-1"), StringComparison.Ordinal);
        await OkAsync(node, "subscription", "resume", "customer-1");
        await OkAsync(node, "subscription", "replay", "customer-1", "--event", "event-1");
        await node.AwaitAsync("customer-1", view => view.GetProperty("delivered").GetInt64() == 2, "it is delivered after the replay");
        Assert.Matches(@"phase +Cancelled", await OkAsync(node, "subscription", "cancel", "customer-1"));
    }

    [Fact]
    public async Task Empty_standard_input_does_not_remove_a_secret()
    {
        var node = shared.Node;
        string[] set = ["subscription", "set", "no-input", "--url", node.Http.BaseAddress!.ToString()];
        Assert.Equal(
            0,
            (await CommandRunner.RunWithInputAsync(
                "Bearer a\n", [.. set, "--callback-url", "https://example.com/hook", "--authorization", "-"])).Code);
        foreach (var input in new[] { "", "\n", "\uFEFF\r\n" })
        {
            var (code, _, error) = await CommandRunner.RunWithInputAsync(input, [.. set, "--authorization", "-"]);
            Assert.Equal(1, code);
            Assert.StartsWith("--authorization: standard input was empty", error, StringComparison.Ordinal);
            Assert.True((await node.GetAsync("/v1/subscriptions/no-input")).GetProperty("authorization_set").GetBoolean());
        }

        Assert.Equal(0, (await CommandRunner.RunAsync([.. set, "--authorization", ""])).Code);
        Assert.False((await node.GetAsync("/v1/subscriptions/no-input")).GetProperty("authorization_set").GetBoolean());
    }

    [Fact]
    public async Task A_header_value_from_a_file_is_sent_without_the_byte_order_mark_and_the_line_break()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        var node = shared.Node;
        string[] set =
        [
            "subscription", "set", "from-file", "--url", node.Http.BaseAddress!.ToString(), "--callback-url", endpoint.Url,
            "--authorization", "-",
        ];
        Assert.Equal(0, (await CommandRunner.RunWithInputAsync("\uFEFFBearer abc\r\n", set)).Code);
        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/from-file/test");
        Assert.Equal("Bearer abc", Assert.Single(endpoint.All).Headers["Authorization"]);
        var (_, output, _) = await CommandRunner.RunWithInputAsync("Authorization: Bearer abc", set);
        Assert.Matches("warning +The header value starts with the header's name", output);
    }

    [Fact]
    public async Task Commands_set_headers_preview_a_transformation_and_generate_a_secret()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        var node = shared.Node;
        string[] url = ["--url", node.Http.BaseAddress!.ToString()];
        var (code, output, error) = await CommandRunner.RunWithInputAsync(
            "hush-1\nhush-2\n{name: user.name,\n id: user.id}\n",
            [
                "subscription", "set", "cli-shaped", "--callback-url", endpoint.Url, "--header", "X-Api-Key",
                "--header", "X-Other", "--header", "X-Tenant: 5", "--transformation", "-", .. url,
            ]);
        Assert.True(code == 0, error);
        Assert.Matches("headers_set +X-Api-Key, X-Other, X-Tenant", output);
        Assert.DoesNotContain("hush", output, StringComparison.Ordinal);
        Assert.Matches(
            "headers_set +X-Api-Key, X-Tenant",
            await OkAsync(
                node, "subscription", "set", "cli-shaped", "--header", "X-Other:", "--contact-email", "webhooks@example.com"));
        await OkAsync(node, "subscription", "test", "cli-shaped");
        var post = Assert.Single(endpoint.All);
        Assert.Equal(
            ("hush-1", "5", """{"name":"Sample Sampleson","id":"1"}"""),
            (post.Headers["X-Api-Key"], post.Headers["X-Tenant"], System.Text.Encoding.UTF8.GetString(post.Body)));

        Assert.Matches(
            "\"id\": \"1\"", await OkAsync(node, "subscription", "preview", "cli-shaped", "--transformation", "{id: user.id}"));
        await FailsAsync(node, "Character 8: ", "subscription", "preview", "cli-shaped", "--transformation", "user.id)");
        Assert.Matches("secret +whsec_", await OkAsync(node, "subscription", "secret", "cli-shaped"));
    }

    [Fact]
    public async Task Setting_a_URL_that_can_only_fail_prints_a_warning()
    {
        var node = shared.Node;
        Assert.Matches(
            @"warning +.*169\.254\.169\.254.* Webhook:Delivery:AllowedNetworks\.",
            await OkAsync(node, "subscription", "set", "cli-warn-1", "--callback-url", "http://169.254.169.254/latest"));
        Assert.DoesNotContain(
            "warning", await OkAsync(node, "subscription", "set", "cli-warn-2", "--callback-url", "https://example.com/hook"),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Errors_name_the_field_and_exit_with_1()
    {
        await using var node = await ApiNode.StartAsync("--Webhook:ApiKeys:0:Name=ops", $"--Webhook:ApiKeys:0:Key={Key}", "--Webhook:ApiKeys:0:Role=operator");
        await FailsAsync(node, "401 Authorization: Missing or invalid API key. Set WEBHOOK_KEY", "subscription", "list");
        await FailsAsync(node, "401 Authorization: Missing or invalid API key", "subscription", "list", "--key", "wrong");
        await FailsAsync(node, "404", "subscription", "show", "customer-1", "--key", Key);
        await FailsAsync(node, "422 callback_url: ", "subscription", "set", "customer-1", "--callback-url", "ftp://example.com", "--key", Key);
        await OkAsync(node, "subscription", "set", "customer-1", "--new", "--callback-url", "https://example.com", "--key", Key);
        await FailsAsync(node, "412 If-None-Match: ", "subscription", "set", "customer-1", "--new", "--callback-url", "https://example.com", "--key", Key);
        await FailsAsync(node, "file: ", "event", "send", "customer-1", Path.Combine(_folder.Path, "missing.json"), "--key", Key);
        var file = Path.Combine(_folder.Path, "event.json");
        await File.WriteAllTextAsync(file, "{}");
        await FailsAsync(node, "--id: ", "event", "send", "customer-1", file, "--id", "é\n", "--key", Key);
        var (code, _, error) = await RunAsync(node, "subscription", "list", "--key", "ключ");
        Assert.Equal(1, code);
        Assert.StartsWith("The API key in --key or WEBHOOK_KEY ", error, StringComparison.Ordinal);
    }

    private static Task<(int Code, string Output, string Error)> RunAsync(ApiNode node, params string[] arguments) =>
        CommandRunner.RunAsync([.. arguments, "--url", node.Http.BaseAddress!.ToString()]);

    private static async Task<string> OkAsync(ApiNode node, params string[] arguments)
    {
        var (code, output, error) = await RunAsync(node, arguments);
        Assert.True(code == 0, $"{string.Join(' ', arguments)}: {error}");
        return output;
    }

    private static async Task FailsAsync(ApiNode node, string text, params string[] arguments)
    {
        var (code, output, error) = await RunAsync(node, arguments);
        Assert.Equal((1, ""), (code, output));
        Assert.StartsWith(text, error, StringComparison.Ordinal);
    }
}
