using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;

namespace Webhook.Tests;

/// <summary>One MariaDB server for all tests; each gets a database of its own, without a table.</summary>
public sealed class SharedMariaDb
{
    private static readonly Lazy<Task<MariaDbServer>> Shared = TestRun.Share(() => MariaDbServer.StartNewAsync());

    private readonly Lazy<Task<MariaDbServer>> _server = Shared;

    public async Task<NodeDatabase> NewDatabaseAsync() => await (await _server.Value).NewDatabaseAsync();
}
