using Akka.Actor;

namespace Webhook.Cli.Demo;

/// <summary>A node like any other, on free ports and a database that is thrown away, with a shortened interval.</summary>
internal sealed class DemoNode : IAsyncDisposable
{
    private readonly WebApplication _node;
    private readonly string _folder;

    private DemoNode(WebApplication node, string folder)
    {
        _node = node;
        _folder = folder;
    }

    /// <summary>How long a retry waits here; five minutes unless configured.</summary>
    public const string Interval = "00:00:02";

    public Uri Url => new(_node.Urls.Single());

    /// <summary>Where senders reach it.</summary>
    public string ContactPoint => SelfCluster.SelfAddress.ToString();

    private Akka.Cluster.Cluster SelfCluster => Akka.Cluster.Cluster.Get(_node.Services.GetRequiredService<ActorSystem>());

    public static async Task<DemoNode> StartAsync(NodeFactory createNode, CancellationToken cancellation)
    {
        var folder = Directory.CreateTempSubdirectory("webhook-demo-").FullName;
        // Only with these settings: with those of this machine it could join a cluster, and take its events along when it ends.
        var node = new DemoNode(createNode(
        [
            "--Webhook:Http:Url=http://127.0.0.1:0",
            "--Webhook:Remoting:Port=0",
            $"--Webhook:Persistence:ConnectionString=Data Source={Path.Combine(folder, "demo.db")}",
            $"--Webhook:Delivery:Interval={Interval}",
            "--Webhook:Delivery:AllowHttp=true",
            "--Webhook:Delivery:AllowedNetworks:0=127.0.0.0/8",
            // Keys in clear and senders that leave are no news here. Akka's level does not follow the default.
            "--Logging:LogLevel:Default=Error",
            "--Logging:LogLevel:Akka=Error",
        ], areAll: true), folder);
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
