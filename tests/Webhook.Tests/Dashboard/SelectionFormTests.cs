using System.Text.Json;
using Webhook.Cluster.Dashboard.Subscription;
using Webhook.Delivery.Transformations;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Dashboard;

public sealed class SelectionFormTests
{
    private const string Lesson = "lesson.completed";
    private const string Course = "course.completed";
    private const string Badge = "badge.earned";
    private const string Sales = "user.custom_fields.Department == 'Sales'";
    private const string Passed = "score_percent >= `80`";
    private const string Guarded = $"type != '{Lesson}' || {Passed}";

    private static readonly DeliveryPolicy Policy =
        new(TimeSpan.FromMinutes(5), 3, 10_000, TimeSpan.FromDays(3), AllowHttp: false)
        {
            ReadsType = TypeFieldAnalysis.ReadsType,
        };

    private static readonly SubscriptionView View =
        new("customer-1", 1, "https://example.com/hook", false, true, 1, Phase.Idle, 0, 0, 0, null, null, "127.0.0.1:4053");

    private static readonly TypeSelection Both = new([Course, Lesson], Passed, "user", Entry(Course, Sales, "data"));

    [Fact]
    public void A_customer_without_expressions_just_ticks_types()
    {
        var form = new SelectionForm(default);
        form.Tick(Course, true);

        Assert.False(Types(form).ShowsExpressions);
        Assert.Equal(SettingsChange.None with { EventTypes = $"{Course} {Lesson}" }, form.Change);
    }

    [Theory]
    [InlineData(Sales, null, false, true)]
    [InlineData(null, "user.id", true, false)]
    [InlineData(Sales, "user.id", false, false)]
    public void A_new_type_has_nothing_preselected_that_sends_more_than_lessons_do(
        string? filter, string? transformation, bool sendsAll, bool sendsWholePayload)
    {
        var form = new SelectionForm(new TypeSelection(null, filter, transformation));
        form.Tick(Course, true);

        Assert.Equal([Course], Types(form).Filters);
        Assert.Equal(sendsAll ? "" : null, form.InputOf(Course).FilterText);
        Assert.Equal(sendsWholePayload ? "" : null, form.InputOf(Course).TransformationText);
    }

    [Fact]
    public void A_new_type_gets_its_copies_and_lessons_keep_their_expressions()
    {
        var form = new SelectionForm(new TypeSelection(null, Sales, "{id: user.id}"));
        form.Tick(Course, true);

        form.InputOf(Course).CopyFilter(Assert.Single(form.ListFilters(Course)).Text);
        form.InputOf(Course).CopyTransformation(Assert.Single(form.ListTransformations(Course)).Text);

        Assert.False(form.Change.Filter.IsGiven || form.Change.Transformation.IsGiven);
        Assert.Equal(new TypeExpressions(Sales, "{id: user.id}"), Save(form).For(Course));
    }

    [Fact]
    public void A_type_can_still_be_copied_from_after_another_type_has_copied_its_filter()
    {
        var form = new SelectionForm(new TypeSelection(null, Sales, null));
        form.Tick(Course, true);
        form.Tick("badge.earned", true);

        form.InputOf(Course).CopyFilter(Sales);

        Assert.Equal([new(Lesson, Sales), new(Course, Sales)], form.ListFilters("badge.earned"));
    }

    [Fact]
    public void Lessons_that_are_selected_again_are_asked_for_and_can_use_their_earlier_filter()
    {
        var form = new SelectionForm(new TypeSelection([Course], Passed, null, Entry(Course, Sales, null)));
        form.Tick(Lesson, true);
        Assert.Null(form.InputOf(Lesson).FilterText);
        Assert.Equal([new(Lesson, Passed), new(Course, Sales)], form.ListFilters(Lesson));

        form.InputOf(Lesson).CopyFilter(Sales);

        Assert.Equal(new TypeExpressions(Sales, null), Save(form).For(Lesson));
    }

    [Fact]
    public void The_input_of_an_unticked_type_is_not_saved()
    {
        var form = new SelectionForm(Both);
        form.Tick(Badge, true);
        form.InputOf(Badge).CopyFilter(Sales);

        form.Tick(Badge, false);

        Assert.Equal(SettingsChange.None, form.Change);
    }

    [Fact]
    public void Editing_the_lessons_filter_keeps_a_colleagues_change_of_another_type_without_a_warning()
    {
        var form = new SelectionForm(Both);
        form.InputOf(Lesson).Filter.Score = "90";
        var current = new TypeSelection(Both.List, Passed, "user", Entry(Course, "user.id == '7'", "data"));

        var change = form.Edits.ApplyTo(SettingsChange.None, current);

        Assert.Empty(FindConflicts(Both, current, change));
        Assert.Null(SelectionRules.Check(Policy, View.Id, current, change));
        Assert.Equal("score_percent >= `90`", current.After(change).For(Lesson).Filter);
        Assert.Equal(current.For(Course), current.After(change).For(Course));
    }

    [Fact]
    public void A_colleagues_change_of_the_same_type_is_a_conflict()
    {
        var form = new SelectionForm(Both);
        form.InputOf(Course).Filter.Select(FilterKind.All);
        var current = new TypeSelection(Both.List, Passed, "user", Entry(Course, "user.id == '7'", "data"));

        Assert.Equal([$"Filter of {Course}"], FindConflicts(Both, current, form.Edits.ApplyTo(SettingsChange.None, current)));
    }

