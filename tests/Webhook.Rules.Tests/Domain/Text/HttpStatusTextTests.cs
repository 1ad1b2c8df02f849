using Webhook.Domain;

namespace Webhook.Tests.Domain;

public sealed class HttpStatusTextTests
{
    [Theory]
    [InlineData(502, "HTTP 502 Bad Gateway")]
    [InlineData(419, "HTTP 419")]
    [InlineData(999, "HTTP 999")]
    public void A_status_has_its_standard_reason_phrase_if_there_is_one(int status, string text) =>
        Assert.Equal(text, HttpStatusText.Describe(status));
}
