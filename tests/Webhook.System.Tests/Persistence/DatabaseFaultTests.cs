using System.Net.Sockets;
using Npgsql;
using Webhook.Harness.Nodes;
using Webhook.Persistence;
using Webhook.Persistence.Journal;
using Webhook.Persistence.PostgreSql;
using Webhook.Tests.Messages;

namespace Webhook.Tests.Persistence;

/// <summary>Database error descriptions, tested against a real PostgreSQL server.</summary>
public sealed class DatabaseFaultTests(SharedPostgres postgres) : IAsyncLifetime, IClassFixture<SharedPostgres>
{
    private readonly string _role = $"role_{Guid.NewGuid():N}";
    private string _administrator = "";
    private NpgsqlConnectionStringBuilder _own = null!;

    public async Task InitializeAsync()
    {
        _administrator = (await postgres.NewDatabaseAsync()).ConnectionString;
        await ExecuteAsync($"CREATE ROLE {_role} LOGIN PASSWORD 'hunter2'");
        _own = new NpgsqlConnectionStringBuilder(_administrator) { Username = _role, Password = "hunter2" };
    }

    public Task DisposeAsync()
    {
        PostgresPools.ClearUnlessKept();
        return Task.CompletedTask;
    }

    [Fact]
    public async Task Errors_give_the_SQLSTATE_and_a_fix_without_host_or_user_names()
    {
        await FailsAsync("authentication failed.*28P01", own => own.Password = "wrong");
        await FailsAsync("add Password", own => own.Password = null);
        await FailsAsync("does not exist.*3D000", own => own.Database = "elsewhere");
        await FailsAsync("permission denied for schema public.*database migrate.*42501", _ => { });
        await FailsAsync("ConnectionRefused.*Host, Port", own => own.Port = Ports.Free());
        await FailsAsync("TLS.*SSL Mode", own => own.SslMode = SslMode.Require);
        await ExecuteAsync($"ALTER ROLE {_role} CONNECTION LIMIT 0");
        await FailsAsync("max_connections.*53300", own => own.CommandTimeout = 1);
    }

    [Theory]
    [InlineData("55P03", "lock_timeout")]
    [InlineData("57014", "statement_timeout")]
    [InlineData("25P03", "CPU")]
    [InlineData("25P04", "transaction_timeout")]
    public async Task Timeouts_are_named_and_treated_as_transient(string code, string expected)
    {
        var refusal = await Assert.ThrowsAsync<PostgresException>(() => ExecuteAsync($"DO $$ BEGIN RAISE EXCEPTION USING ERRCODE = '{code}'; END $$"));
        Assert.Matches($"{expected}.*SQLSTATE {code}", DatabaseFault.Describe(refusal));
        Assert.True(DatabaseRetry.IsTransient(refusal));
    }

    [Theory]
    [InlineData(SocketError.ConnectionReset)]
    [InlineData(SocketError.Shutdown)]
    public void A_closed_connection_is_not_blamed_on_a_firewall(SocketError error) => Assert.Matches(
        "closed the connection", DatabaseFault.Describe(new NpgsqlException("", new SocketException((int)error))));

    [Fact]
    public async Task Writes_wait_for_a_connection_when_the_server_allows_few()
    {
        await ExecuteAsync($"GRANT CREATE ON SCHEMA public TO {_role}");
        var database = Database.Open(DatabaseProvider.PostgreSql, $"{_own};Command Timeout=3");
        await DatabaseSchema.CreateAsync(Database.Open(DatabaseProvider.PostgreSql, $"{_own};Pooling=false"), []);
        await ExecuteAsync($"ALTER ROLE {_role} CONNECTION LIMIT 2");
        var journal = new JournalTable(database);
        // Demand twenty connections concurrently, for longer than the command timeout.
        await ExecuteAsync("""
            CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(0.05); RETURN NEW; END';
            CREATE TRIGGER slow BEFORE INSERT ON journal FOR EACH ROW EXECUTE FUNCTION slow()
            """);
        await Task.WhenAll(Enumerable.Range(0, 20).Select(async writer =>
        {
            for (var number = 1; number <= 10; number++)
            {
                await journal.InsertAsync([new SerializedRecord($"subscription-{writer}", number, 1, [1], "m", 1, "writer")]);
            }
        }));
    }

