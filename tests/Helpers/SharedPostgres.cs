using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;

namespace Webhook.Tests;

/// <summary>One PostgreSQL server for all tests; each gets a database of its own, without a table.</summary>
public sealed class SharedPostgres
{
    private static readonly Lazy<Task<PostgresServer>> Shared = TestRun.Share(() => PostgresServer.StartNewAsync());

    private readonly Lazy<Task<PostgresServer>> _server = Shared;

    public async Task<NodeDatabase> NewDatabaseAsync() => await (await _server.Value).NewDatabaseAsync();
}
