using System.Text;
using Webhook.Delivery;
using Webhook.Domain;

namespace Webhook.Tests.Delivery;

/// <summary>Secrets stay encrypted until a POST is sent.</summary>
public sealed class RequestSecretTests
{
    private const string Signing = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";

    [Fact]
    public async Task POST_is_sent_with_decrypted_secrets()
    {
        var (result, sent) = await PostAsync(Sealed(TestVault.Shared));
        Assert.Equal(Outcome.Delivered, result.Outcome);
        Assert.Contains("\r\nAuthorization: Bearer a\r\n", sent, StringComparison.Ordinal);
        Assert.Contains($"\r\nwebhook-signature: {SignatureBy(Signing)}\r\n", sent, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Undecryptable_secret_fails_the_attempt_without_a_POST()
    {
        var (result, sent) = await PostAsync(Sealed(new TestVault()));
        Assert.Equal((Outcome.Failed, null, false, ErrorKind.UndecryptableSecret), (result.Outcome, result.Status, result.TimedOut, result.ErrorKind));
        Assert.Contains("cannot be decrypted", result.Error, StringComparison.Ordinal);
        Assert.Null(sent);
    }

    [Fact]
    public async Task New_secret_signs_even_if_the_previous_secret_is_undecryptable()
    {
        var settings = Sealed(TestVault.Shared) with
        {
            PreviousSecret = new TestVault().Encrypt(new Secret("whsec_lost")),
            PreviousSecretUntil = DateTimeOffset.MaxValue
        };
        var (result, sent) = await PostAsync(settings);
        Assert.Equal(Outcome.Delivered, result.Outcome);
        Assert.Contains($"\r\nwebhook-signature: {SignatureBy(Signing)}\r\n", sent, StringComparison.Ordinal);
    }

    private static async Task<(PostResult Result, string? Sent)> PostAsync(SubscriptionSettings settings)
    {
        await using var endpoint = new RawEndpoint("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
        using var poster = Posting.Poster();
        var result = await poster.PostAsync(Posting.Request(endpoint.Url) with { Settings = settings }, CancellationToken.None);
        return (result, endpoint.Requests.Select(Encoding.UTF8.GetString).SingleOrDefault());
    }

    private static string SignatureBy(string secret)
    {
        var request = Posting.Request(new Uri("https://host.test/"));
        return WebhookSignature.Sign([new Secret(secret)], request.WebhookId, Posting.Now.ToUnixTimeSeconds(), PostBody.Encode(request.Payload).Span);
    }

    private static SubscriptionSettings Sealed(TestVault vault) =>
        new("https://host.test/", vault.Encrypt(new Secret("Bearer a")), 1, vault.Encrypt(new Secret(Signing)), null, null);
}
