using System.CommandLine;

namespace Webhook.Tests.Cli;

internal static class CommandTree
{
    public static IEnumerable<Command> Visible(Command command) =>
        command.Subcommands.Where(sub => !sub.Hidden).SelectMany(Visible).Prepend(command);
}
