using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text.RegularExpressions;

namespace Webhook.Cli;

/// <summary>
/// Says what is wrong with a command line by the names of its options and never by their values, which may be secrets.
/// </summary>
internal static partial class UsageErrors
{
    /// <summary>A line for each error, and where to read more.</summary>
    public static IEnumerable<string> Of(ParseResult parsed)
    {
        var values = parsed.Tokens.Where(t => t.Type == TokenType.Argument).Select(t => t.Value).Concat(parsed.UnmatchedTokens)
            .ToHashSet(StringComparer.Ordinal);
        var messages = parsed.Errors.ToLookup(e => values.Any(v => e.Message.Contains($"'{v}'", StringComparison.Ordinal)));
        var unmatched = UnmatchedFaults(parsed).ToList();
        // Of a command that is misspelt the library also says that it is missing.
        foreach (var message in unmatched.Concat(
                messages[false].Where(e => unmatched.Count == 0 || e.SymbolResult is not CommandResult).Select(e => e.Message)))
        {
            yield return message;
        }

        // Where an option's own rule has spoken, the library's sentence says nothing more.
        foreach (var result in messages[true]
                .Select(e => e.SymbolResult).Distinct()
                .Where(r => messages[false].All(e => e.SymbolResult != r)))
        {
            if (NameOf(result) is { } name)
            {
                yield return $"{name} cannot be read; see its description.";
            }
        }

        yield return $"Run '{string.Join(' ', CommandsOf(parsed.CommandResult))} --help' for the usage.";
    }

    private static IEnumerable<string> UnmatchedFaults(ParseResult parsed)
    {
        if (parsed.UnmatchedTokens is not [var first, ..])
        {
            yield break;
        }

        var commands = parsed.CommandResult.Command.Subcommands;
        if (commands.Count > 0 && CommandWord().IsMatch(first))
        {
            yield return $"There is no command '{first}'; write one of {string.Join(", ", commands.Select(c => c.Name))}.";
            yield break;
        }

        var options = parsed.UnmatchedTokens.Where(t => t.StartsWith('-')).ToList();
        foreach (var option in options)
        {
            yield return option.StartsWith("--webhook", StringComparison.OrdinalIgnoreCase)
                ? $"{option.Split('=')[0]} is a setting, which starts a node: write settings first and alone, as "
                    + "--Webhook:Section:Key=value."
                : $"{option.Split('=', ':')[0]} is no option of this command.";
        }

        if (options.Count == 0)
        {
            yield return "There are more values than this command takes; put one that holds blanks in quotes.";
        }
    }

    private static string? NameOf(SymbolResult? result) => result switch
    {
        OptionResult option => option.Option.Name,
        ArgumentResult { Parent: OptionResult option } => option.Option.Name,
        ArgumentResult argument => argument.Argument.Name,
        _ => null,
    };

    private static Stack<string> CommandsOf(CommandResult command)
    {
        var names = new Stack<string>();
        for (var at = command; at is not null; at = at.Parent as CommandResult)
        {
            names.Push(at.Command is RootCommand ? "webhook" : at.Command.Name);
        }

        return names;
    }

    [GeneratedRegex("^[a-z][a-z-]{0,30}$")]
    private static partial Regex CommandWord();
}
