using Npgsql;
using Webhook.Cli;
using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;
using Webhook.Outbox;
using Webhook.Tests.Outbox;

namespace Webhook.Tests.Documentation;

/// <summary>Runs the relay guide's migrations in newly generated Rails and Django projects, and Alembic's next one.</summary>
public sealed class MigrationSampleTests(SharedNode shared) : IClassFixture<SharedNode>, IDisposable
{
    /// <summary>The Gemfile names only Debian's gems, so nothing is downloaded.</summary>
    private const string NewRailsProject = """
        rails new . --minimal --api --skip-bundle --skip-git --skip-gemfile --skip-listen --skip-sprockets --skip-test
        printf 'gem "%s"\n' railties activerecord pg mysql2 sqlite3 > Gemfile
        bin/rails generate migration CreateLessonOutbox
        cp "$SAMPLES/create_lesson_outbox.rb" db/migrate/*_create_lesson_outbox.rb
        bin/rails generate model Attempt event_id customer learner_id learner_name lesson_id lesson_title completed_at:datetime
        cp "$SAMPLES/outbox_event.rb" "$SAMPLES/attempt.rb" app/models
        bin/rails db:migrate
        bin/rails db:migrate:redo STEP=2
        """;

    private const string RailsLesson = """
        bin/rails runner 'Attempt.create!(customer: ENV["CUSTOMER"], learner_id: 7, learner_name: "Ann", lesson_id: 1,
          lesson_title: "T", completed_at: Time.now)'
        """;

    /// <summary>Only Debian's own Python sees Debian's Django.</summary>
    private const string NewDjangoProject = """
        /usr/bin/python3 -m django startproject lessons .
        /usr/bin/python3 manage.py startapp outbox
        cp "$SAMPLES/0001_lesson_outbox.py" outbox/migrations
        cp "$SAMPLES/attempts.py" .
        cat >> lessons/settings.py <<'END'
        import os, urllib.parse
        INSTALLED_APPS.append("outbox")
        url = urllib.parse.urlparse(os.environ["DATABASE_URL"])
        DATABASES = {"default": {
            "ENGINE": "django.db.backends." + {"postgres": "postgresql", "mysql2": "mysql", "sqlite3": "sqlite3"}[url.scheme],
            "NAME": url.path[1:] if url.port else url.path, "HOST": url.hostname, "PORT": url.port, "USER": url.username,
            "PASSWORD": url.password}}
        END
        for target in 0001 zero 0001; do /usr/bin/python3 manage.py migrate outbox $target; done
        """;

    private const string DjangoLesson = """
        /usr/bin/python3 manage.py shell --command 'import attempts, os; from django.utils import timezone
        from django.db import connection, models
        Attempt = type("Attempt", (models.Model,), dict(
            __module__="outbox.models", event_id=models.CharField(max_length=128, null=True), customer=os.environ["CUSTOMER"],
            learner_id=7, learner_name="Ann", lesson_id=1, lesson_title="T", completed_at=timezone.now()))
        with connection.schema_editor() as editor: editor.create_model(Attempt)
        attempts.complete_lesson(Attempt())'
        """;

    /// <summary>Treats <c>bigserial</c> as an identity column, which <c>schema.rb</c> cannot describe.</summary>
    private const string PostgreSqlSchema = """
        SELECT concat_ws(' ', table_name, column_name, udt_name, character_maximum_length, datetime_precision, is_nullable,
            is_identity = 'YES' OR column_default IS NOT NULL)
          FROM information_schema.columns WHERE table_name LIKE 'lesson_outbox%'
        UNION SELECT indexdef FROM pg_indexes WHERE tablename LIKE 'lesson_outbox%' ORDER BY 1
        """;

    private const string MySqlSchema = """
        SELECT CAST(concat_ws(' ', table_name, column_name, column_type, collation_name, is_nullable, extra) AS char)
          FROM information_schema.columns WHERE table_schema = DATABASE() AND table_name LIKE 'lesson_outbox%'
        UNION SELECT CAST(concat_ws(' ', table_name, index_name, seq_in_index, column_name, non_unique) AS char)
          FROM information_schema.statistics WHERE table_schema = DATABASE() AND table_name LIKE 'lesson_outbox%' ORDER BY 1
        """;

    private const string SqliteSchema = """
        SELECT printf('%s %s %s %d %d %d', m.name, c.name, lower(c.type), c."notnull" OR c.pk, c.pk,
            m.name = 'lesson_outbox' AND sql LIKE '%AUTOINCREMENT%')
          FROM sqlite_master m, pragma_table_info(m.name) c WHERE m.name LIKE 'lesson_outbox%'
        UNION SELECT printf('%s %s %d %s %d', tbl_name, m.name, seqno, c.name, sql LIKE '%WHERE expires_at IS NULL%')
          FROM sqlite_master m, pragma_index_info(m.name) c WHERE m.name LIKE 'lesson_outbox%' ORDER BY 1
        """;

    private readonly TempFolder _folder = new();

    public static TheoryData<string> Schemes => ["postgres", "mysql2", "sqlite"];

    public void Dispose() => _folder.Dispose();

