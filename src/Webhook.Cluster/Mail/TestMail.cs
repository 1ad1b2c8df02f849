namespace Webhook.Cluster.Mail;

/// <summary>Sends a test email, so that operators can check the mail settings.</summary>
internal sealed class TestMail(MailOptions options, Func<MailServer> connect, MailWriter writer, TimeProvider clock)
{
    /// <summary>Whether a mail server is configured.</summary>
    public bool IsConfigured => options.IsOn;

    /// <summary>Sends the test email. Returns null if <paramref name="to"/> is not a single valid address.</summary>
    public async Task<MailOutcome?> SendAsync(string to, CancellationToken cancellationToken)
    {
        if (MailRules.ParseAddress(to) is not { } address)
        {
            return null;
        }

        await using var server = connect();
        using var mail = writer.WriteTest(address, clock.GetUtcNow());
        try
        {
            return new MailOutcome(
                Sent: true, $"The mail server returned: {await server.SendAsync(mail, cancellationToken)}");
        }
        catch (Exception e) when (e is MailRefusedException or MailServerException)
        {
            return new MailOutcome(Sent: false, e.Message);
        }
    }
}

/// <summary>The result of sending a test email.</summary>
/// <param name="Sent">Whether the mail server accepted the email.</param>
/// <param name="Answer">The mail server's response, or the reason why there was none.</param>
public sealed record MailOutcome(bool Sent, string Answer);
