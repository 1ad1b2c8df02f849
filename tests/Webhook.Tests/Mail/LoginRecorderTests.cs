using Webhook.Cluster.Mail;

namespace Webhook.Tests.Mail;

public sealed class LoginRecorderTests
{
    [Theory]
    [InlineData("535 5.7.139 Basic authentication is disabled", false)]
    [InlineData("535 5.7.139 Basic authentication is disabled", true)]
    [InlineData("534-5.7.9 Use an app password.\r\n534 5.7.9 See the help page.", false)]
    [InlineData("454 4.7.0 Too many logins", false)]
    public async Task A_refused_login_quotes_the_server_once(string response, bool closes)
    {
        var failure = Assert.IsType<MailServerException>(
            await ScriptedMailServer.FailAsync("AUTH", _ => response, closes: closes));
        Assert.Contains($"({response.ReplaceLineEndings(" ")})", failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("sunshine", "sunshine")]
    [InlineData("k3Jq9xW2mZ7pL4vB", "k3Jq9xW2mZ7pL4vB")]
    [InlineData("k3Jq9xW2mZ7pL4vB", "k3Jq9xW2mZ")]
    public async Task Credentials_that_the_server_echoes_are_redacted(string password, string echo)
    {
        var failure = await ScriptedMailServer.FailAsync(
            "AUTH", line => $"535 {line} failed for {ScriptedMailServer.User} with {echo} here", password);
        Assert.Contains("PLAIN [secret] failed for [secret] with [secret] here", failure.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(echo, failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_truncated_echo_of_the_login_is_redacted()
    {
        var failure = await ScriptedMailServer.FailAsync("AUTH", line => $"535 {line[..^8]} failed", "k3Jq9xW2mZ7pL4vB");
        Assert.Contains("PLAIN [secret] failed", failure.Message, StringComparison.Ordinal);
    }
}
