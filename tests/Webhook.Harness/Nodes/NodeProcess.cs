using System.Diagnostics;
using System.Runtime.InteropServices;
using Webhook.Harness.Waiting;

namespace Webhook.Harness.Nodes;

/// <summary>A node in its own process. Its ports and its database stay the same across restarts.</summary>
public sealed class NodeProcess : INode, IDisposable
{
    private static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(90);

    private readonly string _folder = Directory.CreateTempSubdirectory("webhook-node-").FullName;
    private readonly LastLines _output = new();
    private readonly LastLines _remarkable = new();
    private readonly StreamWriter? _log;

    // Earlier processes are disposed only with the node, because another thread may still be reading their state.
    private readonly List<Process> _processes = [];
    private volatile Process? _process;

    /// <summary>Creates the node without starting it.</summary>
    public NodeProcess(NodeSetup setup)
    {
        ArgumentNullException.ThrowIfNull(setup);
        Setup = setup;
        Api = setup.Connect();
        _log = setup.LogFile is null ? null : new StreamWriter(setup.LogFile, append: true) { AutoFlush = true };
    }

    /// <summary>Creates a single node on SQLite without starting it.</summary>
    /// <param name="settings">Further settings, as <c>--Webhook:…=…</c>.</param>
    public NodeProcess(params string[] settings)
        : this(new NodeSetup { Settings = settings })
    {
    }

    /// <inheritdoc />
    public NodeSetup Setup { get; }

    /// <inheritdoc />
    public HttpClient Api { get; }

    /// <summary>The folder with the SQLite file and the keys.</summary>
    public string Folder => _folder;

    /// <summary>The remoting address for senders.</summary>
    public string ContactPoint => Setup.ContactPoint;

    /// <summary>The id of the current process.</summary>
    public int ProcessId => Running.Id;

    /// <summary>Whether the process has started and has not exited.</summary>
    public bool IsRunning => _process is { HasExited: false };

    /// <summary>The last process's exit code; 128 plus the signal's number if a signal killed it.</summary>
    public int ExitCode => Running.ExitCode;

    /// <summary>The process's resident memory.</summary>
    public long ResidentBytes
    {
        get
        {
            Running.Refresh();
            return Running.WorkingSet64;
        }
    }

    /// <inheritdoc />
    public string Output => _output.ToString();

    /// <summary>The latest warnings, errors and cluster messages, which explain an unplanned exit.</summary>
    public string Remarkable => _remarkable.ToString();

    private Process Running => _process ?? throw new InvalidOperationException("The node was never started; call StartAsync first.");

    /// <summary>Starts the process and waits until it is ready.</summary>
    /// <param name="faultPoint">The fail point at which the node kills itself, as <c>name:pass</c>; null for none.</param>
    /// <param name="untilReady">Whether to wait; a node that dies while it recovers may never be ready.</param>
    /// <param name="cancellation">Cancels the wait, but leaves the node running.</param>
    /// <exception cref="TimeoutException">The node was not ready within three minutes. The message has its output.</exception>
    /// <exception cref="InvalidOperationException">The node exited before it was ready, or is already running.</exception>
    public async Task StartAsync(string? faultPoint = null, bool untilReady = true, CancellationToken cancellation = default)
    {
        if (IsRunning)
        {
            throw new InvalidOperationException("The node still runs; end it before it is started again.");
        }

        string[] words = [.. Setup.Launcher, .. Setup.Invocation, .. Setup.Command, .. Setup.Arguments(_folder)];
        var start = new ProcessStartInfo(words[0], words[1..]) { RedirectStandardOutput = true, RedirectStandardError = true };
        start.Environment["Logging__LogLevel__Default"] = start.Environment["Logging__LogLevel__Akka"] = Setup.LogLevel;
        if (Setup.LogLevel is "Trace" or "Debug")
        {
            // Include the HTTP server's and client's logs, which a node filters out by default.
            start.Environment["Logging__LogLevel__Microsoft.AspNetCore"] = start.Environment["Logging__LogLevel__System.Net.Http"] = Setup.LogLevel;
        }

        foreach (var (name, value) in Setup.Environment)
        {
            start.Environment[name] = value;
        }

        if (faultPoint is not null)
        {
            start.Environment["WEBHOOK_FAULT_POINT"] = faultPoint;
        }

        var process = Process.Start(start)!;
        _processes.Add(process);
        _process = process;
        process.OutputDataReceived += (_, line) => Keep(line.Data);
        process.ErrorDataReceived += (_, line) => Keep(line.Data);
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        if (untilReady)
        {
            await UntilReadyAsync(TimeSpan.FromMinutes(3), cancellation);
        }
    }