    [Fact]
    public void A_type_that_a_colleague_has_added_stops_a_filter_from_being_narrowed_unseen()
    {
        var stored = new TypeSelection(null);
        var form = new SelectionForm(stored);
        form.InputOf(Lesson).CopyFilter(Sales);
        var current = new TypeSelection([Course, Lesson]);

        Assert.Equal(["Event types"], FindConflicts(stored, current, form.Edits.ApplyTo(SettingsChange.None, current)));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("user.id")]
    public void A_colleagues_new_filter_stops_a_new_type_and_the_form_then_asks(string? transformation)
    {
        var stored = new TypeSelection(null, null, transformation);
        var form = new SelectionForm(stored);
        form.Tick(Course, true);
        var current = new TypeSelection(null, Sales, transformation);

        Assert.Equal([$"Filter of {Lesson}"], FindConflicts(stored, current, form.Edits.ApplyTo(SettingsChange.None, current)));
        form.Rebase(current);

        Assert.True(form.IsTicked(Course));
        Assert.Equal(FilterKind.Unanswered, form.InputOf(Course).Filter.Kind);
    }

    [Fact]
    public void A_draft_restores_ticks_and_answers_and_keeps_a_colleagues_type()
    {
        var form = new SelectionForm(new TypeSelection(null, Passed, "user"));
        form.Tick(Badge, true);
        form.InputOf(Badge).CopyFilter(Sales);
        form.InputOf(Badge).Transforms = false;

        var restored = new SelectionForm(Both);
        restored.Restore(JsonSerializer.Deserialize<SelectionDraft>(JsonSerializer.Serialize(form.Draft))!);

        var saved = Save(restored);
        Assert.Equal([Badge, Course, Lesson], saved.Types);
        Assert.Equal((new TypeExpressions(Sales, null), Both.For(Course)), (saved.For(Badge), saved.For(Course)));
    }

    [Fact]
    public void A_shared_preset_is_not_rewritten_when_another_type_is_edited()
    {
        var form = new SelectionForm(new TypeSelection([Course, Lesson], Guarded));
        Assert.Equal(FilterKind.MinimumScore, form.InputOf(Lesson).Filter.Kind);
        Assert.Equal(SettingsChange.None, form.Change);

        form.InputOf(Course).CopyFilter(Sales);

        Assert.Equal((Guarded, Sales), (Save(form).For(Lesson).Filter, Save(form).For(Course).Filter));
    }

    [Fact]
    public void Removing_the_list_drops_a_presets_test_of_the_type_and_offers_any_other_expression_that_reads_it()
    {
        var form = new SelectionForm(new TypeSelection([Course, Lesson], Guarded, "{type: type}")) { RemovesList = true };
        form.Tick(Course, false);
        Assert.Empty(Types(form).Filters);
        Assert.Equal([Lesson], Types(form).Transformations);
        Assert.Contains(Types(form).DescribeEffects(), effect => effect.Contains("same lessons", StringComparison.Ordinal));

        form.InputOf(Lesson).Transformation = "user";

        Assert.Null(Save(form).List);
        Assert.Equal(new TypeExpressions(Passed, "user"), Save(form).For(Lesson));
    }

    [Theory]
    [InlineData(null, "parked")]
    [InlineData("user", "still delivered")]
    public void Unticking_a_type_says_what_happens_to_its_queued_events(string? transformation, string expected)
    {
        var form = new SelectionForm(new TypeSelection([Course, Lesson], null, transformation, Entry(Course, null, "data")));
        form.Tick(Lesson, false);

        Assert.Contains(expected, Assert.Single(Types(form).DescribeEffects()), StringComparison.Ordinal);
        Assert.Equal([Course], Save(form).Types);
    }

    [Fact]
    public void A_rejected_expression_is_named_by_its_label()
    {
        var tooLong = new TypeExpressions(new string('a', 5_000), null);
        var rejection = SelectionRules.CheckEntries(new Dictionary<string, TypeExpressions?> { [Course] = tooLong })!;

        Assert.Matches($"^Filter of {Course}: [^:]*4096", ChangeResult.From(rejection).Text);
    }

    [Fact]
    public void No_rejection_tells_a_customer_about_JSON_or_options()
    {
        var large = Enumerable.Range(0, 50)
            .ToDictionary(i => $"type{i}", TypeExpressions? (i) => new TypeExpressions($"{i}{new string('a', 4_000)}", null));
        CommandRejected?[] rejections =
        [
            SelectionRules.Check(Policy, View.Id, Both, SettingsChange.None with { Filter = Sales }),
            SelectionRules.Check(Policy, View.Id, Both, SettingsChange.None with { EventTypes = Course }),
            SelectionRules.CheckEntries(large),
        ];

        foreach (var rejection in rejections)
        {
            Assert.Matches("null|--", rejection!.Detail);
            Assert.DoesNotMatch("null|--|expressions|request", ChangeResult.From(rejection).Text);
        }
    }

    private static Dictionary<string, TypeExpressions> Entry(string type, string? filter, string? transformation) =>
        new() { [type] = new TypeExpressions(filter, transformation) };

    private static EventTypesForm Types(SelectionForm form) => new(form, [], Policy.ReadsType);

    private static TypeSelection Save(SelectionForm form)
    {
        Assert.Null(SelectionRules.Check(Policy, View.Id, form.Stored, form.Change));
        return form.Stored.After(form.Change);
    }

    private static IEnumerable<string> FindConflicts(TypeSelection opened, TypeSelection current, SettingsChange change) =>
        SettingsBaseline.From(opened.StoreIn(View)).FindConflicts(current.StoreIn(View), change).Select(found => found.Label);
}
