using LinqToDB.Data;
using Webhook.Persistence;

namespace Webhook.Tests.Persistence;

public sealed class RowCounterTests
{
    [Fact]
    public async Task A_SQLite_connection_that_is_busy_when_the_count_starts_is_counted_too()
    {
        const string ThousandRows =
            "WITH RECURSIVE numbers(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < 1000) "
                + "SELECT COUNT(*) FROM numbers";
        using var folder = new TempFolder();
        var database = Database.Open(DatabaseProvider.Sqlite, $"Data Source={folder.File}");
        var busy = await database.OpenAsync();
        var returned = new TaskCompletionSource();

        var counting = new RowCounter(database).CountAsync(async () =>
        {
            await returned.Task;
            await database.ReadAsync(connection => connection.ExecuteAsync<long>(ThousandRows));
        });
        await busy.DisposeAsync();
        returned.SetResult();

        Assert.InRange(await counting, 1000, long.MaxValue);
    }
}
