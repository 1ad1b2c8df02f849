using Akka.Actor;

namespace Webhook.Cli.Demo;

/// <summary>A regular node with free ports, a temporary database and a short retry interval.</summary>
internal sealed class DemoNode : IAsyncDisposable
{
    private readonly WebApplication _node;
    private readonly string _folder;

    private DemoNode(WebApplication node, string folder)
    {
        _node = node;
        _folder = folder;
    }

    /// <summary>The demo's retry interval. The product's default is five minutes.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    public Uri Url => new(_node.Urls.Single());

    /// <summary>The remoting address that senders connect to.</summary>
    public string ContactPoint => SelfCluster.SelfAddress.ToString();

    private Akka.Cluster.Cluster SelfCluster => Akka.Cluster.Cluster.Get(_node.Services.GetRequiredService<ActorSystem>());

    public static async Task<DemoNode> StartAsync(NodeFactory createNode, CancellationToken cancellation)
    {
        var folder = Directory.CreateTempSubdirectory("webhook-demo-").FullName;
        // Ignore the machine's configuration, or the demo could join a real cluster and take that cluster's events with it on
        // exit.
        var node = new DemoNode(createNode(
        [
            "--Webhook:Http:Url=http://127.0.0.1:0",
            "--Webhook:Remoting:Port=0",
            $"--Webhook:Persistence:ConnectionString=Data Source={Path.Combine(folder, "demo.db")}",
            $"--Webhook:Delivery:Interval={Interval}",
            "--Webhook:Delivery:AllowHttp=true",
            "--Webhook:Delivery:AllowedNetworks:0=127.0.0.0/8",
            // Hide expected warnings about unencrypted keys and disconnecting senders. Akka's log level must be set separately.
            "--Logging:LogLevel:Default=Error",
            "--Logging:LogLevel:Akka=Error",
        ], argumentsOnly: true), folder);
        await node._node.StartAsync(cancellation);
        var up = new TaskCompletionSource();
        node.SelfCluster.RegisterOnMemberUp(up.SetResult);
        await up.Task.WaitAsync(cancellation);
        return node;
    }

    public async ValueTask DisposeAsync()
    {
        await _node.StopAsync();
        await _node.DisposeAsync();
        Microsoft.Data.Sqlite.SqliteConnection.ClearAllPools();
        Directory.Delete(_folder, recursive: true);
    }
}
