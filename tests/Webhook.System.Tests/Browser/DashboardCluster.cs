using Webhook.Harness.Nodes;

namespace Webhook.Tests.Browser;

/// <summary>An in-process three-node cluster shared by the browser tests. Tests must not stop its nodes.</summary>
public sealed class DashboardCluster : IAsyncLifetime
{
    /// <summary>The operator key of all three nodes.</summary>
    public const string Key = "operator-key-of-the-shared-cluster";

    /// <summary>The support key of all three nodes.</summary>
    public const string SupportKey = "support-key-of-the-shared-cluster";

    /// <summary>The helpdesk key of all three nodes.</summary>
    public const string HelpdeskKey = "helpdesk-key-of-the-shared-cluster";

    private static readonly string[] Settings =
    [
        "--Webhook:Delivery:Interval=00:00:02", "--Webhook:ApiKeys:1:Name=help-desk", $"--Webhook:ApiKeys:1:Key={SupportKey}",
        "--Webhook:ApiKeys:1:Role=support",
        "--Webhook:ApiKeys:2:Name=first-line", $"--Webhook:ApiKeys:2:Key={HelpdeskKey}", "--Webhook:ApiKeys:2:Role=helpdesk",
        // A hanging request must outlast the test that looks at it.
        "--Webhook:Delivery:Timeout=00:01:00",
    ];

    public IReadOnlyList<LocalNode> Nodes { get; private set; } = [];

    public async Task InitializeAsync()
    {
        var database = await new SharedPostgres().NewDatabaseAsync();
        var setups = Enumerable.Range(0, 3).Select(_ => new NodeSetup { Database = database, OperatorKey = Key, Settings = Settings }).ToList();
        Nodes = setups.ConvertAll(setup => new LocalNode(setup with { SeedNodes = setups.ConvertAll(s => s.ContactPoint) }));
        await Task.WhenAll(Nodes.Select(node => node.StartAsync()));
    }

    public Task DisposeAsync() => Task.WhenAll(Nodes.Select(node => node.DisposeAsync().AsTask()));
}
