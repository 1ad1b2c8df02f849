using System.CommandLine;

namespace Webhook.Cli;

/// <summary>Groups a long list of subcommands by task. A test checks that each subcommand is in exactly one group.</summary>
internal static class HelpGroups
{
    private const string CommandsHeading = "Commands:";

    private static readonly IReadOnlyList<HelpGroup> Subscription =
    [
        new("Set up an endpoint", ["set", "secret", "preview", "test", "check"]),
        new("See what is happening", ["list", "show", "attempts"]),
        new("Control delivery", ["pause", "resume", "replay", "replays", "cancel", "remove"]),
        new("Handle rejected events", ["rejections", "resolve"]),
        new("Give the customer access", ["link", "unlink", "contact", "verify-contact"]),
        new("Act for the customer", ["customer-pause", "customer-resume"]),
        new("Import and export", ["import", "export"]),
    ];

    /// <summary>The groups on the help page of <paramref name="command"/>; empty if the page has a plain list.</summary>
    public static IReadOnlyList<HelpGroup> For(Command command) =>
        UsageErrors.PathOf(command) == "webhook subscription" ? Subscription : [];

    /// <summary>Writes <paramref name="page"/> with its last section, the list of commands, sorted into groups.</summary>
    /// <remarks>System.CommandLine's layout cannot be customized, so this rearranges rows that are already wrapped.</remarks>
    public static void Write(string page, IReadOnlyList<HelpGroup> groups, TextWriter output)
    {
        var start = page.LastIndexOf(CommandsHeading, StringComparison.Ordinal);
        var rows = LinesByCommand(page[(start + CommandsHeading.Length)..]).ToLookup(row => row.Command, row => row.Line);
        output.Write(page[..start]);
        foreach (var group in groups)
        {
            output.WriteLine($"{group.Heading}:");
            foreach (var line in group.Commands.SelectMany(command => rows[command]))
            {
                output.WriteLine(line);
            }

            output.WriteLine();
        }
    }

    /// <summary>A row starts with two spaces and the command's name. Its further lines are indented more.</summary>
    private static IEnumerable<(string Command, string Line)> LinesByCommand(string section)
    {
        var command = "";
        foreach (var line in section.Split(Environment.NewLine, StringSplitOptions.RemoveEmptyEntries))
        {
            if (line is [' ', ' ', not ' ', ..])
            {
                command = line[2..].Split(' ')[0];
            }

            yield return (command, line);
        }
    }
}

/// <summary>The commands for one task, in the order in which the help page lists them.</summary>
internal sealed record HelpGroup(string Heading, IReadOnlyList<string> Commands);
