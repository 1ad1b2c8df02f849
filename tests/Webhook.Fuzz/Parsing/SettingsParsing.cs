using System.Text;
using System.Text.Json;
using Webhook.Delivery;
using Webhook.Delivery.Transformations;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Fuzz.Surfaces;

namespace Webhook.Fuzz.Parsing;

/// <summary>A subscription's settings: what the rules take can be stored, shown and sent; what they refuse is not repeated in the fault.</summary>
internal static class SettingsParsing
{
    private const string Url = "https://example.com/hook";
    private static readonly EgressPolicy Guard = new([]);

    public static void CallbackUrl(string text)
    {
        if (Fault(SettingsChange.None with { CallbackUrl = text }) is not null)
        {
            return;
        }

        var url = new Uri(text);
        _ = Guard.CheckUrl(url, out _);
        _ = new PostCommand(text, ["Authorization"], [], "event-1", (1, 0), "{}", DateTimeOffset.UnixEpoch).PowerShell;
        using var message = new HttpRequestMessage(HttpMethod.Post, url);
        Surface.Promise(url.IdnHost.Length > 0 && url.IdnHost.All(IsSent), "A callback URL has a host that can be looked up.");
        Surface.Promise(url.PathAndQuery.All(IsSent), "A callback URL's path can stand in a request's first line.");
    }

    public static void Authorization(string text)
    {
        if (Fault(SettingsChange.None with { CallbackUrl = Url, Authorization = new Secret(text) }) is not null)
        {
            return;
        }

        using var message = new HttpRequestMessage(HttpMethod.Post, Url);
        Surface.Promise(message.Headers.TryAddWithoutValidation("Authorization", text), "A header value that is taken can be sent.");
        Surface.Promise(Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text)) == text, "A header value is sent byte for byte.");
    }

    public static void SigningSecret(string text)
    {
        var secret = new Secret(text);
        if (!string.IsNullOrWhiteSpace(text) && Fault(SettingsChange.None with { CallbackUrl = Url, SigningSecret = secret }) is null)
        {
            var signature = WebhookSignature.Sign([secret], "event-1", 1, "{}"u8);
            Surface.Promise(signature.Length == "v1,".Length + 44, "A secret that is taken can sign.");
        }
    }

    public static void HeaderName(string text)
    {
        if (Fault(SettingsChange.None with { CallbackUrl = Url, Headers = HeaderCollection.None.With(text, new Secret("value")) }) is not null)
        {
            return;
        }

        using var message = new HttpRequestMessage(HttpMethod.Post, Url);
        Surface.Promise(message.Headers.TryAddWithoutValidation(text, "value"), "A header whose name is taken can be sent.");
    }

    public static void Transformation(string text)
    {
        if (text.Length > SettingsRules.MaxTransformationLength)
        {
            return;
        }

        var result = PayloadTransformer.Transform(text, SampleLesson.Payload);
        Surface.Promise(
            result.Error is null ? result.Body.Length is > 0 and <= 64 * 1024 : result.Error.Length > 0,
            "A transformation gives a body or says why not.");
        if (result.Error is null)
        {
            using var body = JsonDocument.Parse(result.Body, new JsonDocumentOptions { MaxDepth = 1_000 });
        }
    }

    private static bool IsSent(char c) => c is > ' ' and < '\x7f';

    private static CommandRejected? Fault(SettingsChange change)
    {
        var fault = SettingsRules.Check(change, allowHttp: true, isNew: true);
        Surface.Promise(fault is null || (fault.Detail.Length is > 0 and < 3_000 && !fault.Detail.Any(char.IsControl)), "A fault can be shown in a line.");
        return fault;
    }
}