    [Fact]
    public async Task A_write_whose_login_is_refused_keeps_its_place_ahead_of_later_writes()
    {
        await ExecuteAsync($"ALTER ROLE {_role} CONNECTION LIMIT 0");
        using var relay = new TcpRelay(_own.Port);
        _own.Port = relay.Port;
        var database = Database.Open(DatabaseProvider.PostgreSql, $"{_own};SSL Mode=Disable;Command Timeout=60");
        var slots = new ConnectionSlots(2);
        // One slot stays busy, so the writes compete for the slot that is closed and reopened.
        await slots.WaitAsync(slots.TakeTicket(), CancellationToken.None);

        var refused = new PostgreSqlStatements(database, slots).ExecuteAsync(() => [new("SELECT 1")]);
        var later = slots.WaitAsync(slots.TakeTicket(), CancellationToken.None);
        await Eventually.TrueAsync(() => relay.Accepted > 1 || later.IsCompleted, "the slot has reopened");

        Assert.False(later.IsCompleted);
        await ExecuteAsync($"ALTER ROLE {_role} CONNECTION LIMIT 1");
        await refused;
        await Eventually.TrueAsync(() => later.IsCompleted, "the later write gets the slot");
    }

    /// <summary>PostgreSQL counts logins in progress, so it can also refuse every login of a cold pool.</summary>
    [Fact]
    public async Task Writes_run_concurrently_again_after_the_server_has_refused_every_login()
    {
        await ExecuteAsync($"""
            CREATE SEQUENCE writers;
            CREATE TABLE records (number int);
            GRANT ALL ON writers, records TO {_role};
            CREATE FUNCTION await_second_writer() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN
                PERFORM nextval(''writers'');
                WHILE (SELECT last_value FROM writers) < 2 LOOP PERFORM pg_sleep(0.05); END LOOP;
                RETURN NEW;
            END';
            CREATE TRIGGER together BEFORE INSERT ON records FOR EACH ROW EXECUTE FUNCTION await_second_writer();
            ALTER ROLE {_role} CONNECTION LIMIT 0
            """);
        var slots = new ConnectionSlots(3);
        await Assert.ThrowsAnyAsync<Exception>(() => WriteAsync($"{_own};Command Timeout=3"));

        await ExecuteAsync($"ALTER ROLE {_role} CONNECTION LIMIT 2");

        var rows = await Task.WhenAll(WriteAsync($"{_own}"), WriteAsync($"{_own}"));
        Assert.Equal([1, 1], rows);

        Task<int> WriteAsync(string connectionString) =>
            new PostgreSqlStatements(Database.Open(DatabaseProvider.PostgreSql, connectionString), slots)
                .ExecuteAsync(() => [new("INSERT INTO records VALUES (1)")]);
    }

    private async Task FailsAsync(string expected, Action<NpgsqlConnectionStringBuilder> spoil)
    {
        var spoilt = new NpgsqlConnectionStringBuilder(_own.ToString());
        spoil(spoilt);
        var database = Database.Open(DatabaseProvider.PostgreSql, spoilt.ToString());
        var failure = await Assert.ThrowsAnyAsync<Exception>(() => DatabaseSchema.CreateAsync(database, []));
        var description = DatabaseFault.Describe(failure);
        Assert.Matches(expected, description);
        Assert.DoesNotContain(spoilt.Host!, description, StringComparison.Ordinal);
        Assert.DoesNotContain(_role, description, StringComparison.Ordinal);
    }

    private async Task ExecuteAsync(string statement)
    {
        await using var connection = new NpgsqlConnection(_administrator);
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(statement, connection);
        await command.ExecuteNonQueryAsync();
    }
}
