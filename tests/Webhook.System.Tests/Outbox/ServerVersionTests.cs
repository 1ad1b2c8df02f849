using Webhook.Harness.Databases;
using Xunit.Abstractions;

namespace Webhook.Tests.Outbox;

/// <summary>
/// Asks the shared servers for their versions, which <c>.ci/databases</c> reads from the output. Both projects that use the servers
/// compile this file.
/// </summary>
public sealed class ServerVersionTests(ServiceDatabases databases, ITestOutputHelper output) : IClassFixture<ServiceDatabases>
{
    [Fact]
    public async Task Tests_run_on_the_selected_PostgreSQL_server()
    {
        // Debian appends its package's version after a space.
        var version = (await QueryAsync(ServiceDatabases.PostgreSql, "SHOW server_version")).Split(' ')[0];
        output.WriteLine($"Server: PostgreSQL {version}");
        Assert.Contains($") {version}", await ToolRun.OfAsync(Path.Combine(PostgresBinaries.Find()!, "postgres"), "--version"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Tests_run_on_the_selected_MySQL_server()
    {
        var version = await QueryAsync(ServiceDatabases.MariaDb, "SELECT VERSION()");
        var isMariaDb = version.Contains("MariaDB", StringComparison.Ordinal);
        output.WriteLine($"Server: {(isMariaDb ? "MariaDB" : "MySQL")} {version}");
        Assert.Equal(MySqlServer.IsMariaDb, isMariaDb);
        var program = MySqlServer.Binaries is { } folder ? Path.Combine(folder, "mysqld") : "mariadbd";
        Assert.Contains($"Ver {version.Split('-')[0]}", await ToolRun.OfAsync(program, "--version"), StringComparison.Ordinal);
    }

    private async Task<string> QueryAsync(string kind, string sql) => Assert.Single(await (await databases.NewAsync(kind)).ReadAsync(sql));
}
