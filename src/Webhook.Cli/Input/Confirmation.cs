using System.CommandLine;

namespace Webhook.Cli;

/// <summary>The confirmation prompt of destructive commands. It appears only on a terminal, never in scripts.</summary>
internal static class Confirmation
{
    public static readonly Option<bool> Yes = new("--yes")
    {
        Description = "Skip the confirmation prompt, which appears only on a terminal",
    };

    /// <summary>Whether the command is running on a terminal without <c>--yes</c>.</summary>
    public static bool IsNeeded(ParseResult parsed) =>
        !parsed.GetValue(Yes) && !Console.IsInputRedirected && !Console.IsErrorRedirected;

    /// <summary>Prompts for confirmation if <see cref="IsNeeded"/>.</summary>
    /// <param name="parsed">The parsed command line.</param>
    /// <param name="effect">What the command will do, in full sentences.</param>
    /// <exception cref="DeclinedException">The user did not confirm.</exception>
    public static void Ask(ParseResult parsed, string effect)
    {
        if (!IsNeeded(parsed))
        {
            return;
        }

        // Prompt on standard error, since standard output may be redirected to a file.
        Console.Error.Write($"{TerminalText.Escape(effect)} Continue? [y/N] ");
        if (Console.ReadLine()?.Trim().ToUpperInvariant() is not ("Y" or "YES"))
        {
            throw new DeclinedException();
        }
    }
}

/// <summary>The user declined a confirmation prompt.</summary>
internal sealed class DeclinedException() : Exception("Aborted. Nothing was changed.");
