using Npgsql;
using Webhook.Cluster.Hosting;
using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Documentation;

/// <summary>Runs the manual's backup and restore commands in a folder of its own, changing only paths and names.</summary>
internal sealed class OperatorShell : IDisposable
{
    private readonly TempFolder _folder = new();

    public OperatorShell()
    {
        Variables["HOME"] = Folder;
        Variables["BACKUP"] = Backup;
        Variables["no_proxy"] = "*";
        Directory.CreateDirectory(DataFolder);
    }

    public string Folder => _folder.Path;

    public string Backup => Path.Combine(Folder, "backup");

    /// <summary>Stands in for a single node's folder or volume.</summary>
    public string DataFolder => Path.Combine(Folder, "volume");

    public Dictionary<string, string> Variables { get; } = [];

    /// <summary>The code block of a page that starts with <paramref name="start"/>, apart from a umask or sudo.</summary>
    public static string Block(string page, string start) => Manual.Pages.Single(p => p.Name == Path.Combine("docs", page))
        .CodeIn("(?:sh|sql)").Single(block => block.StartsWith(start, StringComparison.Ordinal)
            || block.StartsWith($"sudo {start}", StringComparison.Ordinal)
            || block.StartsWith($"(umask 077 && {start}", StringComparison.Ordinal));

    /// <summary>Creates the role and the database of the deployment guide, and logs in as that role.</summary>
    public async Task<NodeDatabase> PreparePostgresAsync(PostgresServer server)
    {
        // The server's superuser is also named "webhook", so the guide's role and database get another name here.
        await AdministerAsync(server, "webhook", Block("production.md", "CREATE ROLE").Replace("webhook", "guide", StringComparison.Ordinal));
        var owner = new NpgsqlConnectionStringBuilder(server.ConnectionString) { Username = "guide", Password = "secret", Database = "guide" };
        (Variables["PGHOST"], Variables["PGPORT"]) = (owner.Host!, $"{owner.Port}");
        (Variables["PGUSER"], Variables["PGPASSWORD"]) = (owner.Username, owner.Password);
        return NodeDatabase.PostgreSql(owner.ConnectionString);
    }

    /// <summary>Runs statements, one per line, as the server's administrator.</summary>
    public static async Task AdministerAsync(PostgresServer server, string database, string statements)
    {
        await using var connection = new NpgsqlConnection($"{server.ConnectionString};Database={database};Pooling=false");
        await connection.OpenAsync();
        foreach (var statement in statements.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            await using var command = new NpgsqlCommand(statement, connection);
            await command.ExecuteNonQueryAsync();
        }
    }

    /// <summary>Runs a script that must succeed, and returns its output.</summary>
    public async Task<string> RunAsync(string script)
    {
        var (code, output, error) = await TryAsync($"set -e\n{script}");
        Assert.True(code == 0, $"{script}\n{output}\n{error}");
        return output + error;
    }

    /// <summary>Runs a script as an operator's shell does, which continues after a command has failed.</summary>
    public Task<(int Code, string Output, string Error)> TryAsync(string script)
    {
        // There is no container engine in tests, so "docker run" runs the container's command on local folders.
        var prelude = $$"""
            PATH='{{string.Join(':', new[] { PostgresBinaries.Find(), MySqlServer.Binaries }.OfType<string>())}}':$PATH
            webhook() { dotnet '{{typeof(Node).Assembly.Location}}' "$@"; }
            sudo() { "$@"; }
            docker() {
              [ "$1" = run ] || return 0
              while [ "$1" != debian ]; do shift; done; shift
              local scratch; scratch=$(mktemp --directory --tmpdir=.)
              set -- "${@//\/data/./volume}"
              "${@//\/mnt/$scratch}"
            }

            """;
        var local = script
            .Replace("--dbname=webhook", "--dbname=guide", StringComparison.Ordinal)
            .Replace(".tmp\" webhook", ".tmp\" guide", StringComparison.Ordinal)
            .Replace("--recursive webhook:", "--recursive \"$(id --user)\"", StringComparison.Ordinal)
            .Replace("env -C /etc/webhook ", "", StringComparison.Ordinal)
            .Replace("/opt/webhook/webhook ", "webhook ", StringComparison.Ordinal)
            .Replace("/var/lib/webhook", DataFolder, StringComparison.Ordinal);
        return CommandRunner.RunProgramAsync("bash", Folder, input: "", ["-c", prelude + local], [.. Variables.Select(v => (v.Key, v.Value))]);
    }

    public void Dispose() => _folder.Dispose();
}
