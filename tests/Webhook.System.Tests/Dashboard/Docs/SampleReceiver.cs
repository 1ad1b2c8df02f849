using System.Diagnostics;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;
using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Dashboard.Docs;

/// <summary>Runs a sample receiver as <c>docs/receiver-reference.md</c> describes, but on a free port and with its library preinstalled.</summary>
internal sealed class SampleReceiver : IAsyncDisposable
{
    private readonly TempFolder _folder = new();
    private readonly StringBuilder _printed = new();
    private readonly int _port = Ports.Free();
    private Process _process = null!;

    public string Url => $"http://127.0.0.1:{_port}/";

    public string Printed
    {
        get
        {
            lock (_printed)
            {
                return _printed.ToString();
            }
        }
    }

    public static Task<SampleReceiver> StartAsync(string language)
    {
        var (file, code) = GuideText.Samples(language).Single();
        return StartAsync(file, code, Regex.Replace(GuideText.Section(language).Code[0], "^(npm|pip|composer) .*\n", ""));
    }

    public static async Task<SampleReceiver> StartAsync(string file, string program, string commands)
    {
        var receiver = new SampleReceiver();
        await File.WriteAllTextAsync(Path.Combine(receiver._folder.Path, file), receiver.UseTestPort(program));
        Directory.CreateSymbolicLink(Path.Combine(receiver._folder.Path, "node_modules"), Path.Combine(ReferenceLibrary.Folder, "node_modules"));
        Directory.CreateSymbolicLink(Path.Combine(receiver._folder.Path, "vendor"), Path.Combine(ReferenceLibrary.Folder, "php"));
        receiver.Run(receiver.UseTestPort(commands));
        try
        {
            await Eventually.TrueAsync(receiver.ListensAsync, $"{file} listens", seconds: 120);
            return receiver;
        }
        catch
        {
            await receiver.DisposeAsync();
            throw;
        }
    }

    /// <summary>Runs the guide's script, optionally with a different secret, and returns the receiver's response.</summary>
    public Task<string> SendSampleAsync(string? secret = null)
    {
        var command = UseTestPort(GuideText.Samples("Try it locally").Single().Code);
        return ToolRun.OfAsync("bash", "-c", secret is null ? command : Regex.Replace(command, "^secret=.*", $"secret={secret}", RegexOptions.Multiline));
    }

    public async ValueTask DisposeAsync()
    {
        _process.Kill(entireProcessTree: true);
        await _process.WaitForExitAsync();
        _process.Dispose();
        _folder.Dispose();
    }

    private string UseTestPort(string code) =>
        code.Replace("localhost", "127.0.0.1", StringComparison.Ordinal).Replace("8000", $"{_port}", StringComparison.Ordinal);

    private void Run(string commands)
    {
        var start = new ProcessStartInfo("bash", ["-c", commands])
        {
            WorkingDirectory = _folder.Path,
            RedirectStandardOutput = true,
            RedirectStandardError = true
        };
        start.Environment["PYTHONPATH"] = Path.Combine(ReferenceLibrary.Folder, "python");
        // Keep build servers from outliving the test.
        start.Environment["MSBUILDDISABLENODEREUSE"] = "1";
        start.Environment["UseSharedCompilation"] = "false";
        _process = Process.Start(start)!;
        _process.OutputDataReceived += Capture;
        _process.ErrorDataReceived += Capture;
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    private void Capture(object sender, DataReceivedEventArgs line)
    {
        lock (_printed)
        {
            _printed.AppendLine(line.Data);
        }
    }

    private async Task<bool> ListensAsync()
    {
        Assert.False(_process.HasExited, Printed);
        try
        {
            using var connection = new TcpClient();
            await connection.ConnectAsync("127.0.0.1", _port);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
