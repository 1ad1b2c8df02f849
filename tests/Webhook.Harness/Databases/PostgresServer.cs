using System.Diagnostics;
using System.Net;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Npgsql;
using Webhook.Harness.Nodes;
using Webhook.Harness.Waiting;

namespace Webhook.Harness.Databases;

/// <summary>A PostgreSQL server with a data folder that is thrown away, on a free port; it syncs to disk as in production.</summary>
public sealed class PostgresServer : IReplicatedServer
{
    /// <summary>User and database.</summary>
    private const string Name = "webhook";

    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(60);

    private readonly LastLines _output = new();
    private readonly string _binaries;
    private string _folder;
    private readonly NpgsqlConnectionStringBuilder _connection;
    private Process? _process;

    private PostgresServer(string binaries, string folder, NpgsqlConnectionStringBuilder connection)
    {
        _binaries = binaries;
        _folder = folder;
        _connection = connection;
    }

    /// <summary>How nodes reach it.</summary>
    public string ConnectionString => _connection.ConnectionString;

    /// <summary>The same for a node's settings.</summary>
    public NodeDatabase Database => NodeDatabase.PostgreSql(ConnectionString);

    /// <summary>The process id of the server's first process, which starts the others.</summary>
    public int ProcessId => _process!.Id;

    /// <summary>The last lines that the server printed.</summary>
    public string Output => _output.ToString();

    private string DataFolder => Path.Combine(_folder, "data");

