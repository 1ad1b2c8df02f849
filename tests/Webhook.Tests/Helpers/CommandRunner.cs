using System.Diagnostics;
using System.Text;
using Webhook.Cli;
using Webhook.Cluster.Hosting;

namespace Webhook.Tests;

/// <summary>Runs the CLI and other programs, and returns the exit code and the output, with LF line ends on every system.</summary>
internal static class CommandRunner
{
    /// <summary>Runs a command, in this process unless it needs its own.</summary>
    public static Task<(int Code, string Output, string Error)> RunAsync(params string[] arguments) => RunWithInputAsync("", arguments);

    /// <summary>Runs a command in its own process, with the environment variable <c>WEBHOOK_KEY</c>.</summary>
    public static Task<(int Code, string Output, string Error)> RunWithKeyAsync(string key, params string[] arguments) =>
        RunProgramAsync("dotnet", Environment.CurrentDirectory, input: "", [typeof(Node).Assembly.Location, .. arguments], ("WEBHOOK_KEY", key));

    /// <summary>Runs a command with <paramref name="input"/> on its standard input. Any input needs its own process.</summary>
    public static async Task<(int Code, string Output, string Error)> RunWithInputAsync(string input, params string[] arguments)
    {
        if (NeedsProcess(arguments) || input.Length > 0)
        {
            return await RunProgramAsync("dotnet", Environment.CurrentDirectory, input, [typeof(Node).Assembly.Location, .. arguments]);
        }

        using var console = new CapturedConsole();
        var code = await CommandLine.RunAsync(arguments, new NodeHost()).WaitAsync(TimeSpan.FromMinutes(2));
        return (code, WithLf(console.Output), WithLf(console.Error));
    }

    /// <summary>Runs any program to its end, for at most two minutes.</summary>
    public static Task<(int Code, string Output, string Error)> RunProgramAsync(string program, string folder, params string[] arguments) =>
        RunProgramAsync(program, folder, input: "", arguments);

    /// <summary>Runs any program with <paramref name="input"/> on its standard input.</summary>
    public static async Task<(int Code, string Output, string Error)> RunProgramAsync(
        string program, string folder, string input, string[] arguments, params (string Name, string Value)[] environment)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardInputEncoding = new UTF8Encoding(),
            WorkingDirectory = folder,
        };
        start.Environment["DOTNET_CLI_TELEMETRY_OPTOUT"] = "1";
        foreach (var (name, value) in environment)
        {
            start.Environment[name] = value;
        }

        // Process.RunAndCaptureTextAsync takes no input, and would leave a hanging program's children running.
        using var process = Process.Start(start)!;
        await process.StandardInput.WriteAsync(input);
        process.StandardInput.Close();
        var reading = process.ReadAllTextAsync();
        // Only ends a hang. Next to the other system tests, "dotnet pack" can take minutes for ten seconds of CPU time.
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(5));
        try
        {
            await process.WaitForExitAsync(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            Assert.Fail($"{program} {string.Join(' ', arguments)} did not end within five minutes.");
        }

        var (output, error) = await reading;
        return (process.ExitCode, WithLf(output), WithLf(error));
    }

    private static string WithLf(string text) => text.Replace(Environment.NewLine, "\n", StringComparison.Ordinal);

    /// <summary>
    /// Whether the command starts a node or a server, looks for a node's URL, prints the program's name or version, or uses the
    /// standard streams as bytes.
    /// </summary>
    private static bool NeedsProcess(string[] arguments) => CommandLine.StartsNode(arguments) || arguments is
        ["demo" or "sample" or "health" or "help" or "version", ..] or [_, "help", ..]
        or ["database", "recover", ..] or ["subscription", "export", ..] or ["event", "send" or "statement", ..];
}
