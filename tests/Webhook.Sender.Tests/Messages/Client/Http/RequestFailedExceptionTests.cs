using System.Security.Cryptography;
using Webhook.Messages;

namespace Webhook.Tests.Messages;

public sealed class RequestFailedExceptionTests
{
    [Fact]
    public void A_failed_handshake_names_its_local_cause()
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "https://webhooks.example.com");
        var cause = new CryptographicException("No store.", new InvalidOperationException("No home directory."));

        var failure = RequestFailedException.From(
            request, new HttpRequestException(HttpRequestError.SecureConnectionError, "proxy-password", cause));

        Assert.Matches("TLS.*No store.*No home directory", failure.Message);
        Assert.DoesNotContain("proxy-password", failure.Message, StringComparison.Ordinal);
    }
}
