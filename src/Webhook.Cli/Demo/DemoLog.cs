using Spectre.Console;

namespace Webhook.Cli.Demo;

/// <summary>Prints the demo's progress, with the time since its start.</summary>
internal sealed class DemoLog(TimeProvider clock)
{
    private readonly long _start = clock.GetTimestamp();
    private readonly Lock _screen = new();

    public TimeSpan Elapsed => clock.GetElapsedTime(_start);

    public void Print(string text, string style = "default")
    {
        lock (_screen)
        {
            AnsiConsole.MarkupLine($"[grey]{Elapsed.TotalSeconds,6:0.00} s[/]  [{style}]{Markup.Escape(text)}[/]");
        }
    }

    public void Print(string topic, string text, string style) => Print($"{topic,-8} {text}", style);

    public void PrintHeading(string text) => PrintBlock(() => AnsiConsole.MarkupLine($"[bold]{Markup.Escape(text)}[/]"));

    /// <summary>Runs <paramref name="print"/> between two blank lines, with no other output in between.</summary>
    public void PrintBlock(Action print)
    {
        lock (_screen)
        {
            Console.WriteLine();
            print();
            Console.WriteLine();
        }
    }
}
