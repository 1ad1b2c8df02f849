using System.Diagnostics;
using System.Reflection;

namespace Webhook.Cli.Demo;

/// <summary>Starts the demo's sender process, and exchanges lines with it over standard input and output.</summary>
internal sealed class DemoSender : IAsyncDisposable
{
    private readonly Process _process;
    private readonly DemoLedger _ledger;
    private readonly Task _reading;

    private DemoSender(Process process, DemoLedger ledger)
    {
        _process = process;
        _ledger = ledger;
        _reading = ReadAsync();
    }

    public static DemoSender Start(string contactPoint, DemoLedger ledger)
    {
        var start = new ProcessStartInfo(Environment.ProcessPath!)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            UseShellExecute = false,
        };
        // Under `dotnet run` the executable is this program. Under `dotnet Webhook.Cluster.dll` it is the dotnet host.
        if (Path.GetFileNameWithoutExtension(Environment.ProcessPath) == "dotnet")
        {
            start.ArgumentList.Add(Assembly.GetEntryAssembly()!.Location);
        }

        start.ArgumentList.Add(DemoSenderCommand.Name);
        start.ArgumentList.Add(contactPoint);
        return new DemoSender(Process.Start(start)!, ledger);
    }

    public int ProcessId => _process.Id;

    public async Task SendAsync(string subscription, string eventId)
    {
        _ledger.Sent(subscription, eventId);
        await _process.StandardInput.WriteLineAsync($"{subscription} {eventId}");
        await _process.StandardInput.FlushAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _process.StandardInput.Close();
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(5));
        try
        {
            await _process.WaitForExitAsync(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            _process.Kill();
        }

        await _reading;
        _process.Dispose();
    }

    private async Task ReadAsync()
    {
        while (await _process.StandardOutput.ReadLineAsync() is { } line)
        {
            if (line.Split(' ') is [var subscription, var eventId, var receipt])
            {
                _ledger.Receipt(subscription, eventId, receipt);
            }
        }
    }
}
