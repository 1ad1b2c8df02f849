using System.Text;
using Webhook.Cluster.Security.Encryption;
using Webhook.Delivery;
using Webhook.Domain;

namespace Webhook.Tests.Delivery;

/// <summary>Secrets are sealed until the moment of a POST.</summary>
public sealed class RequestSecretTests
{
    private const string Signing = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";

    [Fact]
    public async Task A_POST_is_made_with_the_secrets_in_clear()
    {
        var (result, sent) = await PostAsync(Sealed(Vaults.Shared));
        Assert.Equal(Outcome.Delivered, result.Outcome);
        Assert.Contains("\r\nAuthorization: Bearer a\r\n", sent, StringComparison.Ordinal);
        Assert.Contains($"\r\nwebhook-signature: {SignatureBy(Signing)}\r\n", sent, StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_cannot_be_decrypted_is_a_failed_attempt_without_a_POST_that_says_so()
    {
        var (result, sent) = await PostAsync(Sealed(Vaults.InMemory()));
        Assert.Equal((Outcome.Failed, null, false, ErrorKind.UndecryptableSecret), (result.Outcome, result.Status, result.TimedOut, result.ErrorKind));
        Assert.Contains("cannot be decrypted", result.Error, StringComparison.Ordinal);
        Assert.Null(sent);
    }

    [Fact]
    public async Task A_secret_set_anew_is_signed_with_though_the_one_before_it_cannot_be_decrypted()
    {
        var settings = Sealed(Vaults.Shared) with { PreviousSecret = Vaults.InMemory().Seal(new Secret("whsec_lost")), PreviousSecretUntil = DateTimeOffset.MaxValue };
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
        return WebhookSignature.Sign([new Secret(secret)], request.WebhookId, Posting.Now.ToUnixTimeSeconds(), PostBody.Of(request.Payload).Span);
    }

    private static SubscriptionSettings Sealed(SecretVault vault) =>
        new("https://host.test/", vault.Seal(new Secret("Bearer a")), 1, vault.Seal(new Secret(Signing)), null, null);
}
