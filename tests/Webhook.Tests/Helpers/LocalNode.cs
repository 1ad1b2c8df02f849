using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Webhook.Harness.Nodes;

namespace Webhook.Tests;

/// <summary>An <see cref="ApiNode"/> with the setup of a <see cref="NodeProcess"/>, for a node that no test kills.</summary>
public sealed class LocalNode(NodeSetup setup) : INode, IAsyncDisposable
{
    private readonly TempFolder _folder = new();
    private readonly LogLines _log = new();
    private ApiNode? _node;

    public NodeSetup Setup => setup;

    public HttpClient Api { get; } = setup.Connect();

    public string ContactPoint => setup.ContactPoint;

    public IServiceProvider Services => _node!.Services;

    /// <summary>What it logged.</summary>
    public string Output => string.Join('\n', _log);

    /// <summary>Starts one with the ports and the database of a process that has ended.</summary>
    public static async Task<LocalNode> ReplaceAsync(NodeProcess ended)
    {
        var node = new LocalNode(ended.Setup with { Database = ended.Setup.DatabaseIn(ended.Folder) });
        await node.StartAsync();
        return node;
    }

    /// <summary>Starts it, and waits until it is ready.</summary>
    public async Task StartAsync() => _node = await ApiNode.StartAsync(
        _folder,
        services => services.AddSingleton<ILoggerProvider>(_log),
        [
            .. setup.Arguments(_folder.Path), $"--Logging:LogLevel:Default={setup.LogLevel}", $"--Logging:LogLevel:Akka={setup.LogLevel}",
            "--Logging:Console:LogLevel:Default=None",
        ]);

    /// <summary>Has it leave and end, as SIGTERM does. It can be started again.</summary>
    public async Task StopAsync()
    {
        if (Interlocked.Exchange(ref _node, null) is { } node)
        {
            await node.DisposeAsync();
        }
    }

    /// <summary>Runs <c>database recover</c> with the stopped node's settings, without which it stays off a backup.</summary>
    public async Task RecoverAsync()
    {
        var (code, output, error) = await CommandRunner.RunAsync(["database", "recover", .. setup.Arguments(_folder.Path)]);
        Assert.True(code == 0, output + error);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        Api.Dispose();
        _log.Dispose();
        _folder.Dispose();
    }
}
