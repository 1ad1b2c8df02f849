using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using MySqlConnector;
using Webhook.Harness.Nodes;
using Webhook.Harness.Waiting;

namespace Webhook.Harness.Databases;

/// <summary>
/// A server with a temporary data folder on a free loopback port: MySQL from the folder in <c>MYSQL_BIN</c>, or else the installed
/// MariaDB. It syncs to disk as in production.
/// </summary>
public sealed class MySqlServer : IReplicatedServer
{
    /// <summary>User and first database.</summary>
    private const string Name = "webhook";

    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(60);

    private readonly LastLines _output = new();
    private readonly string _folder;
    private readonly MySqlConnectionStringBuilder _connection;
    private Process? _process;

    private MySqlServer(string folder, MySqlConnectionStringBuilder connection)
    {
        _folder = folder;
        _connection = connection;
    }

    /// <summary>The folder of MySQL's programs; null if tests use MariaDB.</summary>
    public static string? Binaries => Environment.GetEnvironmentVariable("MYSQL_BIN") is { Length: > 0 } folder ? folder : null;

    /// <summary>Whether tests use MariaDB instead of MySQL.</summary>
    public static bool IsMariaDb => Binaries is null;

    /// <summary>The first database.</summary>
    public NodeDatabase Database => NodeDatabase.MySql(_connection.ConnectionString);

    /// <summary>The process id of the server.</summary>
    public int ProcessId => _process!.Id;

    private string DataFolder => Path.Combine(_folder, "data");

    /// <summary>Creates the data folder and starts the server.</summary>
    /// <exception cref="InvalidOperationException">The server could not be started.</exception>
    /// <exception cref="TimeoutException">The server did not respond within 60 s.</exception>
    public static Task<MySqlServer> StartNewAsync(params string[] options) =>
        StartAsync(Convert.ToHexString(RandomNumberGenerator.GetBytes(16)), options);

    /// <summary>Starts a server with a binary log, which a replica can follow.</summary>
    public static Task<MySqlServer> StartPrimaryAsync() => StartNewAsync(ReplicationOptions());

    /// <summary>Creates a further database, without a table.</summary>
    public async Task<NodeDatabase> NewDatabaseAsync()
    {
        var own = new MySqlConnectionStringBuilder(_connection.ConnectionString) { Database = $"{Name}_{Guid.NewGuid():N}" };
        await using var connection = new MySqlConnection(_connection.ConnectionString);
        await connection.OpenAsync();
        await using var create = new MySqlCommand($"CREATE DATABASE {own.Database}", connection);
        await create.ExecuteNonQueryAsync();
        return NodeDatabase.MySql(own.ConnectionString);
    }

    /// <summary>Starts a read-only replica. It replays the whole binary log, so it needs no backup.</summary>
    public async Task<MySqlServer> StartReplicaAsync()
    {
        var replica = await StartAsync(_connection.Password, [.. ReplicationOptions(), "--read-only"]);
        await replica.RunAsync(IsMariaDb
            ? $"CHANGE MASTER TO MASTER_HOST = '{_connection.Server}', MASTER_PORT = {_connection.Port}, MASTER_USER = '{Name}', "
                + $"MASTER_PASSWORD = '{_connection.Password}', MASTER_USE_GTID = no"
            : $"CHANGE REPLICATION SOURCE TO SOURCE_HOST = '{_connection.Server}', SOURCE_PORT = {_connection.Port}, SOURCE_USER = '{Name}', "
                + $"SOURCE_PASSWORD = '{_connection.Password}', GET_SOURCE_PUBLIC_KEY = 1");
        await replica.RunAsync("START REPLICA");
        await CatchUpAsync(replica);
        return replica;
    }

    /// <summary>Runs statements as the administrator, and returns the first value.</summary>
    public async Task<object?> RunAsync(string sql)
    {
        await using var connection = new MySqlConnection($"{_connection.ConnectionString};Pooling=false");
        await connection.OpenAsync();
        await using var command = new MySqlCommand(sql, connection);
        return await command.ExecuteScalarAsync();
    }

    async Task<IReplicatedServer> IReplicatedServer.AddStandbyAsync() => await StartReplicaAsync();

    async Task IReplicatedServer.HandOverToAsync(IReplicatedServer standby)
    {
        var replica = (MySqlServer)standby;
        await CatchUpAsync(replica);
        await replica.RunAsync("STOP REPLICA; SET GLOBAL read_only = OFF");
    }

