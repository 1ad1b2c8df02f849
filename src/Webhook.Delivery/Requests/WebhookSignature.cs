using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Webhook.Domain;

namespace Webhook.Delivery;

/// <summary>Signs requests according to Standard Webhooks 1.0.</summary>
public static class WebhookSignature
{
    private const string SecretPrefix = "whsec_";

    public static string GenerateSecret() => SecretPrefix + Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));

    /// <summary>
    /// Returns the <c>webhook-signature</c> header: <c>v1,&lt;base64&gt;</c> for each secret, separated by spaces.
    /// </summary>
    /// <remarks>
    /// With several secrets, the first signature is repeated at the end, because some libraries never check the last.
    /// </remarks>
    /// <param name="secrets">The signing secrets, already validated as <c>whsec_</c> plus base64.</param>
    /// <param name="webhookId">The <c>webhook-id</c> header.</param>
    /// <param name="unixSeconds">The <c>webhook-timestamp</c> header.</param>
    /// <param name="payload">The request body.</param>
    public static string Sign(IReadOnlyList<Secret> secrets, string webhookId, long unixSeconds, ReadOnlySpan<byte> payload)
    {
        var head = Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{webhookId}.{unixSeconds}."));
        byte[] signed = [.. head, .. payload];
        return secrets is [var only]
            ? Sign(only, signed)
            : string.Join(' ', secrets.Concat(secrets.Take(1)).Select(secret => Sign(secret, signed)));
    }

    private static string Sign(Secret secret, byte[] signed)
    {
        var key = Convert.FromBase64String(secret.Value[SecretPrefix.Length..]);
        return "v1," + Convert.ToBase64String(HMACSHA256.HashData(key, signed));
    }
}