    /// <summary>Sends SIGKILL.</summary>
    public void Kill() => Running.Kill();

    /// <summary>Sends SIGTERM, which starts a graceful shutdown. <see cref="ExitedAsync"/> waits for the exit.</summary>
    public void Terminate() => Running.Signal(PosixSignal.SIGTERM);

    /// <summary>Sends SIGHUP, as closing a terminal does.</summary>
    public void HangUp() => Running.Signal(PosixSignal.SIGHUP);

    /// <summary>Sends SIGSTOP, which pauses the process until <see cref="Thaw"/>.</summary>
    public void Freeze() => Running.Signal(SigStop);

    /// <summary>Sends SIGCONT.</summary>
    public void Thaw() => Running.Signal(SigCont);

    /// <summary><see cref="PosixSignal"/> has no name for SIGSTOP, but takes the system's number.</summary>
    public static PosixSignal SigStop => (PosixSignal)(OperatingSystem.IsMacOS() ? 17 : 19);

    /// <summary>SIGCONT, which Windows lacks.</summary>
    public static PosixSignal SigCont =>
        OperatingSystem.IsWindows() ? throw new PlatformNotSupportedException() : PosixSignal.SIGCONT;

    /// <summary>Waits for the process to exit, and returns its exit code.</summary>
    /// <exception cref="OperationCanceledException">No exit within <paramref name="atMost"/>, by default 90 s.</exception>
    public async Task<int> ExitedAsync(TimeSpan? atMost = null)
    {
        using var timeout = new CancellationTokenSource(atMost ?? ExitTimeout);
        await Running.WaitForExitAsync(timeout.Token);
        return Running.ExitCode;
    }

    /// <summary>Waits until <c>/healthz/ready</c> succeeds.</summary>
    /// <exception cref="TimeoutException">The node was not ready in time. The message has its output.</exception>
    /// <exception cref="InvalidOperationException">The node has exited.</exception>
    public Task UntilReadyAsync(TimeSpan atMost, CancellationToken cancellation = default) => Eventually.TrueAsync(
        () => !IsRunning
            ? throw new InvalidOperationException($"The node ended by itself with exit code {ExitCode}; it printed:\n{Output}")
            : this.IsReadyAsync(cancellation),
        () => $"the node is ready; it printed:\n{Output}",
        atMost,
        cancellation);

    /// <inheritdoc />
    public void Dispose()
    {
        if (IsRunning)
        {
            Kill();
            Running.WaitForExit();
        }

        _processes.ForEach(process => process.Dispose());
        _log?.Dispose();
        Api.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private void Keep(string? line)
    {
        _output.Add(line);
        if (line is not null && IsRemarkable(line))
        {
            _remarkable.Add(line);
        }

        if (line is not null && _log is not null)
        {
            lock (_log)
            {
                _log.WriteLine(line);
            }
        }
    }

    private static bool IsRemarkable(string line) =>
        !line.Contains("info: ", StringComparison.Ordinal)
        || line.Contains("[Cluster (", StringComparison.Ordinal)
        || line.Contains("downingProvider", StringComparison.Ordinal);
}
