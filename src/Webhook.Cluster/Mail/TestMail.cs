using Webhook.Domain.Commands;

namespace Webhook.Cluster.Mail;

/// <summary>Sends a test email, so that operators can check the mail settings.</summary>
internal sealed class TestMail(MailOptions options, Func<MailServer> connect, MailWriter writer, TimeProvider clock)
{
    public async Task<Result<MailOutcome>> SendAsync(string to, CancellationToken cancellationToken)
    {
        if (!options.IsOn)
        {
            return new CommandRejected(CommandError.Conflict, null, "Email is not configured. Set Webhook:Mail:Host.");
        }

        if (MailRules.ParseAddress(to) is not { } address)
        {
            return new CommandRejected(CommandError.Invalid, "to", "Expected a single email address, such as name@example.com.");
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
