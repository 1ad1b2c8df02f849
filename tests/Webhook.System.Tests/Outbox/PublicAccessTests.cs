using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;
using Webhook.Cluster.Hosting.Installation;
using Webhook.Harness.Databases;
using Webhook.Messages;
using Webhook.Outbox;

namespace Webhook.Tests.Outbox;

/// <summary>The outbox on a PostgreSQL server with Supabase's default grants.</summary>
[Trait("Category", "Gate")]
public sealed class PublicAccessTests
{
    internal const string DefaultGrants = """
        CREATE ROLE anon; CREATE ROLE authenticated;
        ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT ALL ON TABLES TO anon, authenticated
        """;

    internal const string Grantees = """
        SELECT DISTINCT concat(table_name, ' ', grantee) FROM information_schema.role_table_grants
        WHERE table_name LIKE 'lesson_outbox%' AND grantee IN ('anon', 'authenticated') ORDER BY 1
        """;

    private readonly FakeLessonEventSender _cluster = new();

    [Fact]
    public async Task Library_and_script_close_only_the_tables_that_they_create()
    {
        await using var server = await PostgresServer.StartNewAsync();
        var owner = await WithDefaultGrantsAsync(server);
        Assert.Empty(await owner.ReadAsync(Grantees));

        await owner.ExecuteAsync("GRANT INSERT ON lesson_outbox TO authenticated; DROP TABLE lesson_outbox_kept");
        await owner.ExecuteAsync(Repository.Read("docs", "samples", "outbox", "postgresql.sql"));
        await new LessonOutbox(owner.Connect).CreateTableAsync();

        Assert.Equal(["lesson_outbox authenticated"], await owner.ReadAsync(Grantees));
    }

    [Fact]
    public async Task Owner_revokes_only_anon_and_sends_nothing_until_row_security_covers_authenticated()
    {
        await using var server = await PostgresServer.StartNewAsync();
        var owner = await WithDefaultGrantsAsync(server);
        await owner.ExecuteAsync("GRANT ALL ON lesson_outbox, lesson_outbox_kept TO anon, authenticated");
        await owner.CommitAsync(new LessonOutbox(owner.Connect), Lessons.Sample("a", "event-1"));

        await using var service = await ServiceHost.StartAsync(owner.Connect, _cluster);

        var error = await UntilRefusedAsync(service);
        Assert.Empty(_cluster.Rendered);
        Assert.Equal(["lesson_outbox authenticated", "lesson_outbox_kept authenticated"], await owner.ReadAsync(Grantees));
        await owner.ExecuteAsync(error[error.IndexOf("ALTER TABLE", StringComparison.Ordinal)..]);
        await owner.UntilHandedOverAsync();
    }

    [Theory]
    [InlineData("ALL ON lesson_outbox TO anon")]
    [InlineData("SELECT (payload) ON lesson_outbox_kept TO authenticated")]
    [InlineData("INSERT ON lesson_outbox TO PUBLIC")]
    public async Task Grant_to_a_running_outbox_stops_it_until_the_logged_statement_has_run(string grant)
    {
        await using var server = await PostgresServer.StartNewAsync();
        var owner = await WithDefaultGrantsAsync(server);
        await owner.ExecuteAsync("CREATE ROLE app LOGIN PASSWORD 'app'; GRANT ALL ON lesson_outbox, lesson_outbox_kept TO app");
        await using var service = await ServiceHost.StartAsync(
            () => new NpgsqlConnection($"{server.ConnectionString};Username=app;Password=app"), _cluster);
        await owner.CommitAsync(service.Outbox, Lessons.Sample("a", "event-1"));
        await owner.UntilHandedOverAsync();

        await owner.ExecuteAsync($"GRANT {grant}");

        var error = await UntilRefusedAsync(service);
        await owner.CommitAsync(service.Outbox, Lessons.Sample("a", "event-2"));
        await owner.ExecuteAsync(Regex.Match(error, "REVOKE.*?;").Value);
        await owner.UntilHandedOverAsync();
    }

    [Fact]
    public async Task Rights_that_the_API_cannot_use_do_not_stop_the_outbox()
    {
        await using var server = await PostgresServer.StartNewAsync();
        var owner = await WithDefaultGrantsAsync(server);
        await owner.ExecuteAsync("GRANT TRUNCATE, REFERENCES, TRIGGER ON ALL TABLES IN SCHEMA public TO anon, authenticated");
        await using var service = await ServiceHost.StartAsync(owner.Connect, _cluster);

        await owner.CommitAsync(service.Outbox, Lessons.Sample("a", "event-1"));

        await owner.UntilHandedOverAsync();
        Assert.DoesNotContain(service.Log, line => line.Level >= LogLevel.Warning);
    }

    [Fact]
    public async Task Install_refuses_exactly_the_grants_that_would_stop_the_relay_and_revokes_nothing()
    {
        await using var server = await PostgresServer.StartNewAsync();
        var owner = await WithDefaultGrantsAsync(server);
        await owner.ExecuteAsync("""
            CREATE ROLE app LOGIN PASSWORD 'app'; GRANT ALL ON lesson_outbox TO app;
            CREATE ROLE readers; GRANT readers TO anon
            """);
        var asApp = $"{server.ConnectionString};Username=app;Password=app";
        foreach (var (grants, database, isRefused) in new[]
        {
            ("TRUNCATE ON lesson_outbox TO anon, authenticated, PUBLIC", asApp, false),
            ("ALL ON lesson_outbox TO anon", server.ConnectionString, false),
            ("ALL ON lesson_outbox TO anon", asApp, true),
            ("DELETE ON lesson_outbox TO authenticated", server.ConnectionString, true),
            ("SELECT ON lesson_outbox TO anon, PUBLIC", server.ConnectionString, true),
            ("SELECT ON lesson_outbox TO anon, readers", server.ConnectionString, true),
        })
        {
            await owner.ExecuteAsync($"REVOKE ALL ON lesson_outbox FROM anon, authenticated, readers, PUBLIC; GRANT {grants}");
            var before = await owner.ReadAsync(Grantees);

            var failure = await Record.ExceptionAsync(() => CheckAsync(database));

            Assert.Matches(isRefused ? "would send no events.*REVOKE" : "^$", failure?.Message ?? "");
            Assert.Equal(before, await owner.ReadAsync(Grantees));
            var access = new OutboxTable(() => new NpgsqlConnection(database)).PublicAccess;
            var refusal = await Record.ExceptionAsync(() => access.CloseAsync(NullLogger.Instance, default));
            Assert.Equal(isRefused, refusal is OutboxSetupException);
        }

        // A database that the relay cannot use is no reason to stay behind.
        await CheckAsync($"{asApp};Password=wrong");

        static Task CheckAsync(string database) => RelayCheck.RunAsync(["outbox", "relay", $"--database={database}"]);
    }

    private static async Task<ServiceDatabase> WithDefaultGrantsAsync(PostgresServer server)
    {
        var owner = new ServiceDatabase(() => new NpgsqlConnection(server.ConnectionString));
        await owner.ExecuteAsync(DefaultGrants);
        await new LessonOutbox(owner.Connect).CreateTableAsync();
        return owner;
    }

    private static async Task<string> UntilRefusedAsync(ServiceHost service)
    {
        await Eventually.TrueAsync(() => service.Log.Exists(line => line.Level == LogLevel.Error), "the outbox refuses");
        var error = Assert.Single(service.Log, line => line.Level == LogLevel.Error).Message;
        Assert.Contains("forgeries", error, StringComparison.Ordinal);
        return error;
    }
}
