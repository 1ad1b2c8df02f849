using Akka.Actor;

namespace Webhook.Tests.Persistence;

/// <summary>The SQLite journal, tested against a real file.</summary>
[Trait("Category", "Gate")]
public sealed class SqliteJournalTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Concurrent_recoveries_are_limited()
    {
        await using var node = await TestNode.StartAsync(_folder.Path);
        Assert.Equal(16, node.System.Settings.Config.GetInt("akka.persistence.max-concurrent-recoveries"));
    }

    [Fact]
    public async Task Concurrent_writes_are_recovered_and_each_incarnation_has_its_own_writer_id()
    {
        await using (var first = await TestNode.StartAsync(_folder.Path))
        {
            await Task.WhenAll(Enumerable.Range(0, 30).Select(i => first.AddAsync($"{i}", 20)));
        }

        await using var second = await TestNode.StartAsync(_folder.Path);
        Assert.All(await Task.WhenAll(Enumerable.Range(0, 30).Select(i => second.AddAsync($"{i}", 1))), count => Assert.Equal(21, count));
        Assert.Equal((1, 2), (Writers("1 AND 20"), Writers("1 AND 21")));

        long Writers(string numbers)
        {
            using var connection = second.Database.OpenSqlite();
            using var command = connection.CreateCommand();
            command.CommandText =
                $"SELECT COUNT(DISTINCT writer_uuid) FROM journal WHERE persistence_id = 'subscription-7' AND sequence_number BETWEEN {numbers}";
            return (long)command.ExecuteScalar()!;
        }
    }

    [Fact]
    public async Task Actor_continues_after_the_record_of_another_writer()
    {
        await using var node = await TestNode.StartAsync(_folder.Path);
        await node.AddAsync("taken", 1);
        using (var connection = node.Database.OpenSqlite())
        {
            using var command = connection.CreateCommand();
            command.CommandText = """
                INSERT INTO journal
                    (persistence_id, sequence_number, created, message, manifest, identifier, writer_uuid, deleted)
                SELECT persistence_id, sequence_number + 1, created, message, manifest, identifier, 'other', 0
                FROM journal WHERE persistence_id = 'subscription-taken'
                """;
            command.ExecuteNonQuery();
        }

        node.Region.Tell(new TestNode.Add("taken", 1));
        await Eventually.TrueAsync(async () => await CountAsync() >= 3, "the next incarnation recovers the existing record");

        async Task<int> CountAsync()
        {
            try
            {
                return await node.Region.Ask<int>(new TestNode.Add("taken", 1), TimeSpan.FromSeconds(1));
            }
            catch (AskTimeoutException)
            {
                return 0;
            }
        }
    }
}
