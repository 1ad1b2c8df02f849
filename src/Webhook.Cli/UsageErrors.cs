using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text.RegularExpressions;

namespace Webhook.Cli;

/// <summary>Formats command-line errors. Messages name options but never show their values, which may be secrets.</summary>
internal static partial class UsageErrors
{
    /// <summary>Returns one line per error, followed by a pointer to <c>--help</c>.</summary>
    public static IEnumerable<string> Format(ParseResult parsed)
    {
        var values = parsed.Tokens.Where(t => t.Type == TokenType.Argument).Select(t => t.Value).Concat(parsed.UnmatchedTokens)
            .ToHashSet(StringComparer.Ordinal);
        var messages = parsed.Errors.ToLookup(e => values.Any(v => e.Message.Contains($"'{v}'", StringComparison.Ordinal)));
        var unmatched = UnmatchedTokenErrors(parsed).ToList();
        // For a misspelled command, System.CommandLine also reports a missing command. Skip that error.
        foreach (var message in unmatched.Concat(
                messages[false].Where(e => unmatched.Count == 0 || e.SymbolResult is not CommandResult).Select(e => e.Message)))
        {
            yield return message;
        }

        // Skip the generic parse error if the option's validator has already reported a more specific error.
        foreach (var result in messages[true]
                .Select(e => e.SymbolResult).Distinct()
                .Where(r => messages[false].All(e => e.SymbolResult != r)))
        {
            if (NameOf(result) is { } name)
            {
                yield return $"{name} has an invalid value.";
            }
        }

        yield return $"Run '{string.Join(' ', CommandPath(parsed.CommandResult))} --help' for usage.";
    }

    private static IEnumerable<string> UnmatchedTokenErrors(ParseResult parsed)
    {
        if (parsed.UnmatchedTokens is not [var first, ..])
        {
            yield break;
        }

        var commands = parsed.CommandResult.Command.Subcommands;
        if (commands.Count > 0 && CommandWord().IsMatch(first))
        {
            yield return $"Unknown command '{first}'. Available commands: {string.Join(", ", commands.Select(c => c.Name))}.";
            yield break;
        }

        var options = parsed.UnmatchedTokens.Where(t => t.StartsWith('-')).ToList();
        foreach (var option in options)
        {
            yield return option.StartsWith("--webhook", StringComparison.OrdinalIgnoreCase)
                ? $"{option.Split('=')[0]} is a node setting. To start a node, pass settings without a command, as "
                    + "--Webhook:Section:Key=value."
                : $"Unknown option {option.Split('=', ':')[0]}.";
        }

        if (options.Count == 0)
        {
            yield return "Too many arguments. Put values that contain spaces in quotes.";
        }
    }

    private static string? NameOf(SymbolResult? result) => result switch
    {
        OptionResult option => option.Option.Name,
        ArgumentResult { Parent: OptionResult option } => option.Option.Name,
        ArgumentResult argument => argument.Argument.Name,
        _ => null,
    };

    private static Stack<string> CommandPath(CommandResult command)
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
