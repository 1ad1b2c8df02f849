using System.Net;
using System.Text.Json;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Mail;

public sealed class TestMailTests
{
    [Fact]
    public async Task An_invalid_address_gets_422_and_a_valid_one_reaches_the_connection_attempt()
    {
        await using var node = await ApiNode.StartAsync(
            "--Webhook:Mail:Host=127.0.0.1", $"--Webhook:Mail:Port={Ports.Free()}", "--Webhook:Mail:From=webhooks@example.com",
            "--Webhook:Http:PublicUrl=https://webhooks.example.com");

        foreach (var to in new[] { "example.com", "a@example.com, b@example.com" })
        {
            var (status, problem) = await node.CallAsync(HttpMethod.Post, "/v1/mail/test", JsonSerializer.Serialize(new { to }));
            Assert.Equal((HttpStatusCode.UnprocessableEntity, "to"), (status, problem.GetProperty("field").GetString()));
        }

        var outcome = await node.OkAsync(HttpMethod.Post, "/v1/mail/test", """{"to":"a@example.com"}""");
        Assert.False(outcome.GetProperty("sent").GetBoolean());
    }
}
