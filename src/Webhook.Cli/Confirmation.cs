using System.CommandLine;

namespace Webhook.Cli;

/// <summary>The question that a destructive command asks on a terminal before it does anything. A script is not asked.</summary>
internal static class Confirmation
{
    /// <summary>Skips the question.</summary>
    public static readonly Option<bool> Yes = new("--yes")
    {
        Description = "Do it without asking; where there is no terminal, nothing is asked anyway",
    };

    /// <summary>Whether somebody is there to answer, and has not answered yet.</summary>
    public static bool IsNeeded(ParseResult parsed) =>
        !parsed.GetValue(Yes) && !Console.IsInputRedirected && !Console.IsErrorRedirected;

    /// <summary>Asks, where that is needed.</summary>
    /// <param name="parsed">The command.</param>
    /// <param name="effect">What it will do, in sentences.</param>
    /// <exception cref="DeclinedException">The answer was not yes.</exception>
    public static void Ask(ParseResult parsed, string effect)
    {
        if (!IsNeeded(parsed))
        {
            return;
        }

        // Not to standard output, which may go into a file.
        Console.Error.Write($"{TerminalText.Escape(effect)} Go on? [y/N] ");
        if (Console.ReadLine()?.Trim().ToUpperInvariant() is not ("Y" or "YES"))
        {
            throw new DeclinedException();
        }
    }
}

/// <summary>The user said no.</summary>
internal sealed class DeclinedException() : Exception("Nothing was done.");
