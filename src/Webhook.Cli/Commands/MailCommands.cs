using System.CommandLine;

namespace Webhook.Cli;

/// <summary>The <c>mail test</c> command.</summary>
internal static class MailCommands
{
    private static readonly Argument<string> To = new("to") { Description = "Recipient's email address" };

    public static Command Create()
    {
        var test = new Command("test", "Send a test email; exits with 1 unless the SMTP server accepts it")
        {
            To,
        };
        test.SetAction(parsed => ApiConnection.RunAsync(
            parsed,
            api => api.PostAsync("/v1/mail/test", new { to = parsed.GetRequiredValue(To) }),
            ConsoleOutput.Fields,
            response => response.GetProperty("sent").GetBoolean()));
        return new Command("mail", "Test the email settings") { ApiConnection.Output, test };
    }
}
