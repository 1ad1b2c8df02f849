using Microsoft.Extensions.Logging.Abstractions;
using Webhook.Cli;
using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;
using Webhook.Outbox;
using Webhook.Persistence;

namespace Webhook.Tests.Outbox;

public sealed class OutboxConnectionTests
{
    private const string Insert =
        """INSERT INTO lesson_outbox (subscription_id, event_id, payload) VALUES ('a', 'e', '{"user": {"id": 7}}')""";

    [Fact]
    public async Task Sessions_that_PgBouncer_shares_with_the_service_are_not_reset()
    {
        await using var pooler = await PgBouncer.StartAsync(
            await new SharedPostgres().NewDatabaseAsync(), PoolMode.Transaction, connections: 1);
        var service = Connect(pooler.Database);
        await service.ExecuteAsync("SET statement_timeout = '99s'");

        await CreateOutbox(pooler.Database).CreateTableAsync();

        Assert.Equal(["99s"], await service.ReadAsync("SHOW statement_timeout"));
    }

    [Theory]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task Outbox_uses_only_the_primary_and_follows_a_promotion(string provider)
    {
        var isMySql = provider == DatabaseProvider.MySql;
        await using var servers = await (isMySql ? ServerPair.StartMySqlAsync() : ServerPair.StartPostgreSqlAsync());
        await servers.StartStandbyAsync();
        var hosts = servers.AddLinks().BothHosts;
        var first = Connect(servers.Direct);
        var outbox = CreateOutbox(hosts);
        await outbox.CreateTableAsync();
        await AssertUsesPrimaryAsync(outbox);

        await servers.PromoteAsync();
        if (isMySql)
        {
            // The first host stays up, and would even let this privileged user write.
            await first.ExecuteAsync("SET GLOBAL read_only = ON");
        }

        await Eventually.TrueAsync(
            async () => await Record.ExceptionAsync(() => outbox.EraseLearnerAsync(null, "7")) is null, "the outbox works again");
        await AssertUsesPrimaryAsync(outbox);
        await AssertUsesPrimaryAsync(CreateOutbox(hosts));

        async Task AssertUsesPrimaryAsync(LessonOutbox client)
        {
            var primary = Connect(servers.Direct);
            await primary.ExecuteAsync(Insert);
            Assert.Equal(1, await client.EraseLearnerAsync(null, "7"));
            Assert.Empty(await primary.ReadAsync("SELECT id FROM lesson_outbox WHERE event_id = 'e'"));
        }
    }

    [Fact]
    public async Task PostgreSQL_server_that_is_taken_for_MySQL_is_explained()
    {
        var database = await new SharedPostgres().NewDatabaseAsync();
        var text = $"{database.ConnectionString.Replace("Host=", "Server=", StringComparison.Ordinal)};Connect Timeout=1";

        var (code, _, error) = await CommandRunner.RunAsync("outbox", "resend", "--since", "1h", "--database", text);

        Assert.Equal(1, code);
        Assert.Matches("MySQL database.*PostgreSQL.*Host=", error);
    }

    private static ServiceDatabase Connect(NodeDatabase database) =>
        new(OutboxConnection.Parse($"{database.ConnectionString};Pooling=false").Create);

    private static LessonOutbox CreateOutbox(NodeDatabase database) =>
        new([OutboxConnection.Parse(database.ConnectionString).CreateTable(TimeSpan.Zero, NullLogger.Instance)], logger: null);
}
