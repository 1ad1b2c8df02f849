using LinqToDB.Data;
using Webhook.Cluster.Subscriptions.Retention;
using Webhook.Domain;
using Webhook.Persistence;

namespace Webhook.Tests.Subscriptions.Retention;

public sealed class JournalPrunerTests : IDisposable
{
    private const int Expired = 3_000;

    private static readonly DateTimeOffset Now = DateTimeOffset.UtcNow;

    private readonly TempFolder _folder = new();
    private int _statements;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Retained_records_are_scanned_once_regardless_of_how_many_expire()
    {
        var alone = await DeleteAsync("alone", staying: 1);
        var busy = await DeleteAsync("busy", staying: 50_000);
        // Five extra statements scan the retained records; scanning once per deleted page would take thirty.
        Assert.InRange(busy - alone, 0, 10);
    }

    /// <summary>Deletes <see cref="Expired"/> records of a subscription, and counts the statements.</summary>
    private async Task<int> DeleteAsync(string id, int staying)
    {
        var database = Database.Open(DatabaseProvider.Sqlite, $"Data Source={_folder.File}", () => Interlocked.Increment(ref _statements));
        await DatabaseSchema.CreateAsync(database, []);
        await using var connection = database.Connect();
        await connection.ExecuteAsync(
            """
            INSERT INTO journal (persistence_id, sequence_number, created, message, manifest, identifier, writer_uuid, deleted)
            WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < @last)
            SELECT @id, n, CASE WHEN n <= @expired THEN 0 ELSE @now END, x'', 'sp1', 1, '', 0 FROM numbers
            """,
            new DataParameter("id", $"subscription-{id}"),
            new DataParameter("last", Expired + staying),
            new DataParameter("expired", Expired),
            new DataParameter("now", Now.UtcTicks));
        await connection.ExecuteAsync(
            "INSERT INTO snapshot (persistence_id, sequence_number, created, snapshot, manifest, serializer_id) VALUES (@id, @last, 0, x'', '', 1)",
            new DataParameter("id", $"subscription-{id}"),
            new DataParameter("last", Expired + staying));

        using var pruner = new JournalPruner(database, new DeliveryPolicy(TimeSpan.FromMinutes(5), 3, 10_000, TimeSpan.FromDays(3), AllowHttp: true));
        _statements = 0;
        await pruner.RunAsync(new PayloadDeletion(id, Expired + staying, Now.AddDays(-1), [], EventQueue.None));
        Assert.Equal(staying, await connection.ExecuteAsync<int>("SELECT COUNT(*) FROM journal WHERE persistence_id = @id", new DataParameter("id", $"subscription-{id}")));
        return _statements;
    }
}
