using System.CommandLine;

namespace Webhook.Cli;

/// <summary>The <c>subscription contact</c> and <c>subscription verify-contact</c> commands.</summary>
internal static class ContactCommands
{
    private static readonly Argument<string> Id = ApiPath.SubscriptionArgument();

    public static Command Show()
    {
        var command = new Command("contact", "Show the contact address and whether it is verified") { Id };
        command.SetAction(parsed => ApiConnection.RunAsync(parsed, api => api.GetAsync(PathOf(parsed)), ConsoleOutput.Fields));
        return command;
    }

    public static Command Verify()
    {
        var email = new Argument<string>("email") { Description = "The subscription's current contact address" };
        var force = new Option<bool>("--force") { Description = "Verify the address even if its owner has opted out" };
        var command = new Command(
            "verify-contact", "Mark the contact address as verified; links emailed to it then open the customer portal")
        {
            Id,
            email,
            force,
        };
        command.SetAction(parsed => ApiConnection.RunAsync(
            parsed,
            api => api.PostAsync(
                $"{PathOf(parsed)}/verify", new { email = parsed.GetRequiredValue(email), force = parsed.GetValue(force) }),
            ConsoleOutput.Fields));
        return command;
    }

    private static string PathOf(ParseResult parsed) => $"{ApiPath.ForSubscription(parsed.GetRequiredValue(Id))}/contact";
}
