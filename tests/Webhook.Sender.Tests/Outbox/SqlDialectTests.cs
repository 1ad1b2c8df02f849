using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging;
using Webhook.Messages;
using Webhook.Outbox;

namespace Webhook.Tests.Outbox;

public sealed class SqlDialectTests
{
    [Fact]
    public async Task Unsupported_database_gets_an_error_that_names_the_supported_ones()
    {
        var error = await Assert.ThrowsAsync<NotSupportedException>(() => new LessonOutbox(ConnectToUnknown).CreateTableAsync());
        Assert.All(["PostgreSQL", "MySQL", "MariaDB", "SQLite"], name => Assert.Contains(name, error.Message, StringComparison.Ordinal));

        await using var service = await ServiceInstance.StartAsync(ConnectToUnknown, new FakeLessonEventSender(), TimeSpan.FromDays(2));
        await Eventually.TrueAsync(() => service.Log.Collector.Count > 0, "the background service logs the error");
        var line = Assert.Single(service.Log.Collector.GetSnapshot());
        Assert.Equal(LogLevel.Error, line.Level);
        Assert.Contains(error.Message, line.Message, StringComparison.Ordinal);
    }

    /// <summary>Like SQL Server, this database fails both <c>version()</c> and <c>sqlite_version()</c>.</summary>
    private static SqliteConnection ConnectToUnknown()
    {
        var connection = new SqliteConnection("Data Source=:memory:");
        connection.CreateFunction<string>("sqlite_version", () => throw new InvalidOperationException("Unknown function."));
        return connection;
    }
}
