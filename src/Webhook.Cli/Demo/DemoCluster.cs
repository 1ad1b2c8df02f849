using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text.Json;

namespace Webhook.Cli.Demo;

/// <summary>The demo's node processes, with free ports, a temporary database and a short retry interval.</summary>
internal sealed class DemoCluster : IAsyncDisposable
{
    private const int PetabridgeCmdOffset = 10;
    private const int RemotingOffset = 50;
    private const int HttpOffset = 80;
    private const int PortalNodeNumber = 2;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(30);

    private readonly string _key = RandomNumberGenerator.GetHexString(64);
    private readonly string _folder;

    /// <summary>Creates the temporary folder, but starts no process yet.</summary>
    public DemoCluster(int size, TimeSpan interval)
    {
        var numbers = Enumerable.Range(1, size).ToList();
        var ports = FindFreePorts(numbers);
        _folder = Directory.CreateTempSubdirectory("webhook-demo-").FullName;
        var database = new Microsoft.Data.Sqlite.SqliteConnectionStringBuilder { DataSource = Path.Combine(_folder, "demo.db") };
        var catalog = Path.Combine(_folder, "event-types");
        SampleCatalog.Write(catalog);
        string[] settings =
        [
            $"--Webhook:EventTypesPath={catalog}",
            $"--Webhook:Persistence:ConnectionString={database}",
            $"--Webhook:Delivery:Interval={interval}",
            "--Webhook:Delivery:AllowHttp=true",
            "--Webhook:Delivery:AllowedNetworks:0=127.0.0.0/8",
            "--Logging:LogLevel:Default=Warning",
            .. numbers.Where(_ => size > 1)
                .Select(n => $"--Webhook:Cluster:SeedNodes:{n - 1}=akka.tcp://webhook@127.0.0.1:{ports + RemotingOffset + n}"),
        ];
        string[] key = ["--Webhook:ApiKeys:0:Name=demo", "--Webhook:ApiKeys:0:Role=operator", $"--Webhook:ApiKeys:0:Key={_key}"];
        Nodes = numbers.ConvertAll(n => new DemoNode(
            n, ports + RemotingOffset + n, ports + HttpOffset + n, _folder,
            [
                .. settings, $"--Webhook:PetabridgeCmd:Port={ports + PetabridgeCmdOffset + n}",
                .. n == PortalNodeNumber ? key : [],
            ]));
    }

    public IReadOnlyList<DemoNode> Nodes { get; }

    /// <summary>
    /// The only node with an API key. The others need no sign-in, but treat every visitor as an operator, so they cannot show
    /// the customer portal.
    /// </summary>
    public DemoNode PortalNode => Nodes[PortalNodeNumber - 1];

    /// <summary>Starts the nodes that are not running, and waits until every node can host subscriptions.</summary>
    public async Task StartAsync(CancellationToken cancellation)
    {
        foreach (var node in Nodes.Where(node => !node.IsRunning))
        {
            node.Start();
        }

        await WaitUntilAsync(
            async () =>
                (await GetMembersAsync(cancellation)).Count(m => m.GetProperty("status").ValueEquals("Up")) == Nodes.Count,
            cancellation);
        await WaitUntilAsync(async () => (await CountShardsAsync(cancellation)).Count == Nodes.Count, cancellation);
    }

    /// <summary>The number of shards on each node; empty if a node did not reply.</summary>
    public async Task<Dictionary<DemoNode, int>> CountShardsAsync(CancellationToken cancellation)
    {
        var view = await RequestAsync(api => api.GetAsync("/v1/cluster"), cancellation);
        return view.TryGetProperty("regions", out var regions) && regions.ValueKind == JsonValueKind.Array
            ? regions.EnumerateArray().ToDictionary(NodeOf, region => region.GetProperty("shards").EnumerateObject().Count())
            : [];
    }

    /// <summary>The node's entry in a running node's list of members; null if it is not a member.</summary>
    public async Task<JsonElement?> FindMemberAsync(DemoNode node, CancellationToken cancellation) =>
        (await GetMembersAsync(cancellation)).Where(member => NodeOf(member) == node).Cast<JsonElement?>().FirstOrDefault();

    /// <summary>The node that hosts a subscription, given the subscription's state from the API.</summary>
    public DemoNode HostOf(JsonElement subscription) =>
        Nodes.Single(node => subscription.GetProperty("node").ValueEquals(node.Address));

    /// <summary>Sends a request to <paramref name="to"/> or the first running node, and retries transient errors.</summary>
    /// <exception cref="DemoException">No node is running.</exception>
    public async Task<JsonElement> RequestAsync(
        Func<ApiConnection, Task<JsonElement>> request, CancellationToken cancellation, DemoNode? to = null)
    {
        while (true)
        {
            var node = Nodes.FirstOrDefault(node => node.IsRunning && (to is null || node == to));
            if (node is null)
            {
                ThrowIfNodeExited();
                throw new DemoException("No node is running.");
            }

            try
            {
                using var api = new ApiConnection(node.Url, _key);
                return await request(api).WaitAsync(RequestTimeout, cancellation);
            }
            catch (Exception e) when (e is HttpRequestException or TimeoutException or ApiException { IsTemporary: true })
            {
                await Task.Delay(PollInterval, cancellation);
            }
        }
    }

    /// <exception cref="DemoException">A node has exited unexpectedly.</exception>
    public async Task WaitUntilAsync(Func<Task<bool>> condition, CancellationToken cancellation)
    {
        while (!await condition())
        {
            await Task.Delay(PollInterval, cancellation);
            ThrowIfNodeExited();
        }
    }

    public Task WaitUntilAsync(Func<bool> condition, CancellationToken cancellation) =>
        WaitUntilAsync(() => Task.FromResult(condition()), cancellation);

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Nodes.Select(node => node.DisposeAsync().AsTask()));
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>
    /// Returns the start of a block of a hundred ports. The block is below the range for outgoing connections, which could
    /// otherwise take a killed node's port before its restart.
    /// </summary>
    private static int FindFreePorts(List<int> numbers)
    {
        int[] offsets = [PetabridgeCmdOffset, RemotingOffset, HttpOffset];
        return Enumerable.Range(200, 120).Select(block => (int?)(block * 100)).Shuffle()
                .FirstOrDefault(first => offsets.All(offset => numbers.All(n => IsFree(first!.Value + offset + n))))
            ?? throw new DemoException("There are no free ports on 127.0.0.1.");
    }

    private static bool IsFree(int port)
    {
        try
        {
            using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private async Task<IEnumerable<JsonElement>> GetMembersAsync(CancellationToken cancellation) =>
        (await RequestAsync(api => api.GetAsync("/v1/cluster?regions=false"), cancellation)).GetProperty("members")
            .EnumerateArray();

    private DemoNode NodeOf(JsonElement memberOrRegion) =>
        Nodes.Single(node => memberOrRegion.GetProperty("address").GetString()!.Split('@')[^1] == node.Address);

    private void ThrowIfNodeExited()
    {
        foreach (var node in Nodes)
        {
            node.ThrowIfExited();
        }
    }
}
