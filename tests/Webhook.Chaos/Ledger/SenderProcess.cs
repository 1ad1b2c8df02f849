using System.Diagnostics;
using System.Net;

namespace Webhook.Chaos.Ledger;

/// <summary>Controls a process that runs <see cref="SenderCommand"/>.</summary>
internal sealed class SenderProcess : IDisposable
{
    public static readonly TimeSpan DrainTimeout = TimeSpan.FromMinutes(2);

    private readonly Process _process;
    private readonly string _folder;

    private SenderProcess(Process process, string folder)
    {
        (_process, _folder) = (process, folder);
        process.OutputDataReceived += (_, line) => File.AppendAllText(Path.Combine(folder, "sender.log"), $"{line.Data}\n");
        process.BeginOutputReadLine();
    }

    public static SenderProcess Start(
        IEnumerable<string> contacts, IEnumerable<string> subscriptions, IPAddress host, string folder, TimeSpan every,
        SentTypes types)
    {
        Directory.CreateDirectory(folder);
        string[] arguments =
        [
            typeof(SenderProcess).Assembly.Location, SenderCommand.Name, "--host", $"{host}", "--folder", folder,
            "--types", $"{types}", "--every-ms", $"{every.TotalMilliseconds:0}", "--contact", .. contacts,
            "--subscription", .. subscriptions,
        ];
        return new SenderProcess(
            Process.Start(
                new ProcessStartInfo("dotnet", arguments) { RedirectStandardInput = true, RedirectStandardOutput = true })!,
            folder);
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
}
