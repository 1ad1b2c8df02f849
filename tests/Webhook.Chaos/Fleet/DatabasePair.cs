using System.Net;
using Npgsql;
using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;

namespace Webhook.Chaos.Fleet;

/// <summary>Two PostgreSQL addresses, which every node lists. One has the primary; the other has a server only around a failover.</summary>
internal sealed class DatabasePair : IAsyncDisposable
{
    private readonly int[] _ports;
    private bool _isStandbyStopped;

    private DatabasePair(PostgresServer primary, IPAddress host)
    {
        Primary = primary;
        _ports = [PrimaryPort, Ports.Free(host)];
    }

    public PostgresServer Primary { get; private set; }

    /// <summary>The standby, or the old primary after a failover.</summary>
    public PostgresServer? Other { get; private set; }

    /// <summary>Reaches only the current primary.</summary>
    public string ConnectionString => Primary.ConnectionString;

    public IReadOnlyList<int> AllPorts => _ports;

    public int PrimaryPort => new NpgsqlConnectionStringBuilder(ConnectionString).Port;

    public static async Task<DatabasePair> StartAsync(IPAddress host) => new(await PostgresServer.StartNewAsync(host), host);

    /// <summary>Nodes list the addresses in alternating order, so that some node always tries an old primary first.</summary>
    public NodeDatabase DatabaseOf(int node)
    {
        var connection = new NpgsqlConnectionStringBuilder(ConnectionString);
        connection.Host = $"{connection.Host}:{_ports[node % 2]},{connection.Host}:{_ports[(node + 1) % 2]}";
        connection.Remove(nameof(connection.Port));
        return NodeDatabase.PostgreSql(connection.ConnectionString);
    }

    public async Task StartStandbyAsync(bool isSynchronous)
    {
        var port = _ports.Single(p => p != PrimaryPort);
        Other = await (isSynchronous ? Primary.StartSynchronousStandbyAsync(port) : Primary.StartStandbyAsync(port));
        _isStandbyStopped = false;
    }

    public Task StopStandbyAsync()
    {
        _isStandbyStopped = true;
        return Other!.StopAsync();
    }

    /// <summary>Crashes the primary if it is still running, and promotes the standby after <paramref name="outage"/>.</summary>
    public async Task FailOverAsync(TimeSpan outage, bool keepAddress, CancellationToken cancellation)
    {
        var standby = Other!;
        if (keepAddress)
        {
            await Primary.FailOverToAsync(standby, outage, cancellation);
            return;
        }

        await Primary.KillAsync();
        await Task.WhenAll(Task.Delay(outage, cancellation), _isStandbyStopped ? standby.StartAsync() : Task.CompletedTask);
        await standby.PromoteAsync();
        (Primary, Other) = (standby, Primary);
    }

    public async ValueTask RemoveOtherAsync()
    {
        await (Other?.DisposeAsync() ?? ValueTask.CompletedTask);
        Other = null;
    }

    public async ValueTask DisposeAsync()
    {
        await RemoveOtherAsync();
        await Primary.DisposeAsync();
    }
}
