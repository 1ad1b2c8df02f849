using System.Net;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Dashboard.Subscription;
using Webhook.Cluster.Subscriptions;
using Webhook.Delivery.Transformations;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Subscriptions;

public sealed class ExpressionRulesTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private const string Lesson = "lesson.completed";
    private const string Course = "course.completed";
    private const string Both = $"{Course} {Lesson}";
    private const string Passed = "score_percent >= `80`";
    private const string Guarded = $"type != '{Lesson}' || {Passed}";
    private const string Branches = $"type == '{Lesson}' && {{t: lesson.title}} || {{t: type}}";

    private ApiNode Node => shared.Node;

    [Theory]
    [InlineData(Passed)]
    [InlineData("@.score > `0.5`")]
    [InlineData("@ | \"lesson\".id == '1'")]
    [InlineData("contains(*.title, 'Safety')")]
    [InlineData("length(values(@)) > `4`")]
    [InlineData("contains(keys(@), 'score')")]
    [InlineData("contains(to_string(@), 'Safety')")]
    [InlineData("merge(@, {a: 'b'}).score > `0.5`")]
    [InlineData("{e: @}.e.score > `0.5`")]
    [InlineData("({e: @} || {e: user}).e.score > `0.5`")]
    [InlineData("[@][0].score > `0.5`")]
    [InlineData("length([@][?score > `0.5`]) > `0`")]
    [InlineData("map(&score, [@])[0] > `0.5`")]
    [InlineData("not_null(data, @).score > `0.5`")]
    [InlineData("data.type == 'a' || score > `0.5`")]
    [InlineData("user.custom_fields.type == 'a' || score > `0.5`")]
    [InlineData("type(score) == 'number'")]
    [InlineData("'type' == lesson.title")]
    [InlineData("type && score > `0.5`")]
    [InlineData("type != `null` && score > `0.5`")]
    [InlineData("merge(@, {type: 'a'}) | type == 'a' && score > `0.5`")]
    [InlineData(Guarded, false)]
    [InlineData("!starts_with(@.type, 'lesson.') || score > `0.5`", false)]
    [InlineData("contains(['course.completed'], lower(type)) || score > `0.5`", false)]
    [InlineData("{t: type, s: score} | t != 'lesson.completed' || s > `0.5`", false)]
    [InlineData("user.custom_fields.score == 'lesson.id'", false)]
    [InlineData("data.lesson.id == '1'", false)]
    public void With_another_type_a_filter_that_reads_a_lessons_field_must_test_the_type(string filter, bool isRejected = true)
    {
        var change = SettingsChange.None with { Filter = filter, EventTypes = Both };

        Assert.Equal(isRejected ? CommandRejected.EventTypeMismatch : null, Check(change)?.Code);
    }

    [Theory]
    [InlineData("{score: score_percent || `0`}", Course, true)]
    [InlineData("{type: type, score: score_percent || `0`}", Both, true)]
    [InlineData("merge(@, {passed: score > `0.5`})", Both, true)]
    [InlineData("{id: user.id}", Both, true)]
    [InlineData("{type: 'message', id: user.id}", Both, true)]
    [InlineData("{type: data.type, kind: type(@)}", Both, true)]
    [InlineData("merge(@, {type: 'message'})", Both, true)]
    [InlineData("merge(@, {a: 'b'}) | {id: user.id}", Both, true)]
    [InlineData("is_test() && @ || {id: user.id}", Both, true)]
    [InlineData("data || @", Both, true)]
    [InlineData("{id: user.id}", Course, false)]
    [InlineData("{score: score_percent || `0`}", Lesson, false)]
    [InlineData("@", Both, false)]
    [InlineData("{events: [@]}", Both, false)]
    [InlineData("{text: to_string(@)}", Both, false)]
    [InlineData("merge(@, {id: event_id()})", Both, false)]
    [InlineData("{text: join(' ', [type, user.name])}", Both, false)]
    [InlineData(Branches, Both, false)]
    public void A_transformation_must_tell_the_selected_types_apart(string transformation, string list, bool isRejected)
    {
        var change = SettingsChange.None with { Transformation = transformation, EventTypes = list };

        Assert.Equal(isRejected ? CommandRejected.EventTypeMismatch : null, Check(change)?.Code);
    }

    [Theory]
    [InlineData("{t: type}", true)]
    [InlineData("{t: [@][0].type}", true)]
    [InlineData("{e: @} | {t: e.type}", true)]
    [InlineData("merge({type: 'a'}, @) | {t: type}", true)]
    [InlineData("{type: 'message', a: user.custom_fields.type, b: type(score)}", false)]
    [InlineData("{type: 'message'} | {t: type}", false)]
    [InlineData("values(@)", false)]
    [InlineData("@", false)]
    public void Without_a_list_a_new_expression_may_not_read_the_type(string transformation, bool isRejected)
    {
        var change = SettingsChange.None with { Transformation = transformation };
        var stored = new ExpressionSettings(null, null, transformation);

        Assert.Equal(isRejected ? CommandRejected.TypeWithoutList : null, Check(change)?.Code);
        Assert.Null(Check(change with { AllowLegacyExpressions = true }));
        Assert.Null(ExpressionRules.Check(FieldUseAnalysis.Analyze, "customer-1", stored, change));
        Assert.Null(ExpressionRules.Check(FieldUseAnalysis.Analyze, "_operations", stored with { Transformation = "@" }, change));
    }

    [Fact]
    public void The_advice_lets_no_type_past_a_transformation_or_a_condition_on_the_user()
    {
        var change = SettingsChange.None with { EventTypes = Both };

        Assert.DoesNotContain('@', Check(change with { Transformation = "{t: lesson.title}" })!.Detail);
        Assert.Contains(
            $"&& ({Guarded})", Check(change with { Filter = $"user.id == '1' && {Passed}" })!.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("merge(@, {data: {id: data.id}})", Both, CommandRejected.DeepMerge)]
    [InlineData("merge(@, {data: merge(data || `{}`, {salary: null})})", Both, CommandRejected.DeepMerge)]
    [InlineData("merge(@, {user: {id: user.id}})", Course, CommandRejected.DeepMerge)]
    [InlineData("merge(@, {data: {id: user.id}})", null, null)]
    [InlineData("{t: upper(type)}", Lesson, null)]
    [InlineData("data.course", Course, null)]
    [InlineData("data.course)", Course, CommandRejected.SyntaxError)]
    public void Only_the_samples_of_selected_types_reject_a_transformation(string transformation, string? list, string? code)
    {
        var rejection = Check(SettingsChange.None with { Transformation = transformation, EventTypes = list });

        Assert.Equal((code is null, code), (rejection is null, rejection?.Code));
    }

    [Theory]
    [InlineData($"{Guarded} || data.course.id == '3' || timestamp > '2026'", null)]
    [InlineData("type == 'course.complete'", "not among the selected")]
    [InlineData("contains(['course.completed', 'user.updated'], type)", "user.updated")]
    [InlineData("dat.id == '1'", "no field dat")]
    public void The_linter_knows_the_selected_types_and_their_fields(string filter, string? warning)
    {
        var advice = ExpressionAdvice.For(filter, isFilter: true, Both);

        Assert.Equal(warning is null, advice is null);
        Assert.Contains(warning ?? "", advice ?? "", StringComparison.Ordinal);
    }

    [Fact]
    public void The_filter_presets_test_the_type_only_with_a_list_and_are_recognized_in_both_spellings()
    {
        Assert.Equal(Passed, FilterForm.Parse(Passed).Expression);
        Assert.All([Passed, Guarded], stored =>
        {
            var form = FilterForm.Parse(stored, hasList: true);
            Assert.Equal((FilterKind.MinimumScore, Guarded), (form.Kind, form.Expression));
        });
    }

    [Theory]
    [InlineData("POST", "/validate")]
    [InlineData("POST", "/dry-run")]
    [InlineData("PUT", "")]
    public async Task A_change_of_either_setting_is_checked_against_the_other(string method, string route)
    {
        var id = $"fit{route.Replace('/', '-')}";
        await PutAsync(id, new { callback_url = "https://example.com", filter = Passed });
        Assert.Equal("event_types", await FindErrorAsync(new { event_types = Both.Split(' ') }));

        await PutAsync(id, new { event_types = Both.Split(' '), filter = Guarded });
        Assert.Equal("filter", await FindErrorAsync(new { filter = Passed, allow_legacy_expressions = true }));
        Assert.Equal("event_types", await FindErrorAsync(new { event_types = (string[]?)null, allow_legacy_expressions = true }));

        await PutAsync(id, new { event_types = Course.Split(' '), filter = "", transformation = "{t: type, n: length(data)}" });
        Assert.Equal("transformation", await FindErrorAsync(new { event_types = Both.Split(' ') }));

        await PutAsync(id, new { event_types = (string[]?)null, transformation = "merge(@, {data: null})" });
        Assert.Equal("transformation", await FindErrorAsync(new { event_types = Both.Split(' ') }));

        async Task<string> FindErrorAsync(object change)
        {
            var (status, problem) = await Node.CallAsync(
                new HttpMethod(method), $"/v1/subscriptions/{id}{route}", JsonSerializer.Serialize(change));
            Assert.Equal(HttpStatusCode.UnprocessableEntity, status);
            return $"{problem.GetProperty("field")}";
        }
    }

    [Fact]
    public async Task The_actor_rejects_a_change_that_another_has_overtaken()
    {
        const string id = "fit-overtaken";
        var client = Node.Services.GetRequiredService<SubscriptionClient>();
        await PutAsync(id, new { callback_url = "https://example.com", event_types = Both.Split(' ') });

        var filter = await SendAsync(SettingsChange.None with { Filter = Passed });
        await PutAsync(id, new { transformation = Branches });
        var removal = await SendAsync(SettingsChange.None with { EventTypes = "" });

        Assert.Equal(("filter", "event_types"), (filter.Rejection?.Field, removal.Rejection?.Field));

        Task<Result<SubscriptionStored>> SendAsync(SettingsChange change) =>
            client.AskAsync(new PutSubscription(id, change, Discard: null), default);
    }

    [Theory]
    [InlineData(null, $"type == '{Lesson}' && {{kind: 'lesson'}} || {{kind: 'course'}}", true)]
    [InlineData(null, "{t: type, text: to_string(data.course.title)}", true)]
    [InlineData($"user.name != 'Ann' || type == '{Lesson}' || data.course.id == '3'", null, true)]
    [InlineData($"type != '{Course}' || user.name == 'Ann'", null, true)]
    [InlineData("type == 'user.enrolled' || data.course.id == '3'", null, false)]
    [InlineData(Guarded, $"type == '{Lesson}' && {{t: type, title: lesson.title}} || {{t: type}}", false)]
    public void Adding_a_type_warns_if_an_expression_was_written_for_another(string? filter, string? transformation, bool warns)
    {
        var warnings = ExpressionRules.WarnOfAddedTypes(
            FieldUseAnalysis.Analyze, new ExpressionSettings(Both, filter, transformation),
            SettingsChange.None with { EventTypes = $"{Both} user.enrolled" });

        Assert.Equal(warns ? [true] : [], warnings.Select(text => text.Contains("name user.enrolled", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("filter", $"type == '{Lesson}' && {Passed}", "gives false")]
    [InlineData("transformation", $"type == '{Lesson}' && {{t: lesson.title}} || {{t: data.title}}", "null as t")]
    [InlineData("transformation", $"type == '{Lesson}' && {{t: lesson.title}} || {{t: upper(data.title)}}", "parked")]
    [InlineData("transformation", $"type == '{Lesson}' && {{t: lesson.title}}", "as the body")]
    public async Task Selecting_a_type_warns_if_an_expression_mishandles_its_example(string field, string text, string word)
    {
        var id = $"fit-{Guid.NewGuid():N}";
        await PutAsync(id, new { callback_url = "https://example.com", event_types = Lesson.Split(' ') });
        await PutAsync(id, new Dictionary<string, string> { [field] = text });

        var warning = $"{(await PutAsync(id, new { event_types = Both.Split(' ') })).GetProperty("warning")}";

        Assert.Contains($"example of {Course}", warning, StringComparison.Ordinal);
        Assert.Contains(word, warning, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_preview_shows_each_type_as_it_would_be_sent_or_why_saving_would_fail()
    {
        const string id = "fit-preview";
        await PutAsync(id, new { callback_url = "https://example.com" });
        Assert.Contains("reads type", await PreviewAsync(Branches, null, "error"), StringComparison.Ordinal);
        Assert.Equal($$"""{"t":"{{Course}}"}""", await PreviewAsync(Branches, Course, "result"));

        await PutAsync(id, new { event_types = Both.Split(' ') });
        Assert.Equal($$"""{"t":"{{Lesson}}"}""", await PreviewAsync("{t: type}", null, "result"));
        Assert.Contains("test type", await PreviewAsync("{t: lesson.title}", null, "error"), StringComparison.Ordinal);

        async Task<string> PreviewAsync(string transformation, string? type, string field)
        {
            var body = JsonSerializer.Serialize(new { transformation, type });
            return (await Node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/preview", body)).GetProperty(field).GetRawText();
        }
    }

    [Fact]
    public async Task An_import_never_skips_an_exported_filter_that_does_not_fit_the_list()
    {
        using var folder = new TempFolder();
        var file = Path.Combine(folder.Path, "rows.json");
        var row = new
        {
            id = "fit-import",
            callback_url = "https://example.com",
            event_types = Both.Split(' '),
            filter = Passed,
            secret_set = false,
        };
        await File.WriteAllTextAsync(file, JsonSerializer.Serialize(new[] { row }));

        var (code, _, error) = await CommandRunner.RunAsync("subscription", "import", file, "--url", $"{Node.Http.BaseAddress}");

        Assert.Equal(1, code);
        Assert.Contains("test type", error, StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.NotFound, (await Node.CallAsync(HttpMethod.Get, $"/v1/subscriptions/{row.id}")).Status);
    }

    private static CommandRejected? Check(SettingsChange change) =>
        ExpressionChecks.CheckAll(WorkMeter.TransformationBudget, "customer-1", change, stored: null);

    private Task<JsonElement> PutAsync(string id, object change) =>
        Node.OkAsync(HttpMethod.Put, $"/v1/subscriptions/{id}", JsonSerializer.Serialize(change));
}
