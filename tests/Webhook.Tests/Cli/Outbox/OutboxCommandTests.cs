using Webhook.Cli;
using Webhook.Cluster.Hosting;
using Webhook.Outbox;

namespace Webhook.Tests.Cli;

public sealed class OutboxCommandTests : IDisposable
{
    private const string NewerPayload =
        """{"user":{"id":"1","name":""},"lesson":{"id":"1","title":"T"},"completed_at":"2026-01-01T00:00:00Z","zone":1}""";

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("relay --keep 48", "unit")]
    [InlineData("relay --keep 9999d", "3650")]
    [InlineData("relay --keep 2d --listen 8090", "--listen")]
    [InlineData("relay --keep 2d --listen http://relay:8090", "IP address")]
    [InlineData("resend", "--since")]
    [InlineData("resend --since 2h --subscription a,b", "--subscription")]
    [InlineData("resend --since 2h", "unable to open")]
    [InlineData("retry --subscription a,b", "--subscription")]
    [InlineData("retry", "unable to open")]
    [InlineData("erase", "learner")]
    [InlineData("erase --email 7", "email address")]
    [InlineData("erase 7 --with-mentions", "email address")]
    [InlineData("erase 7 --subscription a,b", "--subscription")]
    [InlineData("erase 7", "unable to open")]
    public async Task A_mistake_is_explained_and_creates_no_database(string command, string keyWord)
    {
        var (code, _, error) = await RunAsync(command);
        Assert.Equal(1, code);
        Assert.Contains(keyWord, error, StringComparison.Ordinal);
        Assert.False(File.Exists(_folder.File));
    }

    [Fact]
    public async Task Resend_and_erase_change_only_the_named_events_and_purge_nothing()
    {
        await File.WriteAllBytesAsync(_folder.File, []);
        var database = new OutboxDatabase(OutboxConnection.Parse($"sqlite:{_folder.File}").Create);
        const string Rows = """
            INSERT INTO lesson_outbox_kept VALUES
              (1, 'a', 'ancient', '{}', NULL, 1, '2001-01-01 00:00:00'),
              (2, 'a', 'accepted', '{"user": {"id": 7}}', NULL, 1, datetime('now')),
              (3, 'newcomer', 'rejected', '{}', NULL, 0, datetime('now'))
            """;
        await database.WriteAsync(sql => sql.CreateTable + sql.CreateKeptTable + Rows, [], default);

        var (_, output, warning) = await RunAsync("resend --since 2h");
        Assert.StartsWith("Queued 1 event ", output, StringComparison.Ordinal);
        Assert.Contains("newcomer (1)", warning, StringComparison.Ordinal);
        Assert.Equal((0, "{\"queued\":1}\n", ""), await RunAsync("resend --since 2h --subscription newcomer --output json"));
        Assert.Contains("--id", (await RunAsync("erase ann@example.com --yes")).Error, StringComparison.Ordinal);
        Assert.Equal((0, "{\"erased\":1,\"related\":[]}\n", ""), await RunAsync("erase 7 --yes --output json"));

        Assert.Equal([3L], await database.ReadIdsAsync(_ => "SELECT id FROM lesson_outbox", default));
        Assert.Equal([1L, 3L], await database.ReadIdsAsync(_ => "SELECT id FROM lesson_outbox_kept ORDER BY id", default));
        Assert.Contains("keep period", (await RunAsync("resend --since 2000-01-01")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Erase_lists_related_events_and_exits_with_3_until_they_are_erased()
    {
        await File.WriteAllBytesAsync(_folder.File, []);
        var database = new OutboxDatabase(OutboxConnection.Parse($"sqlite:{_folder.File}").Create);
        const string Rows = """
            INSERT INTO lesson_outbox (subscription_id, event_id, payload) VALUES
              ('a', 'own', '{"user": {"id": 7, "email": "ann@example.com"}}'), ('a', 'same-id', '{"user": {"id": "7"}}'),
              ('b', 'other-customer', '{"user": {"id": 7}}'), ('b', 'mention', '{"data": {"to": "ann@example.com"}}')
            """;
        await database.WriteAsync(sql => sql.CreateTable + Rows, [], default);

        var (code, _, notes) = await RunAsync("erase ann@example.com");
        Assert.Equal(3, code);
        Assert.Matches("(?s)b  mention.*--with-mentions.*a  same-id.*--id=7 --subscription=a", notes);
        (code, var output, _) = await RunAsync("erase ann@example.com --output json");
        Assert.Equal(3, code);
        Assert.Contains("""[{"subscription":"b","event_id":"mention","relation":"mention",""", output, StringComparison.Ordinal);

        Assert.Equal(0, (await RunAsync("erase ann@example.com --with-mentions")).Code);
        Assert.Equal(0, (await RunAsync("erase --id=7 --subscription=a")).Code);
        Assert.Equal([3L], await database.ReadIdsAsync(_ => "SELECT id FROM lesson_outbox", default));
    }

    [Fact]
    public async Task Retry_lists_and_queues_only_invalid_events_and_warns_of_reused_ids()
    {
        await File.WriteAllBytesAsync(_folder.File, []);
        var database = new OutboxDatabase(OutboxConnection.Parse($"sqlite:{_folder.File}").Create);
        const string Rows = """
            INSERT INTO lesson_outbox (subscription_id, event_id, payload, reason, expires_at) VALUES
              ('a', '1', '{}', 'Invalid (zone): ', '2100-01-01'), ('b', '1', '{}', 'Invalid: ', '2100-01-01'),
              ('b', '2', '{}', 'Invalid: ', '2100-01-01'), ('c', '1', '{}', 'Conflict: ', '2100-01-01')
            """;
        await database.WriteAsync(sql => sql.CreateTable + Rows.Replace("{}", NewerPayload), [], default);

        var named = await RunAsync("retry --subscription a --yes --output json");
        Assert.Equal(
            """{"queued":1,"subscriptions":[{"id":"a","rejected":1}],"skipped":{"still_invalid":0,"corrected":0}}""",
            named.Output.TrimEnd());
        var (code, output, error) = await RunAsync("retry --yes");

        Assert.Equal(0, code);
        Assert.StartsWith("Queued 2 events ", output, StringComparison.Ordinal);
        Assert.Matches(@"(?s)\n +b +2\s.*another customer", error);
        Assert.Equal([4L], await database.ReadIdsAsync(_ => "SELECT id FROM lesson_outbox WHERE reason IS NOT NULL", default));
        Assert.Contains("no events", (await RunAsync("retry")).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Retry_counts_the_events_that_it_skips()
    {
        await File.WriteAllBytesAsync(_folder.File, []);
        var database = new OutboxDatabase(OutboxConnection.Parse($"sqlite:{_folder.File}").Create);
        const string Rows = $"""
            INSERT INTO lesson_outbox (subscription_id, event_id, payload, reason, expires_at) VALUES
              ('a', '1', '{NewerPayload}', 'Invalid: ', '2100-01-01'),
              ('a', '2', '', 'Invalid: ', '2100-01-01'), ('a', '3', '[]', 'Invalid: ', '2100-01-01');
            INSERT INTO lesson_outbox_kept VALUES (4, 'a', '1', '', NULL, TRUE, '2026-01-01')
            """;
        await database.WriteAsync(sql => sql.CreateTable + sql.CreateKeptTable + Rows, [], default);

        var (code, output, error) = await RunAsync("retry");

        Assert.Equal((0, ""), (code, error));
        Assert.Matches("(?s)No events.*2 events .*invalid.*1 event .*corrected", output);
    }

    [Theory]
    [InlineData("\"sqlite:a b\"", "sqlite:a b")]
    [InlineData("'https://h' ", "https://h")]
    [InlineData("Host=h;Password='a;b'", "Host=h;Password='a;b'")]
    [InlineData("\"", "\"")]
    public void Quotes_that_Docker_keeps_around_a_variable_are_removed(string value, string expected) =>
        Assert.Equal(expected, EnvironmentValue.Unquote(value));

    [Fact]
    public void The_health_check_of_a_relays_container_asks_the_relay_and_never_the_cluster()
    {
        string[] relay = ["outbox", "relay", "--keep", "2d"];
        Assert.Equal(new Uri("http://127.0.0.1:8090"), ListenUrl.Read([.. relay, "--listen=0.0.0.0:8090"]));
        Assert.Throws<InvalidSettingsException>(() => ListenUrl.Read(relay));
    }

    [Theory]
    [InlineData("samples/ops/webhook-relay.service", "Webhook.Cluster ")]
    [InlineData("sending-over-http.md", "  webhook-actors ")]
    public void The_deployment_examples_start_a_relay(string file, string program)
    {
        var parsed = CommandLine.Create(new NodeHost()).Parse(Repository.Read("docs", file).Split(program)[1].Split('\n')[0]);
        Assert.Empty(parsed.Errors);
        Assert.NotNull(parsed.GetValue(RelayCommand.Listen));
    }

    private Task<(int Code, string Output, string Error)> RunAsync(string command) =>
        CommandRunner.RunAsync(["outbox", .. command.Split(' '), "--database", $"sqlite:{_folder.File}"]);
}
