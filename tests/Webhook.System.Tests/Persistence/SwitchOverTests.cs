using LinqToDB.Data;
using Npgsql;
using Webhook.Harness.Databases;
using Webhook.Persistence;
using Webhook.Persistence.Journal;
using Webhook.Persistence.PostgreSql;

namespace Webhook.Tests.Persistence;

/// <summary>Switchover between a primary and its standby.</summary>
public sealed class SwitchOverTests : IAsyncLifetime
{
    private PostgresServer _first = null!;
    private PostgresServer _second = null!;

    public async Task InitializeAsync()
    {
        _first = await PostgresServer.StartNewAsync();
        _second = await _first.StartStandbyAsync();
    }

    public async Task DisposeAsync()
    {
        await _second.DisposeAsync();
        await _first.DisposeAsync();
    }

    [Fact]
    public async Task Writes_follow_the_primary_after_a_switchover()
    {
        var (first, second) = (PartsOf(_first), PartsOf(_second));
        var database = Open(new NpgsqlConnectionStringBuilder(_first.ConnectionString) { Host = $"{second.Host}:{second.Port},{first.Host}:{first.Port}" });
        await DatabaseSchema.CreateAsync(database, []);
        var journal = new JournalTable(database);
        await journal.InsertAsync([Row(1)]);
        // A graceful shutdown sends the remaining commits only to a standby that has already connected.
        await Eventually.TrueAsync(
            () => database.ReadAsync(primary => primary.ExecuteAsync<bool>(
                "SELECT EXISTS (SELECT FROM pg_stat_replication WHERE state = 'streaming')")),
            "the standby is streaming");

        await _first.StopAsync();
        var waiting = journal.InsertAsync([Row(2)]);
        await _second.PromoteAsync();
        await _first.FollowAsync(_second);
        await waiting;
        await journal.InsertAsync([Row(3)]);
        await using var connection = Open(second).Connect();
        Assert.Equal([1L, 2, 3], await connection.QueryToListAsync<long>("SELECT sequence_number FROM journal ORDER BY 1"));

        // A connection string with only the new standby gets an error that explains the fix.
        var refused = await Assert.ThrowsAsync<PostgresException>(() => ShortCommandTimeout.UntilResponseAsync(
            () => new JournalTable(Open(new($"{first};Command Timeout=1"))).InsertAsync([Row(4)])));
        Assert.Contains("connect to the primary", DatabaseFault.Describe(refused), StringComparison.Ordinal);
    }

    private static NpgsqlConnectionStringBuilder PartsOf(PostgresServer server) => new(server.ConnectionString);

    private static Database Open(NpgsqlConnectionStringBuilder connection) => Database.Open(DatabaseProvider.PostgreSql, connection.ToString());

    private static SerializedRecord Row(long number) => new("subscription-a", number, 1, [1], "m", 1, "writer");
}
