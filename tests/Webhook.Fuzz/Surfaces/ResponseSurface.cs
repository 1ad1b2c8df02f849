using Webhook.Delivery;
using Webhook.Domain;

namespace Webhook.Fuzz.Surfaces;

/// <summary>An endpoint's raw response, from the status line to the diagnosis.</summary>
internal sealed class ResponseSurface : Surface
{
    /// <summary>How much of a response a connection records.</summary>
    private const int MaxBytes = 4 * 1024;

    private static readonly Uri Url = new("https://example.com/hook");
    private static readonly DateTimeOffset Now = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);

    private static readonly SubscriptionSettings Settings =
        new(Url.OriginalString, new Secret("Bearer k7f3q9x2m5"), 1, null, null, null)
        {
            SigningSecret = new Secret($"whsec_{new string('A', 32)}"),
        };

    private static readonly PostRequest Request = new(Url, Settings, "event-1", default, IsTest: true);

    public override void Try(byte[] input)
    {
        var data = input.AsSpan(0, Math.Min(input.Length, MaxBytes));
        using var response = LenientReader.Parse(data);
        if (response is null)
        {
            Promise(!LenientReader.HasAllHeaders(data), "A response with complete headers can be parsed.");
            return;
        }

        var half = data[..(data.Length / 2)];
        var earlyStatus = LenientReader.FindStatus(half, out _);
        Promise(LenientReader.CouldBeHttp(half), "The start of a response is recognized as HTTP.");
        Promise(earlyStatus is null || earlyStatus == (int)response.StatusCode, "Later bytes do not change the status.");

        using var content = new MemoryStream();
        response.Content.CopyTo(content, null, CancellationToken.None);
        var body = ResponseBody.Read(content.ToArray(), SecretRedactor.For(Request), response.Content.Headers);
        Promise(body.Excerpt.Length <= 256 && !body.Excerpt.Any(char.IsControl), "An excerpt is one short line.");
        Promise(ResponseReader.RetryAfter(response, Now).GetValueOrDefault() >= TimeSpan.Zero, "A delay is not negative.");
        var diagnosis = response.IsSuccessStatusCode
            ? ResponseReader.WarningFor(response, body, Request)
            : ResponseReader.Explain(response, body, Request, Now).Problem;
        Promise(diagnosis is null || (diagnosis.Length < 2_000 && !diagnosis.Any(char.IsControl)), "A diagnosis is one line.");
    }
}
