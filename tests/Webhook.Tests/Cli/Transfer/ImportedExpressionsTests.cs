using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Webhook.Cli;
using Webhook.Cli.Recovery;
using Webhook.Cli.Transfer;

namespace Webhook.Tests.Cli.Transfer;

/// <summary>Imports and recovers event types and their expressions. An export of 0.22.0 has <c>secret_set</c>, too.</summary>
public sealed class ImportedExpressionsTests(SharedNode shared) : IClassFixture<SharedNode>, IDisposable
{
    private const string Url = "https://example.com/hook";
    private const string Both = "course.completed lesson.completed";

    /// <summary>Lessons and courses, each with a filter and a transformation of its own.</summary>
    private const string OwnExpressions = $$$"""
        {"event_types": "{{{Both}}}", "filter": "user.id == 'a'", "transformation": "{a: type}",
         "expressions": {"course.completed": {"filter": "user.id == 'b'", "transformation": "{b: type}"}} }
        """;

    private const string Own = $"{Both} | user.id == 'a', {{a: type}} | course.completed: user.id == 'b', {{b: type}}";

    private readonly string _id = $"entries-{Guid.NewGuid():N}";
    private readonly TempFolder _folder = new();

    private string Route => $"/v1/subscriptions/{_id}";

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("id,event_types,without_lessons\nID,course.completed,yes", "")]
    [InlineData("""[{"id":"ID","event_types":["course.completed"],"without_lessons":true}]""", "")]
    [InlineData("id,event_types\nID,course.completed", "--without-lessons")]
    public async Task A_row_stops_lessons_only_if_it_or_an_option_says_so(string text, string option)
    {
        await CreateAsync("{}");

        var (code, _, error) = await ImportAsync("id,event_types\nID,course.completed");

        Assert.Equal(1, code);
        Assert.Matches("Line 2: event_types.*lesson.completed,course.completed.*without_lessons", error);
        Assert.Equal(1, (await ImportAsync("id,event_types,without_lessons\nID,course.completed,no", "--without-lessons")).Code);
        Assert.Equal(0, (await ImportAsync(text, option)).Code);
        Assert.Equal("course.completed | ,", await ReadAsync());
    }

    [Fact]
    public async Task Neither_a_creation_nor_a_recovery_needs_to_say_that_lessons_stop()
    {
        Assert.Equal(0, (await ImportAsync($"id,callback_url,event_types\nID,{Url},course.completed")).Code);
        await PutAsync("""{"event_types":null}""");

        await RecoverAsync("id,event_types\nID,course.completed");

        Assert.Equal("course.completed | ,", await ReadAsync());
    }

    [Theory]
    [InlineData("csv")]
    [InlineData("json")]
    public async Task An_export_with_one_edited_filter_names_the_unchanged_entries_but_reports_only_the_filter(string format)
    {
        await CreateAsync(OwnExpressions);
        var export = (await ExportAsync(format)).Replace("'a'", "'c'", StringComparison.Ordinal);

        var (_, output, error) = await ImportAsync(export);

        Assert.Matches($@"(?s){_id}\s+update\s+filter\r?\n.*1 updated", output + error);
        Assert.Equal(Own.Replace("'a'", "'c'", StringComparison.Ordinal), await ReadAsync());
        Assert.Contains("1 unchanged", (await ImportAsync(export)).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Entries_survive_a_spreadsheet_that_changes_the_separator_and_the_line_ends()
    {
        await CreateAsync(OwnExpressions.Replace("{b: type}", """{\n\"b;\": 'Zoë, \\\\', c: `1`}""", StringComparison.Ordinal));
        var expected = await ReadAsync();
        var row = SubscriptionCsv.Read(await ExportAsync("csv")).Rows[0];
        Assert.False(row.IsEdited);
        var cell = row.Fields["expressions"]!.ToJsonString(new(ImportCommand.Json) { WriteIndented = true, NewLine = "\r\n" });
        await PutAsync("""{"expressions":{"course.completed":{"filter":null,"transformation":null}}}""");

        await ImportAsync($"Id;Expressions\r\nID;\"{cell.Replace("\"", "\"\"", StringComparison.Ordinal)}\"");

        Assert.Equal(expected, await ReadAsync());
    }

    [Theory]
    [InlineData("""{""course.completed"":{""filter"":null,""transfor""")]
    [InlineData("""{""course.completed"":{""transformation"":null}}""")]
    [InlineData("""{""course.completed"":{""filter"":null,""transformation"":null,""filter"":""a""}}""")]
    [InlineData("user.id == 'a'")]
    public void A_damaged_cell_is_refused_instead_of_skipped(string cell)
    {
        var file = SubscriptionCsv.Read($"id,secret_set,expressions\na,false,\"{cell}\"");

        Assert.Matches("^expressions: Expected JSON", Assert.Single(file.Errors).Text);
    }

    [Theory]
    [InlineData("csv")]
    [InlineData("json")]
    public async Task A_hundred_types_with_the_longest_expressions_can_be_exported_and_imported(string format)
    {
        var text = $"user.id != '{string.Concat(Enumerable.Repeat("`&\"     ", 510))}'";
        var types = Enumerable.Range(0, 100).Select(i => $"type.{i}").ToList();
        var expressions = types.ToDictionary(type => type, _ => new { filter = text, transformation = $"[{text}]" });
        await CreateAsync(JsonSerializer.Serialize(new { event_types = types, expressions }));
        var expected = await ReadAsync();
        var export = await ExportAsync(format);
        await PutAsync("""{"expressions":null}""");

        var (code, _, error) = await ImportAsync(export, "--apply-state");

        Assert.True(code == 0, error);
        Assert.Equal(expected, await ReadAsync());
    }

    [Theory]
    [InlineData($"id,callback_url,event_types,filter\nID,{Url},{Both},user.id == 'a'")]
    [InlineData($"id,callback_url,event_types,filter,secret_set,expressions\nID,{Url},{Both},user.id == 'a',false,")]
    public async Task Only_an_export_of_0_22_can_set_one_expression_for_several_types(string text)
    {
        var (code, _, error) = await ImportAsync(text);

        Assert.Equal(1, code);
        Assert.Contains("expressions.course.completed", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Both, "user.id == 'a',")]
    [InlineData("course.completed", ",")]
    public async Task An_export_of_0_22_creates_a_subscription_with_copies_for_its_types(string types, string lessons)
    {
        var export = $"id,callback_url,event_types,filter,secret_set\nID,{Url},{types},user.id == 'a',false";

        Assert.Contains("1 created", (await ImportAsync(export)).Output, StringComparison.Ordinal);

        Assert.Equal($"{types} | {lessons} | course.completed: user.id == 'a',", await ReadAsync());
        Assert.Contains("1 unchanged", (await ImportAsync(export)).Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData($"{Both},user.id == 'c'", "course.completed")]
    [InlineData($"{Both} course.assigned,user.id == 'a'", "course.assigned")]
    public async Task An_export_of_0_22_changes_an_existing_subscription_only_in_a_recovery(string cells, string missing)
    {
        await CreateAsync(OwnExpressions);
        var export = $"id,secret_set,event_types,filter\nID,false,{cells}";

        var (code, _, error) = await ImportAsync(export);

        Assert.Equal((1, Own), (code, await ReadAsync()));
        Assert.Contains($"expressions.{missing}", error, StringComparison.Ordinal);
        Assert.Empty(await RecoverAsync(export));
        var filter = cells.Split(',')[1];
        Assert.Contains($"{missing}: {filter},", await ReadAsync(), StringComparison.Ordinal);
        // The export has no cell for the transformation.
        Assert.EndsWith($"course.completed: {filter}, {{b: type}}", await ReadAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"event_types":null,"filter":null,"transformation":null,"expressions":null}""", " | ,")]
    [InlineData("""{"filter":"user.id == 'c'","transformation":null}""", " | user.id == 'c',")]
    [InlineData($$"""{"event_types":"{{Both}}","filter":null,"transformation":null}""", $"{Both} | ,")]
    [InlineData(
        """{"event_types":["a"],"filter":null,"transformation":null,"expressions":{"a":{"filter":"b","transformation":null}}}""",
        "a | , | a: b,")]
    public async Task A_recovery_replaces_all_entries_with_those_of_a_JSON_export(string fields, string expected)
    {
        await CreateAsync(OwnExpressions);

        Assert.Empty(await RecoverAsync($$"""[{"id":"ID","secret_set":false,{{fields[1..]}}]"""));

        Assert.Equal(("Idle", expected), (await ReadPhaseAsync(), await ReadAsync()));
    }

    [Theory]
    [InlineData("id,secret_set,event_types,filter\nID,false,,user.id == 'c'", 'c')]
    [InlineData("id,secret_set,event_types,filter,expressions\nID,false,lesson.completed course.completed,,", 'a')]
    public async Task A_recovery_pauses_and_keeps_the_stored_entry_that_its_export_lacks(string export, char learner)
    {
        await CreateAsync(OwnExpressions);

        var reason = Assert.Single(await RecoverAsync(export));

        Assert.True(reason.DoubtsFilter);
        Assert.Contains("course.completed", reason.Text, StringComparison.Ordinal);
        var expected = Own.Replace("'a'", $"'{learner}'", StringComparison.Ordinal);
        Assert.Equal(("Paused", expected), (await ReadPhaseAsync(), await ReadAsync()));
    }

    [Fact]
    public async Task A_recovery_from_CSV_selects_lessons_again_although_empty_cells_name_no_expression()
    {
        await CreateAsync(OwnExpressions);
        await PutAsync("""{"event_types":"course.completed","without_lessons":true}""");

        Assert.Empty(await RecoverAsync("id,secret_set,event_types,filter,transformation\nID,false,lesson.completed,,"));

        Assert.Equal(Own.Replace(Both, "lesson.completed", StringComparison.Ordinal), await ReadAsync());
    }

    [Theory]
    [InlineData("{a: type}", "transformation")]
    [InlineData("user.id == 'b'", "expressions.course.completed.filter")]
    public async Task An_import_that_must_skip_an_expression_keeps_the_stored_one_and_pauses(string expression, string field)
    {
        await CreateAsync(OwnExpressions);
        var export = (await ExportAsync("json")).Replace(expression, new string('x', 4_097), StringComparison.Ordinal)
            .Replace("{b: type}", "{c: type}", StringComparison.Ordinal);

        var (_, output, error) = await ImportAsync(export);

        Assert.Contains($"Skipped {field}:", output + error, StringComparison.Ordinal);
        var expected = Own.Replace("{b:", "{c:", StringComparison.Ordinal);
        Assert.Equal(("Paused", expected), (await ReadPhaseAsync(), await ReadAsync()));
    }

    [Fact]
    public async Task A_recovery_keeps_a_list_of_only_lessons_if_it_must_keep_an_expression_that_reads_type()
    {
        await CreateAsync(OwnExpressions);

        var reasons = await RecoverAsync("""[{"id":"ID","secret_set":false,"filter":null,"transformation":"abs(user)"}]""");

        Assert.True(Assert.Single(reasons).DoubtsFilter);
        var expected = Own.Replace(Both, "lesson.completed", StringComparison.Ordinal);
        Assert.Equal(("Paused", expected), (await ReadPhaseAsync(), await ReadAsync()));
    }

    private async Task CreateAsync(string settings)
    {
        var body = JsonNode.Parse(settings)!;
        body["callback_url"] = Url;
        await PutAsync(body.ToJsonString(ImportCommand.Json));
    }

    private Task<JsonElement> PutAsync(string settings) => shared.Node.OkAsync(HttpMethod.Put, Route, settings);

    private async Task<string> ReadPhaseAsync() => $"{(await shared.Node.GetAsync(Route)).GetProperty("phase")}";

    /// <summary>Returns the list, the lessons' filter and transformation, and then each entry.</summary>
    private async Task<string> ReadAsync()
    {
        var view = JsonObject.Create(await shared.Node.GetAsync(Route))!;
        var entries = (view["expressions"]?.AsObject() ?? []).Select(entry => $"{entry.Key}: {Describe(entry.Value!)}");
        var types = string.Join(' ', (view["event_types"]?.AsArray() ?? []).Select(type => $"{type}"));
        return string.Join(" | ", [types, Describe(view), .. entries]);

        static string Describe(JsonNode fields) => $"{fields["filter"]}, {fields["transformation"]}".TrimEnd();
    }

    /// <summary>Exports only this test's subscription, because the node is shared.</summary>
    private async Task<string> ExportAsync(string format)
    {
        var row = (await shared.Node.GetAsync($"/v1/export?after={_id[..^1]}")).GetProperty("subscriptions")[0];
        if (format == "json")
        {
            return $"[{JsonSerializer.Serialize(row, ImportCommand.Json)}]";
        }

        using var csv = new StringWriter();
        SubscriptionCsv.Write([row], csv);
        return csv.ToString();
    }

    private async Task<(int Code, string Output, string Error)> ImportAsync(string text, string option = "")
    {
        await File.WriteAllTextAsync(_folder.File, text.Replace("ID", _id, StringComparison.Ordinal));
        string[] arguments = ["subscription", "import", _folder.File, "--url", $"{shared.Node.Http.BaseAddress}", option];
        return await CommandRunner.RunAsync([.. arguments.Where(argument => argument.Length > 0)]);
    }

    /// <summary>Imports the file as a recovery does, and returns its reasons to pause.</summary>
    private async Task<List<PauseReason>> RecoverAsync(string text)
    {
        using var api = new ApiConnection(shared.Node.Http.BaseAddress!, key: null);
        using var throttle = new RequestThrottle(TextWriter.Null, TimeProvider.System);
        var importer = new Importer(api, throttle, discard: false, TextWriter.Null) { IsRecovery = true };
        var file = ImportFile.Parse(Encoding.UTF8.GetBytes(text.Replace("ID", _id, StringComparison.Ordinal)));
        var plans = await importer.PlanAsync(new RecoveryInput(file, null, null).Export!);
        await importer.ApplyAsync(plans, checkForChanges: false);
        Assert.Null(plans[0].Error);
        var decision = new RestoreDecision(
            null, [], ShouldBeActive: true, IsRowOutdated: false, RevokesLinks: false, MayHaveNewSecrets: false);
        return [.. decision.FindReasons(plans[0])];
    }
}
