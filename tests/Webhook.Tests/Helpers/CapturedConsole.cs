using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;
using Spectre.Console;

namespace Webhook.Tests;

/// <summary>
/// A console for the current async flow only, so that tests can run commands in this process at the same time. It does not cover
/// <see cref="Console.OpenStandardInput()"/> and <see cref="Console.OpenStandardOutput()"/>. Its input is empty.
/// </summary>
internal sealed class CapturedConsole : IDisposable
{
    private static readonly AsyncLocal<CapturedConsole?> Current = new();
    private static IAnsiConsole? _realTerminal;

    private readonly StringWriter _output = new();
    private readonly StringWriter _error = new();
    private readonly IAnsiConsole _terminal;

    public CapturedConsole()
    {
        // Set each time, because Playwright resets Console.In when it starts.
        Console.SetIn(TextReader.Null);
        _terminal = AnsiConsole.Create(new AnsiConsoleSettings
        {
            Ansi = AnsiSupport.No,
            Out = new AnsiConsoleOutput(_output),
            Enrichment = new ProfileEnrichment { UseDefaultEnrichers = false },
        });
        Current.Value = this;
    }

    public string Output => _output.ToString();

    public string Error => _error.ToString();

    /// <summary>Runs first: a logger that still held the original writer could deadlock with the new one, which .NET locks on Unix.</summary>
    [ModuleInitializer]
    internal static void Install()
    {
        var (output, error) = (Console.Out, Console.Error);
        _realTerminal = AnsiConsole.Console;
        Console.SetOut(new Writer(() => Current.Value?._output ?? output));
        Console.SetError(new Writer(() => Current.Value?._error ?? error));
        AnsiConsole.Console = DispatchProxy.Create<IAnsiConsole, Terminal>();
    }

    public void Dispose() => Current.Value = null;

    [SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives from it.")]
    private class Terminal : DispatchProxy
    {
        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => targetMethod!.Invoke(Current.Value?._terminal ?? _realTerminal, args);
    }

    private sealed class Writer(Func<TextWriter> target) : TextWriter
    {
        public override Encoding Encoding => Encoding.UTF8;

        public override void Write(char value) => target().Write(value);

        public override void Write(string? value) => target().Write(value);
    }
}
