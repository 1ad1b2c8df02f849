using System.Text.Json;
using System.Text.RegularExpressions;

namespace Webhook.Tests.Dashboard.Docs;

/// <summary>Runs the receivers in <c>docs/samples/receivers</c>.</summary>
public sealed class SampleReceiverTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private const string OtherSecret = "whsec_ICEiIyQlJicoKSorLC0uLzAxMjM0NTY3ODk6Ozw9Pj8=";

    [Theory]
    [InlineData("Node.js")]
    [InlineData("Python")]
    [InlineData("PHP")]
    [Trait("Category", "Gate")]
    public async Task Each_sample_accepts_valid_signatures_even_during_rotation_and_refuses_forged_ones(string language)
    {
        await ReferenceLibrary.InstallAsync();
        await using var receiver = await SampleReceiver.StartAsync(language);
        Assert.Contains(" 204 ", await receiver.SendSampleAsync(), StringComparison.Ordinal);
        await Eventually.TrueAsync(
            () => receiver.Printed.Contains("#1 event-1: Sample Sampleson completed A Sample Lesson", StringComparison.Ordinal),
            "the receiver prints the event");
        Assert.Contains(" 401 ", await receiver.SendSampleAsync(OtherSecret), StringComparison.Ordinal);

        // Sign with the guide's secret, then rotate twice. The second rotation retires the receiver's secret.
        var own = GuideText.Section(language).Code[0].Split('\n').Single(line => line.StartsWith("export ", StringComparison.Ordinal)).Split('=', 2)[1];
        Assert.Equal("Delivered", await TestAsync(receiver, own));
        var check = await shared.Node.OkAsync(HttpMethod.Post, $"{PathOf(receiver)}/check");
        Assert.True(check.GetProperty("passed").GetBoolean() && check.GetProperty("warning").GetString() is null, check.ToString());
        await AssertAcceptsAnotherTypeAsync(receiver);
        Assert.Equal("Delivered", await TestAsync(receiver, OtherSecret));
        Assert.Equal("Failed", await TestAsync(receiver, "whsec_AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="));
    }

    /// <summary>This sample has to be built first, which is too slow for the gate.</summary>
    [Fact]
    public Task The_CSharp_sample_checks_signatures_too() =>
        Each_sample_accepts_valid_signatures_even_during_rotation_and_refuses_forged_ones("C#");

    [Theory]
    [InlineData("Node.js", "node", "await Promise.reject(new Error('Storage is down'));")]
    [InlineData("Python", "python3", "raise OSError('Storage is down')")]
    [InlineData("PHP", "php -n -S localhost:8000", "throw new RuntimeException('Storage is down');")]
    [InlineData("PHP", "php -n -S localhost:8000", "error_log('Storage is down'); die('Cannot connect');")]
    [InlineData("PHP", "php -n -S localhost:8000", "file_put_contents('Storage is down/event', 'event');")]
    [InlineData("C#", "dotnet run", """await Task.FromException(new IOException("Storage is down"));""")]
    public async Task Each_sample_in_the_portal_returns_500_and_keeps_running_if_its_storage_fails(
        string language, string runtime, string failure)
    {
        await ReferenceLibrary.InstallAsync();
        var (file, code) = GuideText.Samples(language).Single();
        var portal = await shared.Node.Http.GetStringAsync(new Uri("/docs", UriKind.Relative));
        Assert.Contains(code, System.Net.WebUtility.HtmlDecode(portal), StringComparison.Ordinal);
        await using var receiver = await SampleReceiver.StartAsync(
            file, Regex.Replace(code, @"\S.*#\W*sequence.*", failure), $"WEBHOOK_SECRET={OtherSecret} {runtime} {file}");

        Assert.Contains(" 500 ", await receiver.SendSampleAsync(OtherSecret), StringComparison.Ordinal);
        Assert.Contains(" 500 ", await receiver.SendSampleAsync(OtherSecret), StringComparison.Ordinal);
        await Eventually.TrueAsync(
            () => receiver.Printed.Contains("Storage is down", StringComparison.Ordinal), "the receiver logs the error");
    }

    [Theory]
    [InlineData("minimal_event", "writeHead(204)", "writeHead('score_percent' in event ? 204 : 422)")]
    [InlineData("large_event", "Buffer.concat(chunks)", "Buffer.concat(chunks).toString('latin1')")]
    [InlineData("escaped_text", "Buffer.concat(chunks)", "JSON.stringify(JSON.parse(Buffer.concat(chunks)))")]
    [InlineData("missing_signature", "request.headers);", "{ 'webhook-signature': sign(request, chunks), ...request.headers });")]
    [InlineData("duplicate_event", "writeHead(204)", "writeHead(seen.size < seen.add(id).size ? 204 : 409)")]
    [InlineData(
        "wrong_signature",
        "request.headers);",
        "{ ...request.headers, 'webhook-signature': request.headers['webhook-signature'] && sign(request, chunks) });")]
    [InlineData(
        "old_timestamp",
        "event = webhook.verify(",
        "if (!request.headers['webhook-signature'].includes(sign(request, chunks))) throw 0; event = JSON.parse(")]
    [InlineData(
        "several_signatures",
        "request.headers);",
        "{ ...request.headers, 'webhook-signature': request.headers['webhook-signature']?.split(' ')[0] });")]
    [InlineData(
        "several_signatures",
        "event = webhook.verify(",
        "if (sign(request, chunks) !== request.headers['webhook-signature']) throw 0; event = webhook.verify(")]
    public async Task A_sample_without_one_safeguard_fails_exactly_that_check(string name, string safeguard, string flaw)
    {
        const string Declarations = """
            const seen = new Set();
            const sign = ({ headers }, chunks) => webhook.sign(headers['webhook-id'], new Date(1000 * headers['webhook-timestamp']), Buffer.concat(chunks));
            """;
        await ReferenceLibrary.InstallAsync();
        var (file, code) = GuideText.Samples("Node.js").Single();
        await using var receiver = await SampleReceiver.StartAsync(
            file, code.Replace(safeguard, flaw, StringComparison.Ordinal) + Declarations, $"WEBHOOK_SECRET={OtherSecret} node {file}");
        await shared.Node.OkAsync(HttpMethod.Put, PathOf(receiver), JsonSerializer.Serialize(new { callback_url = receiver.Url, secret = OtherSecret }));

        var result = await shared.Node.OkAsync(HttpMethod.Post, $"{PathOf(receiver)}/check");

        Assert.Equal(
            name,
            Assert.Single(result.GetProperty("checks").EnumerateArray(), check => !check.GetProperty("passed").GetBoolean())
                .GetProperty("name").GetString());
        Assert.Equal(name is "wrong_signature" or "missing_signature", result.GetProperty("warning").GetString() is not null);
    }

    private static string PathOf(SampleReceiver receiver) => $"/v1/subscriptions/receiver-{new Uri(receiver.Url).Port}";

    /// <summary>The event has neither a lesson nor a user.</summary>
    private async Task AssertAcceptsAnotherTypeAsync(SampleReceiver receiver)
    {
        var path = PathOf(receiver);
        await shared.Node.OkAsync(HttpMethod.Put, path, """{"event_types":["lesson.completed","course.published"]}""");
        await shared.Node.OkAsync(
            HttpMethod.Post, $"{path}/events", """{"type":"course.published","timestamp":"2026-03-01T09:30:00Z"}""", "typed");
        await Eventually.TrueAsync(
            () => receiver.Printed.Contains("#1 typed: course.published", StringComparison.Ordinal), () => receiver.Printed);
    }

    private async Task<string?> TestAsync(SampleReceiver receiver, string secret)
    {
        var path = PathOf(receiver);
        await shared.Node.OkAsync(HttpMethod.Put, path, JsonSerializer.Serialize(new { callback_url = receiver.Url, secret }));
        return (await shared.Node.OkAsync(HttpMethod.Post, $"{path}/test")).GetProperty("outcome").GetString();
    }
}
