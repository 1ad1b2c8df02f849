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
    /// <remarks>Redirected input is the sign of a script, unless that input is a value for the command.</remarks>
    public static bool IsNeeded(ParseResult parsed) =>
        !parsed.GetValue(Yes) && !Console.IsErrorRedirected && (!Console.IsInputRedirected || TakesValueFromInput(parsed));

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
        if (ReadAnswer()?.Trim().ToUpperInvariant() is not ("Y" or "YES"))
        {
            throw new DeclinedException();
        }
    }

    private static bool TakesValueFromInput(ParseResult parsed) =>
        StdinSecret.WasRead || parsed.Tokens.Any(token => token.Value == "/dev/stdin");

    /// <summary>Returns null if the terminal cannot be read.</summary>
    private static string? ReadAnswer()
    {
        if (!Console.IsInputRedirected)
        {
            return Console.ReadLine();
        }

        try
        {
            // On Unix, standard error is the terminal that shows the question, and can be read too.
            using var handle = OperatingSystem.IsWindows() ? File.OpenHandle(@"\\.\CONIN$") : Console.OpenStandardErrorHandle();
            using var terminal = new StreamReader(new FileStream(handle, FileAccess.Read, bufferSize: 0));
            return terminal.ReadLine();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Console.Error.WriteLine($"Cannot read the answer from the terminal. To confirm, add {Yes.Name}.");
            return null;
        }
    }
}

/// <summary>The user declined a confirmation prompt.</summary>
internal sealed class DeclinedException() : Exception("Aborted. Nothing was changed.");
