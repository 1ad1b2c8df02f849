using System.Globalization;
using LinqToDB.Data;
using Webhook.Cli;
using Webhook.Cluster.Hosting;
using Webhook.Cluster.Security;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Harness.Nodes;
using Webhook.Persistence;
using Webhook.Tests.Released;

namespace Webhook.Tests.Hosting;

[Trait("Category", "Gate")]
public sealed class DatabaseCopyTests : IDisposable
{
    private readonly TempFolder _source = new();

    public DatabaseCopyTests() => new ReleasedState("0.9.0").CopySqlite(_source);

    private string KeyFolder => Path.Combine(_source.Path, "keys");

    public void Dispose() => _source.Dispose();

    [Theory]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task Every_value_arrives_in_a_migrated_database_and_the_source_is_unchanged(string provider)
    {
        // The other tests copy the released database as it is, without these tables.
        await _source.OpenDatabase().EnsureAsync(SignOutTable.Definition);
        await new ReplayTable(_source.OpenDatabase(), TimeProvider.System, Changes.NeverRepeated())
            .TrySaveAsync(new StoredReplay { Subscription = "a", Id = "1" });
        // These rows are only in the write-ahead log, as after a crash.
        await ChangeSourceAsync("""
            INSERT INTO webhook_links VALUES ('a', 1), ('A', 2);
            INSERT INTO webhook_sign_outs VALUES ('session', 1, 2);
            INSERT INTO webhook_members (address, seen_at) VALUES ('crashed', 1);
            INSERT INTO webhook_outages VALUES ('a', 1, 2, 3, 4, 5);
            INSERT INTO snapshot VALUES ('large', 1, 1, zeroblob(3000000), NULL, NULL);
            INSERT INTO journal (created, deleted, persistence_id, sequence_number, message) VALUES (1, 1, 'large', 1, x'');
            UPDATE webhook_audit SET detail = 'Zoë 🎓 '' \ @p0';
            UPDATE webhook_subscriptions SET trusted_ca_expires_at = '9999-12-31 23:59:59+00:00';
            """);
        var before = await DumpAsync(NodeDatabase.Sqlite(_source.File));
        await using var target = await StoredNode.CreateAsync(provider);
        await target.RunAsync(0, "migrate");

        var report = await target.RunAsync(0, "copy", "--from", _source.File);

        Assert.Matches("(?s)journal +100%.*sound.*graceful.*unencrypted.*Never", report);
        await ChangeSourceAsync("DELETE FROM webhook_members");
        await AssertRefusedAsync("not empty", CopyAsync(target));
        Assert.Equal(before, await DumpAsync(target.Setup.Database!));
        Assert.Equal(before, await DumpAsync(NodeDatabase.Sqlite(_source.File)));
        Assert.Equal((0, 0), (await target.CountAsync("webhook_epoch"), await target.CountAsync("webhook_members")));
        await target.RunAsync(0, "verify");

        async Task<List<string>> DumpAsync(NodeDatabase database)
        {
            await using var connection = Database.Open(database.Provider, database.ConnectionString).Connect();
            await using var source = _source.OpenDatabase().Connect();
            List<string> lines = [];
            var tables = await source.QueryToListAsync<string>("""
                SELECT name FROM sqlite_master WHERE type = 'table' AND name NOT LIKE 'sqlite%'
                AND name NOT IN ('tags', 'webhook_keys', 'webhook_members', 'webhook_probe', 'webhook_epoch', 'webhook_totals')
                """);
            Assert.Contains("journal", tables);
            foreach (var table in tables)
            {
                var columns = await source.QueryToListAsync<string>(
                    $"SELECT name FROM pragma_table_info('{table}') WHERE name <> 'ordering'");
                var rows = await connection.QueryToListAsync(
                    row => string.Join('|', columns.Select(column => Format(row[column]))), $"SELECT * FROM {table}");
                Assert.NotEmpty(rows);
                lines.AddRange(rows.Order(StringComparer.Ordinal));
            }

            return lines;
        }
    }

    [Theory]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task Interrupted_copy_is_unusable_after_every_batch_and_can_be_repeated(string provider)
    {
        await ChangeSourceAsync("INSERT INTO webhook_links VALUES ('deleted-before-the-last-run', 1)");
        await using var target = await StoredNode.CreateAsync(provider);
        var verifier = Node.CreateVerifier([.. target.Setup.Arguments(target.Folder)]);
        var reached = new HashSet<CopyProgress>();
        var isLast = false;
        while (!isLast)
        {
            await Assert.ThrowsAsync<OperationCanceledException>(() => CopyAsync(target, InterruptAtTheEnd, InterruptOnce));
            await AssertRefusedAsync("unfinished", verifier.VerifySharedDataAsync(default));
        }

        Assert.Contains("unfinished", await target.RunAsync(1, "add-key", "--yes"), StringComparison.Ordinal);
        await ChangeSourceAsync("DELETE FROM webhook_links");
        await target.RunAsync(0, "copy", "--from", _source.File);
        Assert.Equal(0, await target.CountAsync("webhook_links"));

        void InterruptOnce(CopyProgress progress)
        {
            if (reached.Add(progress))
            {
                throw new OperationCanceledException();
            }
        }

        Task InterruptAtTheEnd()
        {
            isLast = true;
            throw new OperationCanceledException();
        }
    }

