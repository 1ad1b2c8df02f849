using Spectre.Console;

namespace Webhook.Cli;

/// <summary>Fits text to the terminal. Lines break only at spaces, so that ids and URLs can be copied.</summary>
internal static class TextLayout
{
    /// <summary>The space between columns.</summary>
    public const string Gap = "  ";

    private const int RedirectedWidth = 1_000_000;

    public static int Width => AnsiConsole.Profile.Width;

    /// <summary>Whether output goes to a file or a pipe.</summary>
    public static bool IsRedirected => Width == RedirectedWidth;

    /// <summary>Disables line wrapping and colours if output goes to a file or a pipe.</summary>
    public static void Prepare()
    {
        if (Console.IsOutputRedirected)
        {
            AnsiConsole.Profile.Width = RedirectedWidth;
            // Spectre.Console turns escape codes on when it detects a CI service, even for a pipe.
            AnsiConsole.Profile.Capabilities.Ansi = false;
        }
    }

    /// <summary>Prints one field per line, with the values aligned.</summary>
    public static void PrintFields(IReadOnlyList<(string Name, string Value)> fields)
    {
        var width = fields.Select(field => field.Name.Length).DefaultIfEmpty().Max();
        foreach (var (name, value) in fields)
        {
            PrintWrapped(name.PadRight(width) + Gap, value);
        }
    }

    /// <summary>Prints <paramref name="text"/> after <paramref name="label"/>, and indents further lines to match.</summary>
    public static void PrintWrapped(string label, string text)
    {
        var words = text.Split(' ');
        var line = label + words[0];
        foreach (var word in words.Skip(1))
        {
            if (line.GetCellWidth() + 1 + word.GetCellWidth() <= Width)
            {
                line += $" {word}";
                continue;
            }

            Console.WriteLine(line);
            line = new string(' ', label.Length) + word;
        }

        Console.WriteLine(line.TrimEnd());
    }
}
