using System.CommandLine;

namespace Webhook.Cli;

/// <summary><c>mail test</c>.</summary>
internal static class MailCommands
{
    private static readonly Argument<string> To = new("to") { Description = "The address that gets the message" };

    public static Command Create()
    {
        var test = new Command("test", "Send a test message by the node's mail server; exit code 1 unless the server took it")
        {
            To,
        };
        test.SetAction(parsed => ApiConnection.RunAsync(
            parsed,
            api => api.PostAsync("/v1/mail/test", new { to = parsed.GetRequiredValue(To) }),
            ConsoleOutput.Fields,
            response => response.GetProperty("sent").GetBoolean()));
        return new Command("mail", "Try the settings for mails to customers") { ApiConnection.Output, test };
    }
}