    [Theory]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task Run_cannot_finish_after_another_has_taken_over(string provider)
    {
        await using var target = await StoredNode.CreateAsync(provider);
        await AssertRefusedAsync("taken over", CopyAsync(target, () => Assert.ThrowsAsync<OperationCanceledException>(
            () => CopyAsync(target, onProgress: _ => throw new OperationCanceledException()))));
        await target.RunAsync(2, "verify");
    }

    [Theory]
    [InlineData("INSERT INTO webhook_members (address, seen_at) VALUES ('a', 1)", "webhook_members")]
    [InlineData("INSERT INTO webhook_keys VALUES ('key', '<key />', 1)", "webhook_keys")]
    [InlineData("INSERT INTO snapshot VALUES ('a', 1, 1, '')", "snapshot")]
    public async Task Target_with_data_or_members_is_left_alone(string sql, string table)
    {
        await using var target = await StoredNode.CreateAsync(DatabaseProvider.PostgreSql);
        await target.RunAsync(0, "migrate");
        await target.ExecuteAsync(sql);

        await AssertRefusedAsync("not empty", CopyAsync(target));

        Assert.Equal((1, 0), (await target.CountAsync(table), await target.CountAsync("webhook_keys WHERE name <> 'key'")));
    }

    [Theory]
    [InlineData("DROP TABLE journal", "not a node's")]
    [InlineData("ALTER TABLE webhook_subscriptions DROP COLUMN facts_sequence", "0.9.0")]
    [InlineData("CREATE TABLE webhook_future (id int)", "webhook_future")]
    [InlineData("ALTER TABLE webhook_audit ADD future int", "column")]
    [InlineData("UPDATE journal SET manifest = 'zz' WHERE persistence_id = 'subscription-waiting'", "damaged")]
    public async Task Source_that_cannot_be_copied_intact_is_refused(string sql, string word)
    {
        await ChangeSourceAsync(sql);
        await using var target = await StoredNode.CreateAsync(DatabaseProvider.PostgreSql);
        Assert.Contains(word, await target.RunAsync(1, "copy", "--from", _source.File), StringComparison.Ordinal);
        await target.RunAsync(2, "verify");
    }

    [Fact]
    public async Task Killed_nodes_file_without_its_WAL_is_refused_until_the_operator_accepts_the_loss()
    {
        using var node = new NodeProcess(
            new NodeSetup { Database = NodeDatabase.Sqlite(_source.File), Settings = ["--Webhook:Delivery:Enabled=false"] });
        await node.StartAsync();
        await node.CreateSubscriptionAsync("only-in-the-wal", "http://127.0.0.1:1/hook");
        node.Kill();
        await node.ExitedAsync();
        File.Delete($"{_source.File}-wal");
        await using var target = await StoredNode.CreateAsync(DatabaseProvider.PostgreSql);

        await AssertRefusedAsync("-wal is missing", CopyAsync(target));

        await File.WriteAllTextAsync($"{_source.File}-wal", "");
        Assert.True((await CopyAsync(target)).SourceHadMembers);
    }

    [Fact]
    public async Task Corrupt_or_missing_keys_are_refused()
    {
        await using var target = await StoredNode.CreateAsync(DatabaseProvider.PostgreSql);
        await File.WriteAllTextAsync(Path.Combine(KeyFolder, "key-2.xml"), "<key");
        await AssertRefusedAsync("key-2.xml", CopyAsync(target));
        Directory.Delete(KeyFolder, recursive: true);
        await AssertRefusedAsync("no encryption keys", CopyAsync(target));
    }

    [Fact]
    public async Task Copy_fails_if_a_node_uses_the_source_meanwhile()
    {
        await using var target = await StoredNode.CreateAsync(DatabaseProvider.PostgreSql);
        await AssertRefusedAsync("is using", CopyAsync(target, () => ChangeSourceAsync("UPDATE webhook_epoch SET epoch = 'a'")));
    }

    [Fact]
    public async Task Copy_fails_if_the_target_loses_rows()
    {
        await using var target = await StoredNode.CreateAsync(DatabaseProvider.PostgreSql);
        await using var other = Database.Open(DatabaseProvider.PostgreSql, target.Setup.Database!.ConnectionString).Connect();
        await AssertRefusedAsync("webhook_audit", CopyAsync(target, onProgress: _ => other.Execute("DELETE FROM webhook_audit")));
    }

    private static string Format(object value) => value switch
    {
        DBNull => "null",
        bool flag => flag ? "1" : "0",
        byte[] bytes => Convert.ToBase64String(bytes),
        DateTime time => $"{time.Ticks / TimeSpan.TicksPerMicrosecond}",
        string text when text.EndsWith("+00:00", StringComparison.Ordinal)
            && DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, out var time) => Format(time.UtcDateTime),
        _ => $"{value}",
    };

    private static async Task AssertRefusedAsync(string word, Task work) =>
        Assert.Contains(word, (await Assert.ThrowsAnyAsync<SystemException>(() => work)).Message, StringComparison.Ordinal);

    private Task ChangeSourceAsync(string sql) => _source.OpenDatabase().WriteAsync(connection => connection.ExecuteAsync(sql));

    private Task<CopyResult> CopyAsync(
        StoredNode target, Func<Task>? verify = null, Action<CopyProgress>? onProgress = null) =>
        DatabaseCopy.Create([.. target.Setup.Arguments(target.Folder)], _source.File)
            .RunAsync(onProgress ?? (_ => { }), verify ?? (() => Task.CompletedTask), default);
}
