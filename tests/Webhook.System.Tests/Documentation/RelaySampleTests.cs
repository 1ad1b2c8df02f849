using System.Text.Json.Nodes;
using Webhook.Cli;
using Webhook.Harness.Nodes;
using Webhook.Tests.Outbox;

namespace Webhook.Tests.Documentation;

/// <summary>Follows the relay's guide from an empty database. Each program commits one attempt, and rolls back another.</summary>
public sealed class RelaySampleTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private const string Name = "Zoë \"Z\" O'Neil \\ \\\\ \\u0041 <&> %s ? 😀";

    private const string Ruby = """
        require "active_record"
        require "active_support/json"
        require "./attempt"
        require "./outbox_event"
        ActiveRecord::Base.establish_connection(ENV["URL"].sub("sqlite:", "sqlite3:"))
        attempt = { customer: ENV["CUSTOMER"], learner_id: 7, learner_name: ENV["NAME"], lesson_id: 1, lesson_title: "T" }
        # Reads the schema first: before Rails 8, a SQLite transaction that starts by reading does not wait for locks.
        [Attempt, OutboxEvent].each(&:new)
        Attempt.transaction do
          event_id = Attempt.create!(id: 11, completed_at: Time.now, **attempt).event_id
          abort "An attempt that was created as complete has no event" unless OutboxEvent.exists?(event_id: event_id)
          # A row id that repeats, as after a failover, and a double submit without the guide's lock.
          Attempt.delete(11)
          [Attempt.create!(id: 11, **attempt), Attempt.find(11)].each { |record| record.update!(completed_at: Time.now) }
          second_id = Attempt.find(11).event_id
          abort "The event id repeated" if second_id == event_id
          abort "A double submit changed the event id" unless OutboxEvent.where(event_id: second_id).count == 2
          raise ActiveRecord::Rollback
        end
        # The model's other callbacks neither hide the completion nor repeat it.
        [
          proc { after_create { update!(lesson_id: 2) } },
          proc { after_update { update!(lesson_id: 2) if lesson_id == 1 } },
          proc { after_update { reload } },
          proc { before_update { self.completed_at ||= Time.now } },
          proc { before_update { throw :abort if lesson_title == "Edited" } }
        ].product([nil, Time.now]).each_with_index do |(callback, completed_at), index|
          model = Class.new(Attempt, &callback).tap(&:new)
          model.transaction do
            record = model.create!(id: 11, completed_at: completed_at, **attempt)
            record.update(lesson_title: "Edited")
            record.update!(lesson_title: "T", completed_at: Time.now)
            count = OutboxEvent.where(event_id: record.reload.event_id).count
            abort "Case #{index} has #{count} events" unless count == 1
            raise ActiveRecord::Rollback
          end
        end
        # Only the completion adds an event.
        started = Attempt.create!(id: 1, **attempt)
        # A double submit, with the guide's lock. The lock reads, so for SQLite the transaction writes first.
        Attempt.transaction do
          started.update!(lesson_id: 2)
          [started, Attempt.find(1)].each { |attempt| eval ENV["COMPLETE"] }
        end
        started.update!(lesson_title: "Edited", completed_at: Time.now + 60)
        """;

    private const string Python = """
        import django, os
        from urllib.parse import urlparse
        from django.conf import settings
        from django.db import OperationalError, connections, models, transaction
        from django.utils import timezone
        url = urlparse(os.environ["URL"])
        engine = {"postgres": "postgresql", "mysql2": "mysql", "sqlite": "sqlite3"}[url.scheme]
        settings.configure(USE_TZ=True, DATABASES={"default": {
            "ENGINE": f"django.db.backends.{engine}", "NAME": url.path[1:] if url.port else url.path, "HOST": url.hostname,
            "PORT": url.port, "USER": url.username, "PASSWORD": url.password,
            "OPTIONS": {"charset": "utf8mb4"} if engine == "mysql" else {}}})
        django.setup()
        from attempts import complete_lesson

        class Attempt(models.Model):
            event_id = models.CharField(max_length=128, null=True)
            customer = models.TextField(default=os.environ["CUSTOMER"])
            learner_id, learner_name = models.IntegerField(default=7), models.TextField(default=os.environ["NAME"])
            lesson_id, lesson_title = models.IntegerField(default=1), models.TextField(default="T")
            completed_at = models.DateTimeField(default=timezone.now)
            class Meta:
                app_label, db_table = "lessons", "attempts"

        with transaction.atomic():
            # A double submit keeps the event id. A row id that repeats, as after a failover, does not.
            first, second, later = Attempt(id=12), Attempt(id=12), Attempt(id=12)
            complete_lesson(first)
            complete_lesson(second)
            Attempt.objects.filter(id=12).delete()
            complete_lesson(later)
            assert first.event_id == second.event_id != later.event_id
            transaction.set_rollback(True)

        # The first commit fails: on SQLite it rolls back, and on a server only its reply is lost.
        database, ids, attempt = connections["default"], iter([14, 2] if engine == "sqlite3" else [2, 14]), Attempt()
        def save():
            attempt.pk = attempt.pk or next(ids)
            Attempt.save(attempt)
        def fail_once():
            del database.commit
            if engine != "sqlite3":
                database.commit()
            raise OperationalError()
        attempt.save, database.commit = save, fail_once
        try:
            complete_lesson(attempt)
        except OperationalError:
            complete_lesson(attempt)
        assert list(Attempt.objects.values_list("id", flat=True).order_by("id")) == [1, 2], "The retry used the wrong id"
        """;

    private const string Php = """
        require 'attempts.php';
        $url = parse_url(getenv('URL'));
        $driver = ['postgres' => 'pgsql', 'mysql2' => 'mysql'][$url['scheme']] ?? null;
        $db = $driver === null ? new PDO(getenv('URL'))
            : new PDO("$driver:host=$url[host];port=$url[port];dbname=" . substr($url['path'], 1), $url['user'], $url['pass']);
        foreach ([13 => 'rollBack', 3 => 'commit'] as $id => $end) {
            $db->beginTransaction();
            $db->exec("INSERT INTO attempts (id) VALUES ($id)");
            $attempt = ['id' => $id, 'customer' => getenv('CUSTOMER'), 'learner_id' => 7,
                'learner_name' => getenv('NAME'), 'lesson_id' => 1, 'lesson_title' => 'T', 'completed_at' => new DateTime()];
            addLessonEvent($db, $attempt);
            if ($end == 'rollBack') {
                addLessonEvent($db, $attempt);
                $count = $db->query("SELECT count(*) FROM lesson_outbox JOIN attempts a USING (event_id) WHERE a.id = $id");
                $count->fetchAll()[0][0] == 2 or throw new Exception('A double submit changed the event id');
            }
            $db->$end();
        }
        """;

    private static readonly Page Guide = Manual.Pages.Single(page => page.Name == Path.Combine("docs", "sending-over-http.md"));

    [Fact]
    public void The_guide_shows_an_excerpt_of_the_sample() => Assert.Contains(
        Guide.CodeIn("python").Single(), Repository.Read("docs", "samples", "relay", "attempts.py"), StringComparison.Ordinal);

    [Theory]
    [InlineData("postgres")]
    [InlineData("mysql2")]
    [InlineData("sqlite")]
    public async Task Each_sample_delivers_its_committed_lesson_with_the_name_intact(string scheme)
    {
        using var folder = new TempFolder();
        var (url, customer) = (await SampleDatabase.NewDatabaseAsync(scheme, folder), $"relay-{scheme}");
        var database = new ServiceDatabase(OutboxConnection.Parse(url).Create);
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await shared.Node.CreateAsync(customer, endpoint.Url);
        using var relay = new RelayProcess(url, new NodeSetup { HttpPort = shared.Node.Http.BaseAddress!.Port }, listens: false);
        await relay.UntilLoggedAsync($".NET {Environment.Version}");
        await relay.UntilLoggedAsync("Relay is ready");

        await database.ExecuteAsync(Guide.CodeIn("sql").Single().Replace("customer-1", customer, StringComparison.Ordinal));
        // On MySQL, Django takes a new row's id from LAST_INSERT_ID, which is 0 without AUTO_INCREMENT.
        await database.ExecuteAsync(
            $"CREATE TABLE attempts (id integer PRIMARY KEY {(scheme == "mysql2" ? "AUTO_INCREMENT" : "")}, customer text, "
                + "learner_id integer, learner_name text, lesson_id integer, lesson_title text, completed_at timestamp, "
                + $"event_id varchar(128)) {(scheme == "mysql2" ? "CHARACTER SET utf8mb4" : "")}");
        await RunAsync("ruby", "-e", Ruby);
        // Only Debian's own Python sees Debian's Django.
        await RunAsync("/usr/bin/python3", "-Bc", Python);
        await RunAsync("php", "-r", Php);

        await endpoint.CountAsync(4);
        var stored = await database.ReadAsync("SELECT event_id FROM attempts ORDER BY id");
        Assert.All(stored, id => Assert.Matches("^attempt-[0-9a-f]{32}$", id));
        Assert.Equal(["first-event", .. stored], endpoint.All.Select(post => post.WebhookId));
        Assert.All(endpoint.All.Skip(1), post => Assert.Equal(Name, (string?)JsonNode.Parse(post.Body)!["user"]!["name"]));
        await database.UntilHandedOverAsync();
        Assert.Equal(0, await relay.StopAsync());
        var erased = await CommandRunner.RunAsync("outbox", "erase", "7", "--yes", "--database", url);
        // On a server, Django's retry has inserted a duplicate.
        Assert.StartsWith(scheme == "sqlite" ? "Erased 3 " : "Erased 4 ", erased.Output, StringComparison.Ordinal);
        var resent = await CommandRunner.RunAsync("outbox", "resend", "--since", "2h", "--database", url);
        Assert.StartsWith("Queued 1 ", resent.Output, StringComparison.Ordinal);

        async Task RunAsync(string program, params string[] arguments)
        {
            var options = (program, scheme) switch
            {
                ("ruby", "sqlite") => "?timeout=5000",
                ("ruby", "mysql2") => "?encoding=utf8mb4",
                _ => "",
            };
            var (code, output, error) = await CommandRunner.RunProgramAsync(
                program, Repository.PathOf("docs", "samples", "relay"), "", arguments,
                ("URL", url + options), ("CUSTOMER", customer), ("NAME", Name), ("LC_ALL", "C.UTF-8"),
                ("COMPLETE", Guide.CodeIn("ruby").Single()));
            Assert.True(code == 0, output + error);
        }
    }
}