    [Theory]
    [MemberData(nameof(Schemes))]
    public async Task The_Rails_migration_and_its_schema_dump_match_the_SQL_sample_and_can_be_relayed(string scheme)
    {
        var expected = await ReadSampleSchemaAsync(scheme);
        var migrated = await SampleDatabase.NewDatabaseAsync(scheme, _folder);
        await RunAsync(NewRailsProject, migrated);
        Assert.Equal(expected, await ReadSchemaAsync(migrated));
        await AssertRelayedAsync(RailsLesson, migrated);

        using var other = new TempFolder();
        var loaded = await SampleDatabase.NewDatabaseAsync(scheme, other);
        await RunAsync("bin/rails db:schema:load", loaded);
        Assert.Equal(WithoutTimeZones(expected), WithoutTimeZones(await ReadSchemaAsync(loaded)));
        await AssertRelayedAsync(RailsLesson, loaded);

        using var trial = new TempFolder();
        var tried = await SampleDatabase.NewDatabaseAsync(scheme, trial);
        await new OutboxTable(Open(tried).Connect, TimeSpan.FromDays(2)).CreateAsync(default);
        await RunAsync("bin/rails db:migrate", tried);
        Assert.Equal(expected, await ReadSchemaAsync(tried));

        // Before Rails 7, schema.rb has no timestamptz.
        static string WithoutTimeZones(string schema) => schema.Replace("timestamptz", "timestamp", StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Schemes))]
    public async Task The_Django_migration_matches_the_SQL_sample_and_can_be_relayed(string scheme)
    {
        var url = await SampleDatabase.NewDatabaseAsync(scheme, _folder);
        await RunAsync(NewDjangoProject, url);
        Assert.Equal(await ReadSampleSchemaAsync(scheme), await ReadSchemaAsync(url));
        await AssertRelayedAsync(DjangoLesson, url);
    }

    [Theory]
    [InlineData(NewRailsProject)]
    [InlineData(NewDjangoProject)]
    public async Task A_migration_closes_its_tables_to_the_roles_of_a_public_API(string project)
    {
        await using var server = await PostgresServer.StartNewAsync();
        var to = new NpgsqlConnectionStringBuilder(server.ConnectionString);
        var url = $"postgres://{to.Username}:{to.Password}@127.0.0.1:{to.Port}/{to.Database}";
        await Open(url).ExecuteAsync(PublicAccessTests.DefaultGrants);

        await RunAsync(project, url);

        Assert.Empty(await Open(url).KeptIdsAsync());
        Assert.Empty(await Open(url).ReadAsync(PublicAccessTests.Grantees));
    }

    [Fact]
    public async Task Alembic_drops_the_outbox_only_without_the_setting_of_the_manual()
    {
        var url = await SampleDatabase.NewDatabaseAsync("sqlite", _folder);
        await Open(url).ExecuteAsync(Repository.Read("docs", "samples", "outbox", "sqlite.sql"));
        var setting = Manual.Pages.SelectMany(page => page.Names)
            .Single(code => code.StartsWith("include_name=", StringComparison.Ordinal));
        var script = $"""
            /usr/bin/python3 <<'END'
            import sqlalchemy
            from alembic.autogenerate import compare_metadata
            from alembic.migration import MigrationContext
            connection = sqlalchemy.create_engine("sqlite:///{_folder.File}").connect()
            def changes(**options):
                return compare_metadata(MigrationContext.configure(connection, opts=options), sqlalchemy.MetaData())
            assert "remove_table" in [change[0] for change in changes()]
            assert changes({setting}) == []
            END
            """;
        await RunAsync(script, url);
    }

    private static ServiceDatabase Open(string url) => new(OutboxConnection.Parse(url).Create);

    private static (string Sample, string SchemaQuery) DialectOf(string url) => url.Split(':')[0] switch
    {
        "postgres" => ("postgresql.sql", PostgreSqlSchema),
        "mysql2" => ("mysql.sql", MySqlSchema),
        _ => ("sqlite.sql", SqliteSchema),
    };

    private static async Task<string> ReadSchemaAsync(string url) =>
        string.Join('\n', await Open(url).ReadAsync(DialectOf(url).SchemaQuery));

    private static async Task<string> ReadSampleSchemaAsync(string scheme)
    {
        using var folder = new TempFolder();
        var url = await SampleDatabase.NewDatabaseAsync(scheme, folder);
        await Open(url).ExecuteAsync(Repository.Read("docs", "samples", "outbox", DialectOf(url).Sample));
        var schema = await ReadSchemaAsync(url);
        Assert.Contains("lesson_outbox_kept_received", schema, StringComparison.Ordinal);
        return schema;
    }

    private async Task AssertRelayedAsync(string completeLesson, string url)
    {
        var customer = $"customer-{Guid.NewGuid():N}";
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await shared.Node.CreateAsync(customer, endpoint.Url);
        await RunAsync(completeLesson, url, customer);

        using var relay = new RelayProcess(url, new NodeSetup { HttpPort = shared.Node.Http.BaseAddress!.Port }, listens: false);

        await relay.UntilLoggedAsync("first checkpoint");
        await endpoint.CountAsync(1);
        await Open(url).UntilHandedOverAsync();
        Assert.Matches("^attempt-[0-9a-f]{32}$", Assert.Single(await Open(url).KeptIdsAsync()));
    }

    private async Task RunAsync(string script, string url, string customer = "")
    {
        var (code, output, error) = await CommandRunner.RunProgramAsync(
            "bash", Directory.CreateDirectory(Path.Combine(_folder.Path, "lessons")).FullName, "", ["-ec", script],
            ("DATABASE_URL", url.Replace("sqlite:", "sqlite3:", StringComparison.Ordinal)), ("CUSTOMER", customer),
            ("SAMPLES", Repository.PathOf("docs", "samples", "relay")));
        Assert.True(code == 0, output + error);
    }
}
