using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using BenchmarkDotNet.Attributes;
using Webhook.Delivery;
using Webhook.Domain;

namespace Webhook.MicroBench;

/// <summary>Turning a response into its redacted excerpt, for a customer with a token and a signing secret.</summary>
[MemoryDiagnoser]
public class ResponseBenchmarks
{
    private static readonly byte[] JsonLine = """{"status":"received","id":"0b9d3c5e-7f41-4a26-9c1d-52e8a6f0b7d3"}"""u8.ToArray();

    private static readonly byte[] ErrorPage = Encoding.UTF8.GetBytes(
        "<!DOCTYPE html><html><head><meta charset=\"utf-8\"><title>502 Bad Gateway</title><style>"
        + string.Concat(Enumerable.Range(0, 60).Select(i => $".column-{i} {{ margin: 0 auto; width: {i}px; }}\n"))
        + "</style></head><body>"
        + string.Concat(Enumerable.Range(0, 50).Select(i => $"<p class=\"column-{i}\">The server is unavailable.</p>\n"))
        + "</body></html>");

    private SubscriptionSettings _settings = null!;
    private SecretRedactor _redactor = null!;
    private byte[] _echo = [];

    [Params(40, 1_200)]
    public int TokenLength { get; set; }

    [GlobalSetup]
    public void CreateSecrets()
    {
        var token = Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(TokenLength * 3 / 4));
        _settings = new SubscriptionSettings(
            "https://example.com/hook", new($"Bearer {token}"), 1, new(WebhookSignature.GenerateSecret()), null, null);
        _redactor = SecretRedactor.For(_settings);
        _echo = Encoding.UTF8.GetBytes(token.ToUpperInvariant());
    }

    [Benchmark]
    public string FirstJson() => ResponseBody.Read(JsonLine, SecretRedactor.For(_settings)).Excerpt;

    [Benchmark]
    public string Json() => ResponseBody.Read(JsonLine, _redactor).Excerpt;

    [Benchmark]
    public string Page() => ResponseBody.Read(ErrorPage, _redactor).Excerpt;

    [Benchmark]
    public string Echo() => ResponseBody.Read(_echo, _redactor).Excerpt;
}
