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

        yield return $"Run '{PathOf(parsed.CommandResult.Command)} --help' for usage.";
    }

    /// <summary>The error for an unknown subcommand. <paramref name="word"/> is quoted only if it looks like a command.</summary>
    public static string UnknownCommand(Command parent, string word) =>
        $"Unknown command{(CommandWord().IsMatch(word) ? $" '{word}'" : "")}. Available commands: "
        + $"{string.Join(", ", parent.Subcommands.Where(c => !c.Hidden).Select(c => c.Name))}.";

    /// <summary>The names that lead to <paramref name="command"/>, starting with the program's name.</summary>
    public static string PathOf(Command command) =>
        command.Parents.OfType<Command>().FirstOrDefault() is { } parent ? $"{PathOf(parent)} {command.Name}" : "webhook";

    private static IEnumerable<string> UnmatchedTokenErrors(ParseResult parsed)
    {
        if (parsed.UnmatchedTokens is not [var first, ..])
        {
            yield break;
        }

        if (parsed.CommandResult.Command.Subcommands.Count > 0 && CommandWord().IsMatch(first))
        {
            yield return UnknownCommand(parsed.CommandResult.Command, first);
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

    [GeneratedRegex("^[a-z][a-z-]{0,30}$")]
    private static partial Regex CommandWord();
}
