using System.Diagnostics;
using System.Net;
using System.Runtime.InteropServices;
using Webhook.Harness.Waiting;

namespace Webhook.Harness.Nodes;

/// <summary>A running <c>outbox relay</c>. Disposing kills the process.</summary>
public sealed class RelayProcess : IDisposable
{
    private readonly LastLines _output = new();
    private readonly Process _process;

    /// <summary>Starts a relay for a node, with the node's launcher and program.</summary>
    public RelayProcess(string database, NodeSetup node, string? key = null, string? keep = null, bool listens = true)
    {
        ArgumentNullException.ThrowIfNull(node);
        string[] listen = listens ? ["--listen", $"{Http.BaseAddress}"] : [];
        string[] period = keep is null ? [] : ["--keep", keep];
        string[] words = [.. node.Launcher, .. node.Invocation, "outbox", "relay", .. period, .. listen];
        _process = Process.Start(new ProcessStartInfo(words[0], words[1..])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["WEBHOOK_OUTBOX_DATABASE"] = database, ["WEBHOOK_URL"] = $"{node.Url}", ["WEBHOOK_KEY"] = key },
        })!;
        _process.OutputDataReceived += (_, line) => _output.Add(line.Data);
        _process.ErrorDataReceived += (_, line) => _output.Add(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    /// <summary>A client for the health and metrics routes.</summary>
    public HttpClient Http { get; } = new() { BaseAddress = new Uri($"http://127.0.0.1:{Ports.Free()}") };

    /// <summary>The last lines that the relay printed.</summary>
    public string Output => _output.ToString();

    /// <summary>Waits until the relay has printed the text.</summary>
    public Task UntilLoggedAsync(string text) =>
        Eventually.TrueAsync(() => Output.Contains(text, StringComparison.Ordinal), () => $"the relay logs {text}:\n{Output}");

    /// <summary>Waits until the readiness check returns the status.</summary>
    public Task UntilReadinessAsync(HttpStatusCode status) => Eventually.TrueAsync(
        async () =>
        {
            try
            {
                using var response = await Http.GetAsync("/healthz/ready");
                return response.StatusCode == status;
            }
            catch (HttpRequestException)
            {
                return false;
            }
        },
        () => $"the relay's readiness is {status}:\n{Output}");

    /// <summary>Sends SIGKILL.</summary>
    public void Kill() => _process.Kill();

    /// <summary>Sends SIGTERM, and returns the exit code.</summary>
    public Task<int> StopAsync()
    {
        _process.Signal(PosixSignal.SIGTERM);
        return ExitedAsync();
    }

    /// <summary>Waits until the relay has exited, and returns the exit code.</summary>
    public async Task<int> ExitedAsync()
    {
        await _process.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(1));
        return _process.ExitCode;
    }

    /// <inheritdoc />
    public void Dispose()
    {
        _process.Kill();
        _process.Dispose();
        Http.Dispose();
    }
}
