using System.Net;
using System.Text.Json;

namespace Webhook.Tests.Api;

/// <summary>Pasted settings: surrounding characters are trimmed, and likely mistakes cause a warning.</summary>
public sealed class SettingsInputTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private readonly ApiNode _node = shared.Node;

    [Theory]
    [InlineData(" Bearer abc ", "Bearer abc", null)]
    [InlineData("\uFEFFBearer abc\r\n", "Bearer abc", null)]
    [InlineData("Authorization: Bearer abc", "Authorization: Bearer abc", "header's name")]
    [InlineData("authorization:Bearer abc", "authorization:Bearer abc", "header's name")]
    [InlineData("\"Bearer abc\"", "\"Bearer abc\"", "in quotes")]
    [InlineData("'Bearer abc'\n", "'Bearer abc'", "in quotes")]
    [InlineData("Digest username=\"a\", uri=\"/\"", "Digest username=\"a\", uri=\"/\"", null)]
    public async Task Header_value_is_trimmed_and_otherwise_sent_verbatim(string given, string sent, string? warning)
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        var id = $"header-{Guid.NewGuid():N}";
        var stored = await _node.OkAsync(
            HttpMethod.Put,
            $"/v1/subscriptions/{id}",
            JsonSerializer.Serialize(new { callback_url = $"\u200B{endpoint.Url} \r\n", authorization = given }));
        Assert.Equal(endpoint.Url, stored.GetProperty("callback_url").GetString());
        Assert.Equal(warning is not null, stored.TryGetProperty("warning", out var text));
        Assert.Contains(warning ?? "", warning is null ? "" : text.GetString(), StringComparison.Ordinal);
        await _node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/test");
        Assert.Equal(sent, Assert.Single(endpoint.All).Headers["Authorization"]);
    }

    [Fact]
    public async Task A_body_from_a_file_may_begin_with_a_byte_order_mark() =>
        await _node.OkAsync(HttpMethod.Put, "/v1/subscriptions/marked-1", "\uFEFF{\"callback_url\":\"https://example.com/hook\"}");

    [Fact]
    public async Task Suspicious_URL_is_stored_unchanged_with_a_warning()
    {
        const string url = "https://example.com/invoke?api-version=1&amp;sig=abc";
        var stored = await _node.OkAsync(HttpMethod.Put, "/v1/subscriptions/pasted-1", JsonSerializer.Serialize(new { callback_url = url }));
        Assert.Equal(url, stored.GetProperty("callback_url").GetString());
        Assert.Contains("HTML entities", stored.GetProperty("warning").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task If_None_Match_creates_and_never_overwrites_even_in_a_race()
    {
        const string path = "/v1/subscriptions/only-new";
        var answers = await Task.WhenAll(Enumerable.Range(0, 16).Select(i => CreateAsync(path, $"https://example.com/{i}")));
        var (_, created) = Assert.Single(answers, a => a.Status == HttpStatusCode.Created);
        Assert.All(answers.Where(a => a.Status != HttpStatusCode.Created), a =>
        {
            Assert.Equal(HttpStatusCode.PreconditionFailed, a.Status);
            Assert.Equal("urn:webhook-actors:problem:subscription-exists", a.Body.GetProperty("type").GetString());
        });
        Assert.Equal(created.GetProperty("callback_url").GetString(), (await _node.GetAsync(path)).GetProperty("callback_url").GetString());
        await _node.OkAsync(HttpMethod.Delete, path);
        Assert.Equal(HttpStatusCode.PreconditionFailed, (await CreateAsync(path, "https://example.com/again")).Status);
    }

    private async Task<(HttpStatusCode Status, JsonElement Body)> CreateAsync(string path, string url)
    {
        using var request = new HttpRequestMessage(HttpMethod.Put, path) { Content = System.Net.Http.Json.JsonContent.Create(new { callback_url = url }) };
        request.Headers.TryAddWithoutValidation("If-None-Match", "*");
        using var response = await _node.Http.SendAsync(request);
        return (response.StatusCode, JsonSerializer.Deserialize<JsonElement>(await response.Content.ReadAsStringAsync()));
    }
}
