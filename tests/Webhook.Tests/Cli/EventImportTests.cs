using System.Text;
using System.Text.Json;
using Webhook.Cli.History;

namespace Webhook.Tests.Cli;

public sealed class EventImportTests(EventImportTests.DefaultNode shared)
    : IClassFixture<EventImportTests.DefaultNode>, IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly string _id = $"import-{Guid.NewGuid():N}";

    private string HistoryPath => Path.Combine(_folder.Path, "history.jsonl");

    private string RejectedPath => Path.Combine(_folder.Path, "history.rejected.jsonl");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Import_queues_two_events_for_a_silent_endpoint_and_stops_at_a_pause()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => Reply.Never);
        await shared.Node.CreateAsync(_id, endpoint.UrlOf(_id));
        await File.WriteAllLinesAsync(HistoryPath, Enumerable.Range(1, 100).Select(i => Line($"e-{i}")));

        var importing = ImportAsync(HistoryPath);
        await shared.Node.AwaitAsync(_id, view => view.GetProperty("undelivered").GetInt32() >= 2, "the first events");
        await shared.Node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{_id}/pause");
        var (code, output, error) = await importing;

        Assert.Equal(1, code);
        Assert.Contains("paused", error, StringComparison.Ordinal);
        Assert.Contains("--from-line 3 --url", output, StringComparison.Ordinal);
        Assert.Equal(2, (await shared.Node.GetAsync($"/v1/subscriptions/{_id}")).GetProperty("undelivered").GetInt32());
    }

    [Fact]
    public async Task Import_continues_at_a_line_and_waits_for_room_for_large_payloads()
    {
        using var gate = new ManualResetEventSlim();
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => gate.Wait(TimeSpan.FromMinutes(1)) ? 200 : 500);
        // With this concurrency, 64 small events would be queued.
        await shared.Node.OkAsync(
            HttpMethod.Put, $"/v1/subscriptions/{_id}", $$"""{"callback_url":"{{endpoint.UrlOf(_id)}}","max_in_flight":32}""");
        var ids = Enumerable.Range(1, 40).Select(i => $"e-{i}").ToList();
        var padding = $$"""
            "custom_fields":{"essay":"{{new string('a', 60_000)}}"},"name"
            """;
        await File.WriteAllLinesAsync(HistoryPath, ids.Select(id => Line(id).Replace("\"name\"", padding)));

        var importing = ImportAsync(HistoryPath, "--from-line", "3");
        var view = await shared.Node.AwaitAsync(_id, v => v.GetProperty("undelivered").GetInt32() >= 27, "a tenth of 16 MiB");
        gate.Set();

        Assert.Equal(27, view.GetProperty("undelivered").GetInt32());
        Assert.Equal(0, (await importing).Code);
        await endpoint.CountAsync(38);
        Assert.Equal(ids[2..], endpoint.OrderOf(_id));
    }

    [Theory]
    [InlineData(50, 0, "Import finished: 50 accepted.*\n.* 10 events that the endpoint refused: 10 deferred")]
    [InlineData(200, 1, "--from-line .*Refused events fill half of the queue.* 20 events that the endpoint refused")]
    public async Task Refused_events_are_reported_and_stop_the_import_only_at_half_of_the_queue(int lines, int code, string text)
    {
        await using var node = await ApiNode.StartAsync(
            "--Webhook:Delivery:OutboxLimit=40", "--Webhook:Delivery:QuickRetries=false");
        await using var endpoint = await ScriptedEndpoint.StartAsync(post => post.WebhookId[^1] is '3' or '8' ? 422 : 200);
        await node.CreateAsync(_id, endpoint.UrlOf(_id));
        await File.WriteAllLinesAsync(HistoryPath, Enumerable.Range(1, lines).Select(i => Line($"e-{i}")));

        var result = await CommandRunner.RunAsync("event", "import", _id, HistoryPath, "--url", $"{node.Http.BaseAddress}");

        Assert.Matches($"(?s){text}", result.Output + result.Error);
        Assert.Equal(code, result.Code);
    }

    [Fact]
    public async Task Overlong_line_is_rejected_and_the_import_continues()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await shared.Node.CreateAsync(_id, endpoint.UrlOf(_id));
        await File.WriteAllLinesAsync(HistoryPath, [Line("a"), Line("b") + new string(' ', 1 << 20) + "x", Line("c")]);

        var (_, output, _) = await ImportAsync(HistoryPath);

        Assert.Contains("2 accepted, 0 duplicate, 1 rejected", output, StringComparison.Ordinal);
        var rejected = JsonElement.Parse(await File.ReadAllTextAsync(RejectedPath));
        Assert.Matches("^Line 2: .*1 MiB", rejected.GetProperty("error").GetString());
    }

    [Theory]
    [InlineData("{\"events\":[", "1 MiB")]
    [InlineData(" [", "JSON Lines")]
    public async Task File_that_is_one_long_line_is_refused_without_being_read_to_its_end(string start, string cause)
    {
        await File.WriteAllTextAsync(HistoryPath, start + new string('1', 4 << 20));
        using var file = new HistoryFile(HistoryPath, "acme", firstLine: 1);

        Assert.Contains(cause, Assert.Throws<InvalidDataException>(() => file.Read()).Message, StringComparison.Ordinal);
        Assert.InRange(file.Percent!.Value, 0, 26);
    }

    [Fact]
    public async Task Line_end_counts_once_wherever_it_falls_in_the_buffer()
    {
        await File.WriteAllTextAsync(HistoryPath, string.Concat(Enumerable.Repeat(" \r\n", 5_000)) + Line("a"));
        using var file = new HistoryFile(HistoryPath, "acme", firstLine: 1);

        Assert.Equal(5_001, file.Read()!.Number);
    }

    [Fact]
    public async Task Events_arrive_in_order_and_the_rejected_lines_can_be_corrected_and_imported()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await shared.Node.CreateAsync(_id, endpoint.UrlOf(_id));
        await File.WriteAllLinesAsync(
            HistoryPath, [Line("a"), Line("b", "yesterday"), "", Line("c")[..^1], Line("d"), Line("a", "2021-01-01T00:00:00Z")]);

        var (code, output, _) = await ImportAsync(HistoryPath);

        Assert.Equal(1, code);
        Assert.Contains("2 accepted, 0 duplicate, 3 rejected", output, StringComparison.Ordinal);
        var rejected = await File.ReadAllLinesAsync(RejectedPath);
        Assert.Collection(
            rejected,
            line => Assert.StartsWith("{\"error\":\"Line 2: completed_at", line, StringComparison.Ordinal),
            line => Assert.Matches("Line 4: .*JSON", line),
            line => Assert.Matches("Line 6: .*payload", line));

        await File.WriteAllLinesAsync(RejectedPath, [rejected[0].Replace("\"yesterday\"}", "1600000000}"), rejected[1] + "}"]);
        Assert.Equal(0, (await ImportAsync(RejectedPath)).Code);
        await endpoint.CountAsync(4);
        Assert.Equal(["a", "d", "b", "c"], endpoint.OrderOf(_id));

        // A second import must not overwrite the corrections.
        await ImportAsync(HistoryPath);
        Assert.Equal(2, (await File.ReadAllLinesAsync(RejectedPath)).Length);
    }

    [Theory]
    [InlineData("\n", "utf-8")]
    [InlineData("\r\n", "utf-8")]
    [InlineData("\r", "utf-8")]
    [InlineData("\r\n", "utf-16")]
    public async Task Line_ends_blank_lines_and_byte_order_marks_do_not_matter(string end, string encoding)
    {
        var text = string.Join(end, "", Line("a"), " ", '\uFEFF' + Line("b"));
        await File.WriteAllTextAsync(HistoryPath, text, Encoding.GetEncoding(encoding));
        using var file = new HistoryFile(HistoryPath, "acme", firstLine: 1);

        HistoryLine[] lines = [file.Read()!, file.Read()!];

        Assert.Equal([(2, "a"), (4, "b")], lines.Select(line => (line.Number, line.Event!.EventId)));
        Assert.Equal("Zoë", JsonElement.Parse(lines[1].Event!.Payload.Span).GetProperty("user").GetProperty("name").GetString());
        Assert.Null(file.Read());
    }

    [Theory]
    [InlineData("""{"id":"1","name":"J\\u00f6rg"}""", "{}", @"^user.name: .*\\u00f6.*backslash")]
    [InlineData("null", """{"courses":[{"title":"K\\u00F6ln"}]}""", "^data.courses.title: .*backslash")]
    [InlineData("null", """{"é":1,"score":NaN}""", "^data: .*NaN")]
    [InlineData("""{"id":"1","name":"J\u00f6rg CORP\\user1"}""", """{"json":"\\u00f6"}""", null)]
    [InlineData("""{"id":"1","name":"Zoë","email":NaN}""", "{}", null)]
    [InlineData("""{"id":"1","name":"","custom_fields":{"User name":"CORP\\u123456"}}""", "{}", null)]
    public void A_line_is_refused_if_its_export_has_garbled_a_value(string user, string data, string? error)
    {
        var payload = $$"""{"type":"a","timestamp":"2020-03-01T10:00:00Z","user":{{user}},"data":{{data}}}""";

        var line = HistoryLine.Parse(1, $$"""{"error":NaN,"event_id":"a","payload":{{payload}}}""", "acme");

        Assert.Equal(error is null, line.Event is not null);
        Assert.Matches(error ?? "^$", line.Error ?? "");
    }

    [Fact]
    public async Task Doubled_backslashes_are_refused_in_an_import_but_not_in_a_live_event()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await shared.Node.CreateAsync(_id, endpoint.UrlOf(_id));
        var garbled = Line("a").Replace("Safety", @"K\\u00f6ln", StringComparison.Ordinal);
        await File.WriteAllLinesAsync(HistoryPath, [garbled, Line("b")]);

        var (_, output, _) = await ImportAsync(HistoryPath);

        Assert.Contains("1 accepted, 0 duplicate, 1 rejected", output, StringComparison.Ordinal);
        Assert.Matches("lesson.title.*backslash", await File.ReadAllTextAsync(RejectedPath));
        var payload = JsonElement.Parse(garbled).GetProperty("payload").GetRawText();
        await shared.Node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{_id}/events", payload, "live");
    }

    [Fact]
    public async Task Dry_run_names_the_invalid_lines_and_neither_sends_nor_writes()
    {
        await File.WriteAllLinesAsync(HistoryPath, [Line("a"), Line("b c"), """{"subscription":"other",""" + Line("d")[1..]]);

        // The subscription does not exist, so any request would fail.
        var (code, output, error) = await ImportAsync(HistoryPath, "--dry-run");

        Assert.Equal((1, "Dry run: 1 valid, 2 invalid.\n"), (code, output));
        Assert.Matches("^Line 2: event_id.*\nLine 3: subscription.*\n$", error);
        Assert.Single(Directory.GetFiles(_folder.Path));
    }

    [Theory]
    [InlineData("[{\"event_id\": \"a\"}]", "JSON Lines")]
    [InlineData("event_id,payload", "JSON Lines")]
    [InlineData("{\n\"event_id\": \"a\"\n}", "JSON Lines")]
    [InlineData("{\"event_id\": \"Zoë\"}", "not UTF-8")]
    [InlineData("\n", "no events")]
    public async Task File_in_another_format_is_refused_as_a_whole(string text, string cause)
    {
        await File.WriteAllTextAsync(HistoryPath, text, Encoding.Latin1);

        var (code, output, error) = await ImportAsync(HistoryPath);

        Assert.Equal(1, code);
        Assert.DoesNotContain("--from-line", output, StringComparison.Ordinal);
        Assert.Contains(cause, error, StringComparison.Ordinal);
        Assert.False(File.Exists(RejectedPath));
    }

    [Fact]
    public async Task Import_lists_a_line_of_an_unselected_type_as_rejected_and_continues()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await shared.Node.CreateAsync(_id, endpoint.UrlOf(_id));
        const string typed = """{"event_id":"b","payload":{"type":"course.completed","timestamp":"2020-03-01T10:00:00Z"}}""";
        await File.WriteAllLinesAsync(HistoryPath, [Line("a"), typed, Line("c")]);

        var (_, output, _) = await ImportAsync(HistoryPath);

        Assert.Contains("2 accepted, 0 duplicate, 1 rejected", output, StringComparison.Ordinal);
        Assert.Matches("Line 2: type.*not selected", Assert.Single(await File.ReadAllLinesAsync(RejectedPath)));
    }

    [Fact]
    public async Task Import_stops_at_a_rejected_line_that_it_cannot_save()
    {
        await File.WriteAllLinesAsync(HistoryPath, ["", Line("a", "yesterday")]);

        var (_, output, error) = await ImportAsync(HistoryPath, "--rejected", HistoryPath);

        Assert.Contains("--rejected", error, StringComparison.Ordinal);
        Assert.Contains("--from-line 2", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Suspended", 1, 0, 0, 500, "suspended")]
    [InlineData("Cancelled", 0, 0, 0, 0, "cancelled")]
    [InlineData("Idle", 3_000, 3_000, 2_000, 2_500_000, "half.*3,000 deferred, 2,000 parked")]
    [InlineData("Idle", 0, 0, 140, 8_388_200, "half")]
    [InlineData("Idle", 3_000, 3_000, 1_999, 2_500_000, "^$")]
    [InlineData("Waiting", 5_000, 0, 0, 2_500_000, "^$")]
    public void Import_stops_only_if_waiting_cannot_make_room(
        string phase, int queued, int deferred, int parked, int bytes, string obstacle) =>
        Assert.Matches(obstacle, new QueueShare(phase, queued, deferred, parked, 10_000, bytes).FindObstacle("acme", 500) ?? "");

    private static string Line(string id, string completedAt = "2020-03-01T10:00:00Z") =>
        $$$"""{"event_id":"{{{id}}}","payload":{"user":{"id":"1","name":"Zoë"},"lesson":{"id":"2","title":"Safety"},"""
        + $$$""" "completed_at":"{{{completedAt}}}"}}""";

    private Task<(int Code, string Output, string Error)> ImportAsync(params string[] arguments) =>
        CommandRunner.RunAsync(["event", "import", _id, .. arguments, "--url", shared.Node.Http.BaseAddress!.ToString()]);

    /// <summary>A node with the default queue limit and retry interval.</summary>
    public sealed class DefaultNode : IAsyncLifetime
    {
        public ApiNode Node { get; private set; } = null!;

        public async Task InitializeAsync() => Node = await ApiNode.StartAsync();

        public async Task DisposeAsync() => await Node.DisposeAsync();
    }
}