    /// <summary>Crashes the server, and keeps its data.</summary>
    public Task KillAsync()
    {
        _process!.Kill();
        return _process.WaitForExitAsync();
    }

    /// <summary>Ends the server and throws its data away.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_process is not null)
        {
            await KillAsync();
            _process.Dispose();
        }

        Directory.Delete(_folder, recursive: true);
    }

    private static string[] ReplicationOptions() =>
    [
        "--log-bin=binlog", "--sync-binlog=1", IsMariaDb ? "--log-slave-updates" : "--log-replica-updates",
        $"--server-id={Random.Shared.Next(1, int.MaxValue)}",
    ];

    private static async Task<MySqlServer> StartAsync(string password, string[] options)
    {
        var connection = new MySqlConnectionStringBuilder
        {
            Server = IPAddress.Loopback.ToString(),
            Port = (uint)Ports.Free(),
            UserID = Name,
            Password = password,
            Database = Name,
        };
        var server = new MySqlServer(Directory.CreateTempSubdirectory("webhook-mysql-").FullName, connection);
        try
        {
            await server.StartAsync(options);
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    private async Task CatchUpAsync(MySqlServer replica)
    {
        var marker = $"marker_{Guid.NewGuid():N}";
        await RunAsync($"CREATE DATABASE {marker}");
        await Eventually.TrueAsync(
            async () => await replica.RunAsync($"SHOW DATABASES LIKE '{marker}'") is not null,
            () => $"the replica has caught up; it printed:\n{replica._output}",
            StartTimeout);
    }

    private async Task StartAsync(string[] options)
    {
        // Run at each start, before the server lets anybody in.
        var users = Path.Combine(_folder, "users.sql");
        await File.WriteAllTextAsync(
            users,
            $"""
            CREATE DATABASE IF NOT EXISTS {Name};
            CREATE USER IF NOT EXISTS {Name} IDENTIFIED BY '{_connection.Password}';
            GRANT ALL ON *.* TO {Name} WITH GRANT OPTION;

            """);
        await ServiceUser.OwnAsync(_folder);
        var program = await InitializeAsync();
        string[] words =
        [
            .. program, $"--port={_connection.Port}", $"--bind-address={_connection.Server}",
            $"--socket={Path.Combine(_folder, "socket")}", $"--pid-file={Path.Combine(_folder, "pid")}", $"--init-file={users}", "--skip-name-resolve",
            "--max-connections=500", .. options,
        ];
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
        await Eventually.TrueAsync(AnswersAsync, () => $"the server responds; it printed:\n{_output}", StartTimeout);
    }

    /// <summary>Creates the data folder, and returns the command that starts a server on it.</summary>
    private async Task<string[]> InitializeAsync()
    {
        // A starting server deletes all temporary tables in its tmpdir, including those of other servers.
        string[] data = ["--no-defaults", $"--datadir={DataFolder}", $"--tmpdir={_folder}"];
        if (Binaries is not { } binaries)
        {
            await ToolRun.OfAsync([.. ServiceUser.Launcher, "mariadb-install-db", .. data, "--auth-root-authentication-method=normal", "--skip-test-db"]);
            return [.. ServiceUser.Launcher, "mariadbd", .. data];
        }

        // A wrong folder must fail the tests, instead of leaving them out.
        var mysqld = Path.Combine(binaries, "mysqld");
        if (!File.Exists(mysqld))
        {
            throw new InvalidOperationException($"MYSQL_BIN: {binaries} has no mysqld.");
        }

        // Oracle's builds default to this character set and collation, but conda-forge's do not.
        string[] program = [.. ServiceUser.Launcher, mysqld, .. data, "--character-set-server=utf8mb4", "--collation-server=utf8mb4_0900_ai_ci"];
        await ToolRun.OfAsync([.. program, "--initialize-insecure"]);
        return [.. program, "--mysqlx=OFF"];
    }

    private async Task<bool> AnswersAsync()
    {
        if (_process!.HasExited)
        {
            throw new InvalidOperationException($"The server exited; it printed:\n{_output}");
        }

        try
        {
            await using var connection = new MySqlConnection(
                new MySqlConnectionStringBuilder(_connection.ConnectionString) { Pooling = false }.ConnectionString);
            await connection.OpenAsync();
            return true;
        }
        catch (MySqlException)
        {
            return false;
        }
    }
}