    /// <summary>Creates the data folder and starts the server.</summary>
    /// <param name="address">Where it listens; loopback unless nodes live in network namespaces.</param>
    /// <exception cref="InvalidOperationException">PostgreSQL is not installed, or could not be started.</exception>
    public static async Task<PostgresServer> StartNewAsync(IPAddress? address = null)
    {
        address ??= IPAddress.Loopback;
        var binaries = PostgresBinaries.Find()
            ?? throw new InvalidOperationException("initdb is missing; install PostgreSQL, whose programs are sought under /usr/lib/postgresql and in PATH.");
        var connection = new NpgsqlConnectionStringBuilder
        {
            Host = address.ToString(),
            Port = Ports.Free(address),
            Username = Name,
            Password = Convert.ToHexString(RandomNumberGenerator.GetBytes(16)),
            Database = Name,
        };
        if (!IPAddress.IsLoopback(address))
        {
            // This server has no certificate, and nodes verify a remote server unless a mode is named.
            connection.SslMode = SslMode.Prefer;
        }

        var server = new PostgresServer(binaries, Directory.CreateTempSubdirectory("webhook-postgres-").FullName, connection);
        try
        {
            await server.CreateAsync();
            await server.StartAsync();
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts the server on its data folder and waits until it answers.</summary>
    /// <param name="settings">Overrides for this run, as <c>name=value</c>.</param>
    /// <exception cref="TimeoutException">It did not answer within 60 s.</exception>
    public async Task StartAsync(params string[] settings)
    {
        string[] words =
        [
            .. ServiceUser.Launcher, Path.Combine(_binaries, "postgres"), "-D", DataFolder, "-p", $"{_connection.Port}",
            "-c", $"listen_addresses={_connection.Host}", "-c", "unix_socket_directories=", "-c", "fsync=on",
            // Tests share a server, and each node has a pool of its own.
            "-c", "max_connections=500",
            .. settings.Select(setting => $"--{setting}"),
        ];
        _process?.Dispose();
        _process = Process.Start(new ProcessStartInfo(words[0], words[1..])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = "/"
        })!;
        _process.OutputDataReceived += (_, line) => _output.Add(line.Data);
        _process.ErrorDataReceived += (_, line) => _output.Add(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
        await Eventually.TrueAsync(AnswersAsync, () => $"PostgreSQL answers; it printed:\n{Output}", StartTimeout);
    }

    /// <summary>Restarts the server with a PEM certificate chain and key, and lets it accept only TLS connections.</summary>
    public async Task RequireTlsAsync(string chain, string key, string authentication = "scram-sha-256")
    {
        await StopAsync();
        await File.WriteAllTextAsync(Path.Combine(DataFolder, "server.crt"), chain);
        await File.WriteAllTextAsync(Path.Combine(DataFolder, "server.key"), key);
        await File.WriteAllTextAsync(Path.Combine(DataFolder, "pg_hba.conf"), $"hostssl all all all {authentication}\n");
        await File.AppendAllTextAsync(Path.Combine(DataFolder, "postgresql.conf"), "\nssl = on\n");
        await ToolRun.OfAsync("chmod", "600", Path.Combine(DataFolder, "server.key"));
        await ServiceUser.OwnAsync(DataFolder);
        await StartAsync();
    }

    /// <summary>Moves the data into a new folder with <c>pg_upgrade</c>, and restarts the same version.</summary>
    public async Task UpgradeAsync()
    {
        await StopAsync();
        var old = Path.Combine(_folder, "old");
        Directory.Move(DataFolder, old);
        await CreateAsync();
        await ToolRun.OfAsync(
            [
                .. ServiceUser.Launcher, "env", "-C", _folder, $"PGPASSWORD={_connection.Password}",
                Path.Combine(_binaries, "pg_upgrade"), "-b", _binaries, "-d", old, "-D", DataFolder, "-U", Name, "--no-sync",
            ]);
        await StartAsync();
    }

    /// <summary>Ends the server in order: sessions are cut, data is flushed.</summary>
    public Task StopAsync() => EndAsync(PosixSignal.SIGINT);

    /// <summary>Ends the server at once, as a crash does: nothing is flushed, the next start recovers from its log.</summary>
    public Task KillAsync() => EndAsync(PosixSignal.SIGQUIT);

    /// <summary>Creates a further database, without a table.</summary>
    public async Task<NodeDatabase> NewDatabaseAsync()
    {
        var name = $"{Name}_{Guid.NewGuid():N}";
        await using var connection = await OpenAdministrationAsync();
        await CreateDatabaseAsync(connection, name);
        return NodeDatabase.PostgreSql(new NpgsqlConnectionStringBuilder(ConnectionString) { Database = name }.ConnectionString);
    }

    /// <summary>Writes a backup of the database as it is at this moment, while it is in use.</summary>
    public Task BackUpAsync(string file) => ToolRun.OfAsync(Path.Combine(_binaries, "pg_dump"), "--format=custom", $"--file={file}", $"--dbname={Uri(Name)}");

    /// <summary>Replaces the database by an empty one, and ends connections that a pool has kept.</summary>
    public Task EmptyAsync() => ToolRun.OfAsync(
        Path.Combine(_binaries, "psql"), $"--dbname={Uri("postgres")}", "--set=ON_ERROR_STOP=1",
        "--command", $"DROP DATABASE {Name} WITH (FORCE)", "--command", $"CREATE DATABASE {Name}");

    /// <summary>Replaces the database by what a backup holds.</summary>
    public async Task RestoreAsync(string file)
    {
        await EmptyAsync();
        await ToolRun.OfAsync(Path.Combine(_binaries, "pg_restore"), "--exit-on-error", $"--dbname={Uri(Name)}", file);
    }

    /// <summary>Makes the database read-only or writable, and ends open sessions so that the change applies to all.</summary>
    public async Task SetReadOnlyAsync(bool readOnly)
    {
        await using var connection = await OpenAdministrationAsync();
        await using var change = new NpgsqlCommand($"ALTER DATABASE {Name} SET default_transaction_read_only = {(readOnly ? "on" : "off")}", connection);
        await change.ExecuteNonQueryAsync();
        await using var end = new NpgsqlCommand("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = @name", connection);
        end.Parameters.AddWithValue("name", Name);
        await end.ExecuteNonQueryAsync();
    }

    /// <summary>Starts a standby of this server, with a data folder of its own.</summary>
    public async Task<PostgresServer> StartStandbyAsync(int? port = null)
    {
        var connection = new NpgsqlConnectionStringBuilder(ConnectionString) { Port = port ?? Ports.Free(IPAddress.Parse(_connection.Host!)) };
        var standby = new PostgresServer(_binaries, Directory.CreateTempSubdirectory("webhook-postgres-").FullName, connection);
        await ServiceUser.OwnAsync(standby._folder);
        await ToolRun.OfAsync(
            [
                .. ServiceUser.Launcher, Path.Combine(_binaries, "pg_basebackup"), "-D", standby.DataFolder, "--checkpoint=fast",
                "--no-sync", $"--dbname={Uri("postgres")}"
            ]);
        await standby.FollowAsync(this);
        return standby;
    }

    /// <summary>Starts a standby without which no commit is confirmed from now on.</summary>
    public async Task<PostgresServer> StartSynchronousStandbyAsync(int? port = null)
    {
        var standby = await StartStandbyAsync(port);
        await using var connection = await OpenAdministrationAsync();
        foreach (var statement in new[] { "ALTER SYSTEM SET synchronous_standby_names = '*'", "SELECT pg_reload_conf()" })
        {
            await using var change = new NpgsqlCommand(statement, connection);
            await change.ExecuteNonQueryAsync();
        }

        await using var state = new NpgsqlCommand("SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'sync'", connection);
        await Eventually.TrueAsync(async () => (long)(await state.ExecuteScalarAsync())! == 1, "the standby is synchronous");
        return standby;
    }

    /// <summary>Crashes this server; after a while its standby takes its place and its address. The old data is left to the standby.</summary>
    public async Task FailOverToAsync(PostgresServer standby, TimeSpan after, CancellationToken cancellation = default)
    {
        await KillAsync();
        await Task.Delay(after, cancellation);
        await SwapDataAsync(standby);
        await PromoteAsync();
    }

    /// <summary>Stops both servers, and starts this one on the other's data folder.</summary>
    public async Task SwapDataAsync(PostgresServer other)
    {
        await KillAsync();
        await other.StopAsync();
        (_folder, other._folder) = (other._folder, _folder);
        await StartAsync();
    }

    /// <summary>The database with both servers in its connection string, this one first.</summary>
    public NodeDatabase WithStandby(PostgresServer standby) => NodeDatabase.PostgreSql(
        new NpgsqlConnectionStringBuilder(ConnectionString)
        {
            Host = $"{_connection.Host}:{_connection.Port},{standby._connection.Host}:{standby._connection.Port}",
        }.ConnectionString);

    /// <summary>Starts this server, which was stopped in order, as a standby of <paramref name="primary"/>.</summary>
    public async Task FollowAsync(PostgresServer primary)
    {
        await File.AppendAllTextAsync(Path.Combine(DataFolder, "postgresql.conf"), $"\nprimary_conninfo = '{primary.Uri("postgres")}'\n");
        await File.WriteAllTextAsync(Path.Combine(DataFolder, "standby.signal"), "");
        await ServiceUser.OwnAsync(DataFolder);
        await StartAsync();
    }

    /// <summary>Makes this standby the primary.</summary>
    public async Task PromoteAsync()
    {
        await using var connection = await OpenAdministrationAsync();
        await using var promote = new NpgsqlCommand("SELECT pg_promote()", connection);
        await promote.ExecuteNonQueryAsync();
    }

    async Task<IReplicatedServer> IReplicatedServer.AddStandbyAsync() => await StartStandbyAsync();

    async Task IReplicatedServer.HandOverToAsync(IReplicatedServer standby)
    {
        // A graceful shutdown sends the remaining commits to the standby.
        await StopAsync();
        await ((PostgresServer)standby).PromoteAsync();
    }

    /// <summary>Ends the server and throws its data away.</summary>
    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        _process?.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private async Task CreateAsync()
    {
        var password = Path.Combine(_folder, "password");
        await File.WriteAllTextAsync(password, _connection.Password);
        await ServiceUser.OwnAsync(_folder);

        // The empty data folder need not outlive the machine; what the server writes into it is synced.
        await ToolRun.OfAsync(
            [
                .. ServiceUser.Launcher, Path.Combine(_binaries, "initdb"), "-D", DataFolder, "-U", Name, "-E", "UTF8",
                "--locale=C", "-A", "scram-sha-256", "--pwfile", password, "--no-sync"
            ]);
        File.Delete(password);
        if (!IPAddress.IsLoopback(IPAddress.Parse(_connection.Host!)))
        {
            await File.AppendAllTextAsync(Path.Combine(DataFolder, "pg_hba.conf"), $"host all,replication all {_connection.Host}/24 scram-sha-256\n");
        }
    }

    private string Uri(string database) => $"postgresql://{Name}:{_connection.Password}@{_connection.Host}:{_connection.Port}/{database}";

    private async Task<NpgsqlConnection> OpenAdministrationAsync()
    {
        var connection = new NpgsqlConnection(new NpgsqlConnectionStringBuilder(ConnectionString) { Database = "postgres", Pooling = false }.ConnectionString);
        await connection.OpenAsync();
        return connection;
    }

    private static async Task CreateDatabaseAsync(NpgsqlConnection connection, string name)
    {
        await using var create = new NpgsqlCommand($"CREATE DATABASE {name}", connection);
        await create.ExecuteNonQueryAsync();
    }

    private async Task<bool> AnswersAsync()
    {
        if (_process!.HasExited)
        {
            throw new InvalidOperationException($"PostgreSQL ended by itself; it printed:\n{Output}");
        }

        try
        {
            await using var connection = await OpenAdministrationAsync();
            await using var known = new NpgsqlCommand($"SELECT 1 FROM pg_database WHERE datname = '{Name}'", connection);
            if (await known.ExecuteScalarAsync() is null)
            {
                await CreateDatabaseAsync(connection, Name);
            }

            return true;
        }
        catch (NpgsqlException)
        {
            return false;
        }
    }

    private async Task EndAsync(PosixSignal signal)
    {
        if (_process is { HasExited: false })
        {
            _process.Signal(signal);
            using var timeout = new CancellationTokenSource(StartTimeout);
            await _process.WaitForExitAsync(timeout.Token);
        }
    }
}
