using LinqToDB.Data;
using Webhook.Persistence;

namespace Webhook.Tests.Persistence;

public sealed class SqliteSchemaTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Only_the_keys_are_indexed_even_in_tables_from_an_earlier_version()
    {
        var database = _folder.OpenDatabase();
        await DatabaseSchema.CreateAsync(database, []);
        await using var connection = database.Connect();
        await connection.ExecuteAsync("""
            CREATE INDEX journal_created_idx ON journal (created); CREATE INDEX journal_sequence_number_idx ON journal (sequence_number);
            CREATE INDEX snapshot_created_idx ON snapshot (created); CREATE INDEX snapshot_sequence_number_idx ON snapshot (sequence_number)
            """);

        await DatabaseSchema.CreateAsync(database, []);

        Assert.Equal(
            ["journal_uq", "sqlite_autoindex_snapshot_1"],
            await connection.QueryToListAsync<string>(
                "SELECT name FROM sqlite_master WHERE type = 'index' AND tbl_name IN ('journal', 'snapshot') ORDER BY name"));
    }

    [Fact]
    public async Task Unique_key_missing_after_an_interrupted_startup_is_created_by_the_next_startup()
    {
        var database = _folder.OpenDatabase();
        await DatabaseSchema.CreateAsync(database, []);
        await using var connection = database.Connect();
        await connection.ExecuteAsync("DROP INDEX journal_uq");

        await DatabaseSchema.CreateAsync(database, []);

        Assert.Equal(
            "CREATE UNIQUE INDEX journal_uq ON journal (persistence_id, sequence_number)",
            await connection.ExecuteAsync<string>("SELECT sql FROM sqlite_master WHERE name = 'journal_uq'"));
    }

    /// <summary>Up to SQLite 3.51.2, a checkpoint concurrent with a write could corrupt the file.</summary>
    [Fact]
    public async Task Bundled_SQLite_version_can_checkpoint_safely_during_writes()
    {
        await using var connection = _folder.OpenDatabase().Connect();
        Assert.True(Version.Parse(await connection.ExecuteAsync<string>("SELECT sqlite_version()")) > new Version(3, 51, 2));
    }
}
