using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;

namespace Webhook.Cli;

/// <summary>The <c>help</c> and <c>version</c> commands, and the layout of help pages.</summary>
internal static class HelpCommands
{
    public static Command Help()
    {
        var words = new Argument<string[]>("command") { Description = "The command to describe" };
        var help = new Command("help", "Show help for a command") { words };
        help.SetAction(parsed =>
        {
            var root = parsed.RootCommandResult.Command;
            var (command, path) = (root, new List<string>());
            foreach (var word in (parsed.GetValue(words) ?? []).TakeWhile(_ => command.Subcommands.Count > 0))
            {
                if (command.Subcommands.FirstOrDefault(sub => sub.Name == word) is not { } next)
                {
                    Console.Error.WriteLine(UsageErrors.UnknownCommand(command, word));
                    return 1;
                }

                command = next;
                path.Add(word);
            }

            return root.Parse([.. path, "--help"]).Invoke();
        });
        return help;
    }

    public static Command Version()
    {
        var version = new Command("version", "Show the version of this program");
        version.SetAction(parsed => parsed.RootCommandResult.Command.Parse("--version").Invoke());
        return version;
    }

    /// <summary>Adds the command's <see cref="HelpGroups"/> and <see cref="HelpExamples"/> to its help page.</summary>
    public static RootCommand WithHelpPages(this RootCommand root)
    {
        var option = root.Options.OfType<HelpOption>().Single();
        option.Action = new HelpPage((HelpAction)option.Action!);
        return root;
    }

    private sealed class HelpPage(HelpAction help) : SynchronousCommandLineAction
    {
        public override bool ClearsParseErrors => true;

        public override int Invoke(ParseResult parseResult)
        {
            var code = WritePage(parseResult);
            if (HelpExamples.For(parseResult.CommandResult.Command) is { Count: > 0 } examples)
            {
                var output = parseResult.InvocationConfiguration.Output;
                output.WriteLine(examples.Count == 1 ? "Example:" : "Examples:");
                examples.ForEach(example => output.WriteLine($"  {example}"));
            }

            return code;
        }

        private int WritePage(ParseResult parseResult)
        {
            if (HelpGroups.For(parseResult.CommandResult.Command) is not { Count: > 0 } groups)
            {
                return help.Invoke(parseResult);
            }

            var configuration = parseResult.InvocationConfiguration;
            var output = configuration.Output;
            using var page = new StringWriter();
            configuration.Output = page;
            var code = help.Invoke(parseResult);
            configuration.Output = output;
            HelpGroups.Write(page.ToString(), groups, output);
            return code;
        }
    }
}
