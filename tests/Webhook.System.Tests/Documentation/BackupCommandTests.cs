using MySqlConnector;
using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;
using static Webhook.Tests.Documentation.OperatorShell;

namespace Webhook.Tests.Documentation;

/// <summary>Runs the manual's backup and restore commands, also with damaged input.</summary>
public sealed class BackupCommandTests : IDisposable
{
    private const string ContainerPage = "container-restore.md";

    private readonly OperatorShell _shell = new();

    public void Dispose() => _shell.Dispose();

    [Fact]
    public async Task PostgreSQL_commands_cover_every_table_and_leave_an_administrators_objects_alone()
    {
        await using var server = await PostgresServer.StartNewAsync();
        var database = await _shell.PreparePostgresAsync(server);
        await FillAsync(database);
        var (backUp, restore) = (Block("recovery.md", "pg_dump"), Block("recovery.md", "pg_restore"));

        await AdministerAsync(server, "guide", "CREATE EXTENSION pg_stat_statements");
        await _shell.RunAsync($"pg_dump --format=custom --file=\"$BACKUP\" guide\n{restore}");

        await AdministerAsync(server, "guide", "CREATE TABLE monitoring (id int)\nCREATE DATABASE guide_check OWNER guide");
        await BackUpPrivatelyAsync(backUp);
        Assert.NotEqual(0, (await _shell.TryAsync($"export PGPASSWORD=wrong\n{backUp}")).Code);
        await _shell.RunAsync(restore);
        await _shell.RunAsync(restore.Replace("--dbname=webhook", "--dbname=webhook_check", StringComparison.Ordinal));

        const string list = "psql --no-psqlrc --command 'SELECT indexdef FROM pg_indexes WHERE schemaname = current_schema ORDER BY 1' "
            + "--command 'SELECT tablename FROM pg_tables WHERE tableowner = current_user ORDER BY 1'";
        Assert.Equal(await _shell.RunAsync($"{list} guide"), await _shell.RunAsync($"{list} guide_check"));
        await AssertSoundAsync(NodeDatabase.PostgreSql($"{database.ConnectionString};Database=guide_check"));
    }

    [Fact]
    public async Task MySQL_commands_restore_a_complete_dump_and_reject_a_truncated_one()
    {
        await using var server = await MySqlServer.StartNewAsync();
        var login = new MySqlConnectionStringBuilder((await server.NewDatabaseAsync()).ConnectionString) { Database = "webhook" };
        var database = NodeDatabase.MySql(login.ConnectionString);
        await File.WriteAllTextAsync(Path.Combine(_shell.Folder, ".my.cnf"), $"[client]\nhost={login.Server}\nport={login.Port}\npassword={login.Password}\n");
        await FillAsync(database);
        var (client, dump) = MySqlServer.IsMariaDb ? ("mariadb", "mariadb-dump") : ("mysql", "mysqldump");
        var restore = Block("recovery.md", "tail").Replace("mysql ", $"{client} ", StringComparison.Ordinal);
        // The manual's user has no global privileges, which mysqldump needs with its default options.
        await _shell.RunAsync(
            $"{client} --user=webhook --execute='CREATE USER admin; GRANT ALL ON *.* TO admin WITH GRANT OPTION'\n"
                + $"{client} --user=admin --skip-password --execute='REVOKE ALL PRIVILEGES, GRANT OPTION FROM webhook; GRANT ALL ON webhook.* TO webhook'");

        await BackUpPrivatelyAsync(Block("recovery.md", dump));
        await _shell.RunAsync(restore);
        Assert.NotEqual(0, (await _shell.TryAsync($"truncate --size=2000 \"$BACKUP\"\n{restore}")).Code);

        await AssertSoundAsync(database);
    }

    [Theory]
    [InlineData("mkdir \"$BACKUP", "recovery.md", "test -s", "rm \"$BACKUP/webhook.db\"")]
    [InlineData("docker stop", ContainerPage, "docker run --rm --interactive", "truncate --size=20000 \"$BACKUP\"")]
    [InlineData(
        "docker stop", ContainerPage, "docker run --rm --interactive", "tar --create --file \"$BACKUP\" --files-from /dev/null")]
    public async Task Single_node_commands_restore_a_recognizable_backup_and_destroy_nothing_when_they_fail(
        string backUp, string restorePage, string restore, string damage)
    {
        var database = NodeDatabase.Sqlite(Path.Combine(_shell.DataFolder, "webhook.db"));
        await FillAsync(database);
        await BackUpPrivatelyAsync(Block("recovery.md", backUp));

        await _shell.RunAsync("rm --recursive volume/*");
        Assert.NotEqual(0, (await _shell.TryAsync(Block("recovery.md", backUp))).Code);
        await _shell.RunAsync(Block(restorePage, restore));
        await _shell.RunAsync(damage);
        Assert.NotEqual(0, (await _shell.TryAsync(Block(restorePage, restore))).Code);

        await AssertSoundAsync(database);
        Cluster.Clustering.RestoreMarker.MarkSqliteBackup(Path.Combine(_shell.DataFolder, "webhook.db"));
        Assert.NotEqual("0", (await _shell.RunAsync("sqlite3 volume/webhook.db 'PRAGMA user_version'")).Trim());
    }

    [Fact]
    public async Task Saving_a_containers_volume_before_a_restore_does_not_start_the_node()
    {
        var save = Block(ContainerPage, "docker run --rm --volume webhook:/data");
        var saved = await _shell.RunAsync($"mkdir restore; touch volume/webhook.db\n{save}\ntar --list --file restore/*.tar");

        Assert.Contains("webhook.db", saved, StringComparison.Ordinal);
        Assert.DoesNotContain("docker start", save, StringComparison.Ordinal);
    }

    [Fact]
    public void Containers_use_the_tested_command_of_the_systemd_restore() => Assert.StartsWith(
        Block("recovery.md", "pg_restore").TrimEnd(), Block(ContainerPage, "pg_restore"), StringComparison.Ordinal);

    private async Task BackUpPrivatelyAsync(string command)
    {
        await _shell.RunAsync($"umask 022\n{command}");
        Assert.Equal("", await _shell.RunAsync("find \"$BACKUP\" -perm /077"));
    }

    private static async Task FillAsync(NodeDatabase database)
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        // Only the end of its process closes all of a node's connections, and so removes SQLite's write-ahead log.
        using var node = new NodeProcess(new NodeSetup { Database = database });
        await node.StartAsync();
        await node.CreateSubscriptionAsync("customer-1", endpoint.Url, authorization: "Bearer their-token");
        await node.HandOverUntilAcceptedAsync("customer-1", "event-1");
        node.Terminate();
        Assert.Equal(0, await node.ExitedAsync());
    }

    private async Task AssertSoundAsync(NodeDatabase database)
    {
        (_shell.Variables["Webhook__Persistence__Provider"], _shell.Variables["Webhook__Persistence__ConnectionString"]) = database;
        Assert.Matches(@"Secrets decrypted +1\b", await _shell.RunAsync("webhook database verify"));
    }
}
