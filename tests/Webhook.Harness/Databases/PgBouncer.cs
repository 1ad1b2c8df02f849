using System.Diagnostics;
using System.Net;
using Npgsql;
using Webhook.Harness.Nodes;
using Webhook.Harness.Waiting;

namespace Webhook.Harness.Databases;

/// <summary>When a pooler gives a client's server connection to the next client.</summary>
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

    /// <summary>The database that it was started for, as nodes reach it through the pooler.</summary>
    public NodeDatabase Database { get; }

    /// <summary>Starts one with the settings that its package has, but for these.</summary>
    /// <param name="behind">The database that it connects to.</param>
    /// <param name="mode">When clients share a server connection.</param>
    /// <param name="connections">How many server connections it has; each client's next transaction gets the one that rested longest.</param>
    /// <exception cref="TimeoutException">It did not answer in time; the message holds what it printed.</exception>
    public static async Task<PgBouncer> StartAsync(NodeDatabase behind, PoolMode mode, int connections)
    {
        ArgumentNullException.ThrowIfNull(behind);
        var server = new NpgsqlConnectionStringBuilder(behind.ConnectionString);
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
        string[] words = [.. ServiceUser.Launcher, "pgbouncer", settings];
        await ServiceUser.OwnAsync(folder);
        var process = Process.Start(new ProcessStartInfo(words[0], words[1..]) { RedirectStandardError = true, WorkingDirectory = "/" })!;
        var pooled = new NpgsqlConnectionStringBuilder(behind.ConnectionString) { Host = IPAddress.Loopback.ToString(), Port = port };
        var pooler = new PgBouncer(folder, process, NodeDatabase.PostgreSql(pooled.ConnectionString));
        try
        {
            await Eventually.TrueAsync(pooler.AnswersAsync, () => $"PgBouncer answers; it printed:\n{pooler._output}", StartTimeout);
            return pooler;
        }
        catch
        {
            await pooler.DisposeAsync();
            throw;
        }
    }

    /// <summary>Ends it, and the connections through it.</summary>
    public async ValueTask DisposeAsync()
    {
        _process.Send(Signal.Terminate);
        using (var timeout = new CancellationTokenSource(StartTimeout))
        {
            await _process.WaitForExitAsync(timeout.Token);
        }

        _process.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private async Task<bool> AnswersAsync()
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
