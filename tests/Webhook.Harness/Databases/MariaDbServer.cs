using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using MySqlConnector;
using Webhook.Harness.Nodes;
using Webhook.Harness.Waiting;

namespace Webhook.Harness.Databases;

/// <summary>A MariaDB server on loopback with a data folder that is thrown away, on a free port; it syncs to disk as in production.</summary>
public sealed class MariaDbServer : IAsyncDisposable
{
    /// <summary>User and first database.</summary>
    private const string Name = "webhook";

    private static readonly ServiceUser User = new("mysql");

    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(60);

    private readonly LastLines _output = new();
    private readonly string _folder;
    private readonly MySqlConnectionStringBuilder _connection;
    private Process? _process;

    private MariaDbServer(string folder, MySqlConnectionStringBuilder connection)
    {
        _folder = folder;
        _connection = connection;
    }

    private string DataFolder => Path.Combine(_folder, "data");

    /// <summary>Creates the data folder and starts the server.</summary>
    /// <exception cref="InvalidOperationException">MariaDB could not be started.</exception>
    /// <exception cref="TimeoutException">It did not answer within 60 s.</exception>
    public static async Task<MariaDbServer> StartNewAsync(params string[] options)
    {
        var connection = new MySqlConnectionStringBuilder
        {
            Server = IPAddress.Loopback.ToString(),
            Port = (uint)Ports.Free(),
            UserID = Name,
            Password = Convert.ToHexString(RandomNumberGenerator.GetBytes(16)),
            Database = Name,
        };
        var server = new MariaDbServer(Directory.CreateTempSubdirectory("webhook-mariadb-").FullName, connection);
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

    /// <summary>Ends the server and throws its data away.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_process is not null)
        {
            _process.Kill();
            await _process.WaitForExitAsync();
            _process.Dispose();
        }

        Directory.Delete(_folder, recursive: true);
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
        await User.OwnAsync(_folder);
        await ToolRun.OfAsync([.. User.Launcher, "mariadb-install-db", "--no-defaults", $"--datadir={DataFolder}", "--auth-root-authentication-method=normal", "--skip-test-db"]);
        string[] words =
        [
            .. User.Launcher, "mariadbd", "--no-defaults", $"--datadir={DataFolder}", $"--port={_connection.Port}", $"--bind-address={_connection.Server}",
            $"--socket={Path.Combine(_folder, "socket")}", $"--pid-file={Path.Combine(_folder, "pid")}", $"--init-file={users}", "--skip-name-resolve",
            "--max-connections=500", .. options,
        ];
        _process = Process.Start(new ProcessStartInfo(words[0], words[1..]) { RedirectStandardOutput = true, RedirectStandardError = true, WorkingDirectory = "/" })!;
        _process.OutputDataReceived += (_, line) => _output.Add(line.Data);
        _process.ErrorDataReceived += (_, line) => _output.Add(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
        await Eventually.TrueAsync(AnswersAsync, () => $"MariaDB answers; it printed:\n{_output}", StartTimeout);
    }

    private async Task<bool> AnswersAsync()
    {
        if (_process!.HasExited)
        {
            throw new InvalidOperationException($"MariaDB ended by itself; it printed:\n{_output}");
        }

        try
        {
            await using var connection = new MySqlConnection(new MySqlConnectionStringBuilder(_connection.ConnectionString) { Pooling = false }.ConnectionString);
            await connection.OpenAsync();
            return true;
        }
        catch (MySqlException)
        {
            return false;
        }
    }
}
