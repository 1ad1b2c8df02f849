using Webhook.Cluster.Mail;

namespace Webhook.Tests.Mail;

public sealed class SmtpResponseTests
{
    [Theory]
    [InlineData("550 5.1.1 <ann@example.com>: Recipient address rejected: User unknown")]
    [InlineData("550-5.1.1 The email account that you tried to reach does not exist.")]
    [InlineData("550 5.4.1 Recipient address rejected: Access denied.")]
    [InlineData("552 5.2.2 Mailbox full")]
    [InlineData("556 5.1.10 Recipient address has null MX")]
    [InlineData("550 Unrouteable address")]
    [InlineData("550 No such user here, see https://192.5.1.7/help")]
    public void Recipient_rejections_are_recognized(string response) => Assert.True(SmtpResponse.IsAboutRecipient(response, isRcptResponse: true));

    [Theory]
    [InlineData("554 5.7.1 <ann@example.com>: Relay access denied")]
    [InlineData("553 5.7.1 <webhooks@example.com>: Sender address rejected: not owned by user webhook")]
    [InlineData("550 5.1.8 <webhooks@example.com>: Sender address rejected: Domain not found")]
    [InlineData("550 5.1.0 <webhooks@example.com>: Sender address rejected: User unknown")]
    [InlineData("553 sorry, that domain isn't in my list of allowed rcpthosts (#5.7.1)")]
    [InlineData("550 relay not permitted")]
    [InlineData("550 Sender verify failed")]
    public void Sender_rejections_are_not_blamed_on_the_recipient(string response) => Assert.False(SmtpResponse.IsAboutRecipient(response, isRcptResponse: true));

    [Theory]
    [InlineData("554 Message rejected: Email address is not verified.", false)]
    [InlineData("550 5.7.60 SMTP; Client does not have permissions to send as this sender", false)]
    [InlineData("554 5.2.252 SendAsDenied", false)]
    [InlineData("554 5.2.2 Mailbox full", false)]
    [InlineData("554 5.2.0 Submission quota exceeded", false)]
    [InlineData("550 5.4.5 Daily sending limit exceeded", false)]
    [InlineData("550 5.1.90 Daily recipient limit reached", false)]
    [InlineData("550 5.1.10 Recipient not found", true)]
    [InlineData("550 5.1.1 User unknown", true)]
    public void A_response_to_the_message_data_is_about_the_recipient_only_if_its_code_says_so(string response, bool isAboutRecipient) =>
        Assert.Equal(isAboutRecipient, SmtpResponse.IsAboutRecipient(response, isRcptResponse: false));
}
