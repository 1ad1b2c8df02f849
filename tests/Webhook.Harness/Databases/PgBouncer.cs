using System.Diagnostics;
using System.Net;
using System.Runtime.InteropServices;
using Npgsql;
using Webhook.Harness.Nodes;
using Webhook.Harness.Waiting;

namespace Webhook.Harness.Databases;

/// <summary>When PgBouncer returns a client's server connection to the pool.</summary>
public enum PoolMode
{
    /// <summary>When the client disconnects.</summary>
    Session,

    /// <summary>After each transaction.</summary>
    Transaction,
}

/// <summary>A PgBouncer on loopback, in front of a PostgreSQL server.</summary>
public sealed class PgBouncer : IAsyncDisposable
{
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(20);

    private readonly LastLines _output = new();
    private readonly string _folder;
    private readonly Process _process;

    private PgBouncer(string folder, Process process, NodeDatabase database)
    {
        _folder = folder;
        _process = process;
        Database = database;
        process.ErrorDataReceived += (_, line) => _output.Add(line.Data);
        process.BeginErrorReadLine();
    }

    /// <summary>The database, with a connection string that goes through PgBouncer.</summary>
    public NodeDatabase Database { get; }

    /// <summary>Starts PgBouncer on a free port, and waits until it accepts connections.</summary>
    /// <param name="backend">The PostgreSQL database that PgBouncer connects to.</param>
    /// <param name="mode">The pooling mode.</param>
    /// <param name="connections">The pool size. Server connections are used in round-robin order.</param>
    /// <exception cref="TimeoutException">PgBouncer did not start in time. The message contains its output.</exception>
    public static async Task<PgBouncer> StartAsync(NodeDatabase backend, PoolMode mode, int connections)
    {
        ArgumentNullException.ThrowIfNull(backend);
        var server = new NpgsqlConnectionStringBuilder(backend.ConnectionString);
        var port = Ports.Free();
        var folder = Directory.CreateTempSubdirectory("webhook-pgbouncer-").FullName;
        var settings = Path.Combine(folder, "pgbouncer.ini");
        await File.WriteAllTextAsync(
            settings,
            $"""
            [databases]
            {server.Database} = host={server.Host} port={server.Port} user={server.Username} password={server.Password}
            [pgbouncer]
            listen_addr = {IPAddress.Loopback}
            listen_port = {port}
            unix_socket_dir =
            auth_type = any
            pool_mode = {(mode == PoolMode.Session ? "session" : "transaction")}
            default_pool_size = {connections}
            max_client_conn = 1000
            server_round_robin = 1
            """);
        string[] command = [.. ServiceUser.Launcher, "pgbouncer", settings];
        await ServiceUser.OwnAsync(folder);
        var start = new ProcessStartInfo(command[0], command[1..]) { RedirectStandardError = true, WorkingDirectory = "/" };
        var process = Process.Start(start)!;
        var pooled = new NpgsqlConnectionStringBuilder(backend.ConnectionString)
        {
            Host = IPAddress.Loopback.ToString(),
            Port = port,
        };
        var pooler = new PgBouncer(folder, process, NodeDatabase.PostgreSql(pooled.ConnectionString));
        try
        {
            await Eventually.TrueAsync(
                pooler.AcceptsConnectionsAsync, () => $"PgBouncer accepts connections. Output:\n{pooler._output}", StartTimeout);
            return pooler;
        }
        catch
        {
            await pooler.DisposeAsync();
            throw;
        }
    }

    /// <summary>Stops PgBouncer, which closes its connections.</summary>
    public async ValueTask DisposeAsync()
    {
        _process.Signal(PosixSignal.SIGTERM);
        using (var timeout = new CancellationTokenSource(StartTimeout))
        {
            await _process.WaitForExitAsync(timeout.Token);
        }

        _process.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private async Task<bool> AcceptsConnectionsAsync()
    {
        try
        {
            await using var connection = new NpgsqlConnection(
                new NpgsqlConnectionStringBuilder(Database.ConnectionString) { Pooling = false }.ConnectionString);
            await connection.OpenAsync();
            return true;
        }
        catch (NpgsqlException) when (!_process.HasExited)
        {
            return false;
        }
    }
}
