using System.Xml.Linq;
using LinqToDB.Data;
using Npgsql;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Security;
using Webhook.Cluster.Security.Encryption;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Domain;
using Webhook.Harness.Nodes;
using Webhook.Persistence;
using Webhook.Persistence.Journal;
using Webhook.Persistence.PostgreSql;

namespace Webhook.Tests.Persistence;

public sealed class PostgreSqlConnectionsTests(SharedPostgres postgres) : IAsyncLifetime, IClassFixture<SharedPostgres>
{
    private NodeDatabase _own = null!;

    public async Task InitializeAsync() => _own = await postgres.NewDatabaseAsync();

    public Task DisposeAsync()
    {
        PostgresPools.ClearUnlessKept();
        return Task.CompletedTask;
    }

    [Fact]
    public async Task Idle_transactions_time_out_before_the_node_is_downed()
    {
        await using var connection = Open().Connect();
        await using var transaction = await connection.BeginTransactionAsync();
        Assert.Equal("5s", await connection.ExecuteAsync<string>("SHOW idle_in_transaction_session_timeout"));
        Assert.True(TimeSpan.FromSeconds(5) < PeerFailure.MinStableAfter);
    }

    [Fact]
    public async Task Every_statement_has_the_Pgpool_primary_hint()
    {
        const string Question = "SELECT current_query()";
        var database = Open();
        Assert.StartsWith("/*NO LOAD BALANCE*/", await database.ReadAsync(connection => connection.ExecuteAsync<string>(Question)), StringComparison.Ordinal);
        Assert.StartsWith("/*NO LOAD BALANCE*/", await AskAsync(database, Question), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Subscription_missing_on_a_standby_is_not_reported_as_unknown()
    {
        await DatabaseSchema.CreateAsync(Open(), []);
        await new JournalTable(Open()).InsertAsync([new SerializedRecord("known", 1, 1, [1], "m", 1, "writer")]);
        Assert.Empty(await ExistingIds.FindAsync(Open(), ["unknown"], CancellationToken.None));
        await SetAsync("default_transaction_read_only = on");
        var standby = Open("Command Timeout=1");
        await ShortCommandTimeout.UntilResponseAsync(
            async () => Assert.Equal(["known"], await ExistingIds.FindAsync(standby, ["known"], CancellationToken.None)));
        var refusal = await Assert.ThrowsAsync<PostgresException>(() => ShortCommandTimeout.UntilResponseAsync(
            () => ExistingIds.FindAsync(standby, ["known", "unknown"], CancellationToken.None)));
        Assert.Contains("read-only", DatabaseFault.Describe(refusal), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("off", "on")]
    [InlineData("local", "on")]
    [InlineData("remote_write", "on")]
    [InlineData("remote_apply", "remote_apply")]
    [Trait("Category", "Gate")]
    public async Task Every_write_commits_synchronously_even_if_the_setting_changes_in_an_open_session(string setting, string expected)
    {
        var database = Open("Maximum Pool Size=1");
        await DatabaseSchema.CreateAsync(database, [DatabaseKeyRepository.Table, MemberTable.Definition, LinkRevocations.Definition]);
        await new JournalTable(database).InsertAsync([new SerializedRecord("a", 1, 1, [1], "m", 1, "writer")]);
        string[] tables = ["journal", DatabaseKeyRepository.Name, MemberTable.Definition.Name, LinkRevocations.Definition.Name];
        await ExecuteAsync("CREATE TABLE commits (name text, setting text)");
        await ExecuteAsync(
            "CREATE FUNCTION note() RETURNS trigger AS $$ BEGIN INSERT INTO commits VALUES (TG_TABLE_NAME, current_setting('synchronous_commit')); RETURN NEW; END $$ LANGUAGE plpgsql");
        foreach (var table in tables)
        {
            // A deferred trigger runs as part of the commit.
            await ExecuteAsync($"CREATE CONSTRAINT TRIGGER note AFTER INSERT ON {table} INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION note()");
        }

        using var pools = PostgresPools.Keep();
        await ExecuteAsync($"SET synchronous_commit = {setting}");
        await new JournalTable(database).InsertAsync([new SerializedRecord("a", 2, 1, [1], "m", 1, "writer")]);
        new DatabaseKeyRepository(database, _ => null).Add("key-1", new XElement("key"));
        Assert.True(await new MemberTable(database).ClaimAsync("node", "process", [], CancellationToken.None));
        var links = new LinkRevocations(database, TimeProvider.System, Changes.NeverRepeated());
        await links.RevokeAsync("a", CancellationToken.None);

        var commits = await database.ReadAsync(connection => connection.QueryToListAsync<string>("SELECT name || ' ' || setting FROM commits"));
        Assert.Equal(tables.Select(table => $"{table} {expected}"), commits);
        Assert.Equal(setting, await AskAsync(database, "SHOW synchronous_commit"));

        Task ExecuteAsync(string statement) => database.ExecuteAsync(statement, []);
    }

    [Theory]
    [InlineData("")]
    [InlineData(";")]
    [InlineData(" -- a comment")]
    public async Task Settings_of_a_transaction_do_not_change_the_results_of_its_statements(string ending) =>
        await Open().WriteAsync(async connection =>
        {
            await connection.ExecuteAsync($"CREATE TABLE numbers (n int){ending}");
            Assert.Equal(2, await connection.ExecuteAsync($"INSERT INTO numbers VALUES (1), (2){ending}"));
            Assert.Equal([1, 2], await connection.QueryToListAsync<int>($"SELECT n FROM numbers ORDER BY n{ending}"));
            Assert.Null(await connection.ExecuteAsync<string>($"SELECT n::text FROM numbers WHERE n = 3{ending}"));
        });

    [Fact]
    public async Task Non_UTF8_database_stores_all_rows_with_host_names_in_Punycode()
    {
        await using (var administrator = Open().Connect())
        {
            await administrator.ExecuteAsync($"CREATE DATABASE {Name}_old ENCODING 'LATIN1' LOCALE 'C' TEMPLATE template0");
        }

        var old = Database.Open(_own.Provider, new NpgsqlConnectionStringBuilder(_own.ConnectionString) { Database = $"{Name}_old" }.ToString());
        await DatabaseSchema.CreateAsync(old, []);
        var list = new SubscriptionListTable(old);
        await list.UpsertAsync([Row("a", "münchen.example", "Größe"), Row("b", "пример.example", "Перемещено to 'пример.example'")]);
        var rows = await new SubscriptionListSearch(list).PageAsync(new SubscriptionListFilter(), after: null, before: null, 10);
        Assert.Equal([("münchen.example", "Größe"), ("xn--e1afmkfd.example", "?????????? to '??????.example'")], rows.Select(r => (r.Host, r.LastError)));
        Assert.Empty(await new SubscriptionListSearch(list).PageAsync(new SubscriptionListFilter(Text: "место"), after: null, before: null, 10));
        var audit = new AuditTable(old);
        await audit.WriteAsync([new AuditEntry("Иван", "paused", "b", null, AuditEntry.Done) { Id = 1 }], CancellationToken.None);
        Assert.Equal("xn--k0a2cf9b", Assert.Single((await audit.PageAsync(null, null, null, null, 10, CancellationToken.None)).Changes).By);

        static SubscriptionListRow Row(string id, string host, string error) => new(id, host, "Suspended", 1, 0, null, 1, 1) { LastError = error };
    }

    [Fact]
    public void Connection_string_defaults_do_not_override_explicit_options()
    {
        var completed = new NpgsqlConnectionStringBuilder(PostgreSqlConnections.ApplyDefaults("Host=db"));
        Assert.Equal((20, 15, "webhook", true), (completed.MaxPoolSize, completed.CommandTimeout, completed.ApplicationName, completed.NoResetOnClose));
        Assert.Null(completed.Options);
        Assert.Equal(GssEncryptionMode.Disable, completed.GssEncryptionMode);
        var given = new NpgsqlConnectionStringBuilder(PostgreSqlConnections.ApplyDefaults(
            "Host=db;Maximum Pool Size=100;Command Timeout=5;Application Name=a;Options=-c geqo=off;No Reset On Close=false;GSS Encryption Mode=Prefer"));
        Assert.Equal(
            (100, 5, "a", "-c geqo=off", false, GssEncryptionMode.Prefer),
            (given.MaxPoolSize, given.CommandTimeout, given.ApplicationName, given.Options, given.NoResetOnClose, given.GssEncryptionMode));
    }

    private string Name => new NpgsqlConnectionStringBuilder(_own.ConnectionString).Database!;

    private static Task<string> AskAsync(Database database, string question) =>
        database.PostgreSql.ReadAsync(
            () => [new NpgsqlBatchCommand(question)],
            async reader => await reader.ReadAsync() ? reader.GetString(0) : "");

    private Database Open(string more = "") => Database.Open(_own.Provider, $"{_own.ConnectionString};{more}");

    /// <summary>Sets a database-level default for new sessions.</summary>
    private async Task SetAsync(string setting)
    {
        await using var connection = Open().Connect();
        await connection.ExecuteAsync($"ALTER DATABASE {Name} SET {setting}");
    }
}
