using Microsoft.Data.Sqlite;

namespace Webhook.Tests.Persistence;

public sealed class SqlitePoolsTests
{
    [Fact]
    public void Clearing_a_folder_closes_all_pools_of_its_database()
    {
        using var folder = new TempFolder();
        Write($"Data Source={folder.File}");
        Write($"Data Source={folder.File};Default Timeout=10");

        SqlitePools.ClearIn(folder.Path);

        // SQLite deletes the log when the last connection closes.
        Assert.False(File.Exists($"{folder.File}-wal"));
    }

    private static void Write(string connectionString)
    {
        using var connection = new SqliteConnection(connectionString);
        connection.Open();
        using var command = connection.CreateCommand();
        command.CommandText = "PRAGMA journal_mode=WAL; CREATE TABLE IF NOT EXISTS t (n); INSERT INTO t VALUES (1)";
        command.ExecuteNonQuery();
    }
}
