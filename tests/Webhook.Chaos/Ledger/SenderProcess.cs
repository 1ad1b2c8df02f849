using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Threading.Channels;

namespace Webhook.Chaos.Ledger;

/// <summary>Controls a process that runs <see cref="SenderCommand"/>.</summary>
internal sealed class SenderProcess : IDisposable
{
    public static readonly TimeSpan DrainTimeout = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan ResendTimeout = TimeSpan.FromMinutes(1);

    private readonly Process _process;
    private readonly string _folder;
    private readonly Channel<long> _resent = Channel.CreateBounded<long>(1);

    private SenderProcess(Process process, string folder)
    {
        (_process, _folder) = (process, folder);
        process.OutputDataReceived += (_, line) => OnOutput(line.Data);
        process.BeginOutputReadLine();
    }

    public static SenderProcess Start(IEnumerable<string> contacts, IEnumerable<string> subscriptions, IPAddress host, string folder, TimeSpan every)
    {
        Directory.CreateDirectory(folder);
        string[] arguments =
        [
            typeof(SenderProcess).Assembly.Location, SenderCommand.Name, "--host", $"{host}", "--folder", folder,
            "--every-ms", $"{every.TotalMilliseconds:0}", "--contact", .. contacts, "--subscription", .. subscriptions,
        ];
        return new SenderProcess(Process.Start(new ProcessStartInfo("dotnet", arguments) { RedirectStandardInput = true, RedirectStandardOutput = true })!, folder);
    }

    /// <returns>How many events the outbox queued again.</returns>
    public async Task<long> ResendAsync(DateTimeOffset since, CancellationToken cancellation)
    {
        await _process.StandardInput.WriteLineAsync($"{since:O}");
        return await _resent.Reader.ReadAsync(cancellation).AsTask().WaitAsync(ResendTimeout, cancellation);
    }

    /// <returns>Whether the sender drained its outbox and exited in time.</returns>
    public async Task<bool> StopAsync()
    {
        using var timeout = new CancellationTokenSource(DrainTimeout);
        try
        {
            _process.StandardInput.Close();
            await _process.WaitForExitAsync(timeout.Token);
            return _process.ExitCode == 0;
        }
        catch (Exception e) when (e is OperationCanceledException or IOException)
        {
            return false;
        }
    }

    public IEnumerable<LedgerEntry> ReadLedger() => LedgerEntry.ReadAll(Path.Combine(_folder, SenderCommand.LedgerFile));

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }

    private void OnOutput(string? line)
    {
        if (line?.StartsWith(SenderCommand.ResentPrefix, StringComparison.Ordinal) == true)
        {
            _resent.Writer.TryWrite(long.Parse(line.AsSpan(SenderCommand.ResentPrefix.Length), CultureInfo.InvariantCulture));
        }

        File.AppendAllText(Path.Combine(_folder, "sender.log"), $"{line}\n");
    }
}
