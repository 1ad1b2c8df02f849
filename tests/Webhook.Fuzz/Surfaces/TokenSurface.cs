using System.Net;
using Webhook.Delivery;

namespace Webhook.Fuzz.Surfaces;

/// <summary>The body of a token server's response, both as a success and as an error.</summary>
internal sealed class TokenSurface : Surface
{
    private const int MaxBytes = 64 * 1024;
    private const string ClientSecret = "k7f3q9x2m5w8";

    public override void Try(byte[] input)
    {
        var body = input.AsMemory(0, Math.Min(input.Length, MaxBytes));
        Read(HttpStatusCode.OK, body);
        Read(HttpStatusCode.Unauthorized, body);
    }

    private static void Read(HttpStatusCode status, ReadOnlyMemory<byte> body)
    {
        using var response = new HttpResponseMessage(status);
        var (token, error) = TokenClient.ReadResponse(response, body, ClientSecret, basic: null, receivedAt: 0);
        var result = token ?? error!.ToResult();
        if (result.Authorization is { } authorization)
        {
            Promise(!authorization.Value.Any(char.IsControl), "A token can be sent in a header.");
            Promise(result.Lifetime.TotalDays is >= 0 and <= 1, "A token is cached for at most a day.");
            return;
        }

        var shown = $"{result.Error} {result.Excerpt}";
        Promise(result.Error is not null && shown.Length < 1_000 && !shown.Any(char.IsControl), "An error is one short line.");
        Promise(!shown.Contains(ClientSecret, StringComparison.Ordinal), "An error does not show the client secret.");
    }
}
