using Webhook.Cluster.Mail;

namespace Webhook.Tests.Mail;

public sealed class SmtpResponseTests
{
    [Theory]
    [InlineData("550 5.1.1 <ann@example.com>: Recipient address rejected: User unknown")]
    [InlineData("550-5.1.1 The email account that you tried to reach does not exist.")]
    [InlineData("550 #5.1.1 Address rejected")]
    [InlineData("550 sorry, no mailbox here by that name (#5.1.1)")]
    [InlineData("450 4.1.2 Domain not found")]
    [InlineData("501 5.1.3 Bad recipient address syntax")]
    [InlineData("550 5.1.4 Ambiguous address")]
    [InlineData("551 5.1.6 User has moved")]
    [InlineData("556 5.1.10 Recipient address has null MX")]
    [InlineData("553 5.6.7 Non-ASCII addresses are not permitted")]
    [InlineData("450 4.2.0 Greylisted")]
    [InlineData("552 5.2.2 Mailbox full")]
    public void An_enhanced_code_for_the_address_or_mailbox_blames_the_recipient(string response) =>
        Assert.True(SmtpResponse.IsAboutRecipient(response, isRcptResponse: true));

    [Theory]
    [InlineData("554 5.7.1 <ann@example.com>: Relay access denied")]
    [InlineData("550 5.1.8 <webhooks@example.com>: Sender address rejected: Domain not found")]
    [InlineData("550 5.1.2 Relay not allowed.")]
    [InlineData("550 5.1.0 Address rejected")]
    [InlineData("550 5.1.90 Daily recipient limit reached")]
    [InlineData("550 5.4.1 Recipient address rejected: Access denied.")]
    [InlineData("550 5.4.5 Daily sending limit exceeded")]
    [InlineData("553 sorry, that domain isn't in my list of allowed rcpthosts (#5.7.1)")]
    [InlineData("550 This account has reached its hourly limit")]
    [InlineData("550 Unrouteable address")]
    [InlineData("550 5.1.1.7 is on a blocklist")]
    [InlineData("550 Blocked under section 5.2.1 of our terms")]
    [InlineData("550 Verification failed for <webhooks@example.com> Response: 550 5.1.1 User unknown Sender verify failed")]
    public void No_other_response_blames_the_recipient(string response) =>
        Assert.False(SmtpResponse.IsAboutRecipient(response, isRcptResponse: true));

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
    public void A_response_to_the_message_data_is_about_the_recipient_only_if_its_code_says_so(
        string response, bool isAboutRecipient) =>
        Assert.Equal(isAboutRecipient, SmtpResponse.IsAboutRecipient(response, isRcptResponse: false));
}
