using System.Globalization;
using Webhook.Cluster.Security.Encryption;
using Webhook.Delivery;
using Webhook.Domain;

namespace Webhook.Fuzz.Api;

/// <summary>Answers each POST itself, with the status that the last segment of the URL's path names, and echoes the payload.</summary>
internal sealed class EchoPoster(SecretVault secrets) : IWebhookPoster
{
    public Task<PostResult> PostAsync(PostRequest request, CancellationToken cancellation)
    {
        var status =
            int.TryParse(request.CallbackUrl.Segments[^1], NumberStyles.None, CultureInfo.InvariantCulture, out var named)
            && named is >= 100 and <= 599
                ? named
                : 200;
        var body = ResponseBody.Read(
            request.Payload.Span,
            SecretRedactor.For(request with { Settings = secrets.Decrypt(request.Settings, DateTimeOffset.UtcNow) }));
        return Task.FromResult(new PostResult(AttemptRules.Classify(status), status, null, body.Excerpt, null, false, DateTimeOffset.UtcNow, TimeSpan.Zero));
    }
}
