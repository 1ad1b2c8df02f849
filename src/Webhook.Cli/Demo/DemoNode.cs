using System.Collections.Concurrent;
using System.Diagnostics;
using System.Reflection;

namespace Webhook.Cli.Demo;

/// <summary>One of the demo's nodes: a regular node in its own process, which can be killed and started again.</summary>
internal sealed class DemoNode(int number, int remotingPort, int httpPort, string folder, IReadOnlyList<string> settings)
    : IAsyncDisposable
{
    /// <summary>
    /// The first argument of a node process that ignores the machine's configuration. Otherwise the demo could join a real
    /// cluster, and take that cluster's events with it on exit.
    /// </summary>
    public const string Command = "demo-node";

    private const int MaxOutputLines = 20;

    private readonly ConcurrentQueue<string> _output = new();

    /// <summary>Exited processes are not disposed, because another task may still be reading their state.</summary>
    private Process? _process;

    public string Name => $"node {number}";

    /// <summary>The remoting address, as <c>host:port</c>.</summary>
    public string Address => $"127.0.0.1:{remotingPort}";

    public Uri Url { get; } = new($"http://127.0.0.1:{httpPort}");

    public int ProcessId => _process!.Id;

    public bool IsRunning => _process is { HasExited: false };

    /// <summary>Runs in the node's process, whose standard input closes when the demo exits or is killed.</summary>
    public static void ExitWithDemo() =>
        new Thread(() =>
        {
            Console.OpenStandardInput().CopyTo(Stream.Null);
            Process.GetCurrentProcess().Kill();
        })
        { IsBackground = true }.Start();

    public void Start()
    {
        // Under `dotnet run` the executable is this program. Under `dotnet Webhook.Cluster.dll` it is the dotnet host.
        string[] program =
            Path.GetFileNameWithoutExtension(Environment.ProcessPath) == "dotnet" ? [Assembly.GetEntryAssembly()!.Location] : [];
        var start = new ProcessStartInfo(
            Environment.ProcessPath!,
            [.. program, Command, $"--Webhook:Http:Url={Url}", $"--Webhook:Remoting:Port={remotingPort}", .. settings])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        // A killed process leaves its diagnostic sockets in the temporary folder.
        start.Environment["TMPDIR"] = folder;
        // Server GC is for a node that has the machine to itself.
        start.Environment["DOTNET_gcServer"] = "0";
        _output.Clear();
        var process = Process.Start(start)!;
        process.OutputDataReceived += Keep;
        process.ErrorDataReceived += Keep;
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        _process = process;
    }

    public Task WaitForExitAsync(CancellationToken cancellation) => _process!.WaitForExitAsync(cancellation);

    /// <summary>Kills the process without a graceful shutdown.</summary>
    public async Task KillAsync()
    {
        if (_process is { } process)
        {
            _process = null;
            process.Kill();
            await process.WaitForExitAsync();
        }
    }

    /// <exception cref="DemoException">The process has exited without <see cref="KillAsync"/>.</exception>
    public void ThrowIfExited()
    {
        if (_process is { HasExited: true })
        {
            // Waits for the rest of the output.
            _process.WaitForExit();
            throw new DemoException(
                string.Join(Environment.NewLine, _output.Prepend($"{Name} exited with code {_process.ExitCode}.")));
        }
    }

    public ValueTask DisposeAsync() => new(KillAsync());

    private void Keep(object sender, DataReceivedEventArgs line)
    {
        if (line.Data is not null)
        {
            _output.Enqueue(line.Data);
        }

        if (_output.Count > MaxOutputLines)
        {
            _output.TryDequeue(out _);
        }
    }
}
