using System.Text.Json;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Domain;

public sealed class TypeSelectionTests
{
    private const string Lesson = "lesson.completed";
    private const string Course = "course.completed";
    private const string Assigned = "course.assigned";
    private const string Both = $"{Course} {Lesson}";

    private static readonly TypeExpressions None = new(null, null);
    private static readonly TypeExpressions OfLessons = new("lesson filter", "lesson body");
    private static readonly TypeExpressions OfCourses = new("course filter", "course body");

    /// <summary>As version 0.22.0 stores expressions for several types.</summary>
    private static readonly TypeSelection Shared = new([Course, Lesson], "shared filter", "shared body");

    private static readonly TypeSelection Separate = default(TypeSelection).After(
        Types(Both).WithEntries(Entry(Course, OfCourses))
            with
        { Filter = OfLessons.Filter, Transformation = OfLessons.Transformation });

    [Fact]
    public void A_list_that_unselects_lessons_must_say_so_unless_it_creates_the_subscription()
    {
        var subscription = TestSubscription.Active();

        var rejected = Assert.IsType<CommandRejected>(Put(subscription, Types(Course)));

        Assert.Equal(("event_types", "stops-lessons"), (rejected.Field, rejected.Code));
        Assert.Matches($"{Lesson},{Course}.*without_lessons", rejected.Detail);
        Assert.IsType<SubscriptionStored>(Put(subscription, Types(Course) with { WithoutLessons = true }));
        Assert.IsType<SubscriptionStored>(Put(subscription, Types(Assigned)));
        Assert.IsType<SubscriptionStored>(
            Put(TestSubscription.Missing(), Types(Course) with { CallbackUrl = TestSubscription.Url }));
    }

    [Fact]
    public void A_reactivation_that_unselects_lessons_must_say_so_too()
    {
        var subscription = TestSubscription.Active();
        subscription.Cancel();

        var reply = Put(subscription, Types(Course) with { CallbackUrl = TestSubscription.Url });

        Assert.Equal("stops-lessons", Assert.IsType<CommandRejected>(reply).Code);
    }

    [Fact]
    public void A_name_that_is_too_long_is_told_so() =>
        Assert.Contains("too long", EventTypeList.Check(new string('a', 65))!.Detail, StringComparison.Ordinal);

    [Fact]
    public void Without_expressions_no_entry_is_needed_or_stored()
    {
        Assert.Null(Check(default(TypeSelection), Types(Both)));
        Assert.Null(default(TypeSelection).After(Types(Both).WithEntries(Entry(Course, None))).Entries);
    }

    [Fact]
    public void A_request_must_name_the_entries_that_it_affects_and_its_refusal_shows_one_that_works()
    {
        var lessonsOnly = new TypeSelection(null, OfLessons.Filter);
        var withoutLessons = Separate.After(Types(Course));
        (TypeSelection Old, SettingsChange Change, string Missing)[] cases =
        [
            (lessonsOnly, Types(Both), $"expressions.{Course}"),
            (default, Types(Both) with { Filter = "f" }, $"expressions.{Course}"),
            (Separate, Types($"{Both} {Assigned}"), $"expressions.{Assigned}"),
            (Separate, SettingsChange.None with { Filter = "narrower" }, $"expressions.{Course}"),
            (Separate, SettingsChange.None with { Transformation = "" }, $"expressions.{Course}"),
            (Separate, SettingsChange.None.WithEntries(Entry(Course, null)), $"expressions.{Course}"),
            (Separate, SettingsChange.None.WithEntries(null), $"expressions.{Course}"),
            (Separate.After(Types(Lesson)), Types(Both), $"expressions.{Course}"),
            (withoutLessons, Types(Both), "filter, transformation"),
            (Shared, SettingsChange.None with { Filter = "narrower" }, $"expressions.{Course}"),
            (new([Course], "shared filter"), SettingsChange.None with { Filter = "" }, $"expressions.{Course}"),
        ];
        foreach (var (old, change, missing) in cases)
        {
            var rejected = Check(old, change);

            Assert.Equal("missing-expressions", rejected?.Code);
            Assert.Contains($"name {missing}.", rejected!.Detail, StringComparison.Ordinal);
            Assert.Null(Check(old, ReadExample(rejected.Detail)));
        }
    }

    [Fact]
    public void The_suggested_request_sends_no_more_than_the_script_meant_to()
    {
        var script = SettingsChange.None with { Filter = "new filter", Transformation = "new body" };
        var meant = new TypeExpressions("new filter", "new body");

        Assert.Equal(meant, Follow(default, script with { EventTypes = Course, WithoutLessons = true }).For(Course));
        Assert.Equal(meant, Follow(new([Course], "shared filter"), script).For(Course));
        Assert.Equal(meant, Follow(Shared, script).For(Course));
        Assert.Equal(OfCourses, Follow(Separate, script).For(Course));
        Assert.Equal(
            new("`false`", "{type: type, timestamp: timestamp}"), Follow(Separate, Types($"{Both} {Assigned}")).For(Assigned));
        Assert.Equal(new("`false`", null), Follow(new([Course], "shared filter"), Types(Both)).For(Lesson));

        static TypeSelection Follow(TypeSelection old, SettingsChange change) =>
            old.After(ReadExample(Check(old, change)!.Detail));
    }

    [Fact]
    public void An_entry_replaces_only_itself_and_the_other_selected_types_get_an_empty_entry()
    {
        var change = SettingsChange.None.WithEntries(Entry(Course, OfCourses));
        var plain = new TypeSelection([Assigned, Course, Lesson]);

        Assert.Null(Check(plain, change));
        Assert.Equal([None, OfCourses], plain.After(change).Entries!.Values);
        Assert.Equal(OfLessons, Separate.After(SettingsChange.None.WithEntries(Entry(Course, None))).For(Lesson));
    }

    [Fact]
    public void An_unselected_type_keeps_its_transformation_but_loses_an_entry_that_would_send_the_whole_payload()
    {
        var narrowing = SettingsChange.None with { Transformation = "less" };
        var whole = Separate.After(Types("").WithEntries(Entry(Course, None)));

        Assert.Equal(OfCourses, Separate.After(Types("")).After(narrowing).Find(Course));
        Assert.False(whole.Withholds(Course));
        Assert.True(whole.After(narrowing).Withholds(Course));
        Assert.False(whole.After(narrowing.WithEntries(Entry(Course, None))).Withholds(Course));
    }

    [Fact]
    public void Only_a_transformation_withholds_an_unselected_type_without_an_entry()
    {
        Assert.False(new TypeSelection(null, "filter").Withholds(Course));
        Assert.True(new TypeSelection(null, null, "body").Withholds(Course));
        Assert.True(Shared.Withholds(Assigned));
        Assert.True(new TypeSelection([Course], null, "shared body").Withholds(Lesson));
        Assert.False(Separate.After(Types(Course)).Withholds(Lesson));
    }

    [Fact]
    public void Shared_expressions_are_read_as_copies_and_keep_their_form_until_something_changes()
    {
        var copy = new TypeExpressions("shared filter", "shared body");
        var same = Types(Both) with { Filter = copy.Filter, Transformation = copy.Transformation };

        Assert.Equal((copy, copy, None), (Shared.For(Lesson), Shared.For(Course), Shared.For(Assigned)));
        Assert.Equal(None, new TypeSelection([Course], copy.Filter).For(Lesson));
        Assert.Null(Check(Shared, same));
        Assert.All([same, same.WithEntries(Entry(Course, copy))], change => Assert.Equal(Shared, Shared.After(change)));

        var changed = Shared.After(Types($"{Both} {Assigned}").WithEntries(Entry(Assigned, OfCourses)));
        Assert.Equal((copy, copy, OfCourses), (changed.For(Lesson), changed.For(Course), changed.For(Assigned)));
    }

    [Fact]
    public void Next_to_an_older_node_only_a_change_that_needs_entries_is_rejected()
    {
        var mixed = TestSubscription.Standard with { HasOlderMember = () => true };

        Assert.Equal(CommandError.Conflict, CheckMixed(Shared, Types(Lesson))?.Reason);
        Assert.Equal(CommandError.Conflict, CheckMixed(default, Types(Both).WithEntries(Entry(Course, OfCourses)))?.Reason);
        Assert.Null(CheckMixed(Shared, Types(Both) with { Filter = "shared filter" }));
        Assert.Null(CheckMixed(default, Types(Both)));
        Assert.Null(CheckMixed(default, SettingsChange.None with { Filter = "f" }));

        CommandRejected? CheckMixed(TypeSelection old, SettingsChange change) =>
            SelectionRules.Check(mixed, TestSubscription.Id, old, change);
    }

    [Fact]
    public void A_hundred_types_fit_and_equal_expressions_count_once()
    {
        var types = Enumerable.Range(0, 100).Select(number => $"type{number}").ToList();

        Assert.Null(CheckAll(type => new(type.PadRight(300, '\''), type.PadRight(690, '`'))));
        Assert.Null(CheckAll(_ => new(new string('f', 4096), new string('t', 4096))));
        Assert.Contains("100,000", CheckAll(type => new(null, type.PadRight(1001, 't')))!.Detail, StringComparison.Ordinal);

        CommandRejected? CheckAll(Func<string, TypeExpressions?> create) => SelectionRules.Check(
            TestSubscription.Standard, TestSubscription.Id, stored: null,
            Types(string.Join(' ', types)).WithEntries(types.ToDictionary(type => type, create)));
    }

    [Fact]
    public void Each_types_filter_has_its_own_problems_which_name_the_type()
    {
        var policy = TestSubscription.Standard with
        {
            EvaluateFilter = (filter, _) => Enum.Parse<FilterOutcome>(filter),
        };
        var subscription = TestSubscription.Active(policy: policy);
        subscription.Endpoint = _ => End.Ok;
        var entries = Entry(Course, new("LeftOut", null));
        entries[Assigned] = new("Failed", null);
        Put(subscription, Types($"{Both} {Assigned}").WithEntries(entries) with { Filter = "Passed" });

        for (var i = 0; i < 10; i++)
        {
            subscription.Accept($"course-{i}", SampleEvent.Create(Course));
            subscription.Accept($"assigned-{i}", SampleEvent.Create(Assigned));
            subscription.Accept($"lesson-{i}", SampleLesson.Payload);
        }

        Assert.Collection(
            Problems(),
            problem => Assert.Matches($"^FilterPassesNothing .*{Course}.* 10 events", problem),
            problem => Assert.Matches($"^FilterFails .*{Assigned}", problem));

        Put(subscription, SettingsChange.None.WithEntries(Entry(Assigned, new("Passed", null))));
        Assert.StartsWith("FilterPassesNothing", Assert.Single(Problems()), StringComparison.Ordinal);

        Put(subscription, Types($"{Lesson} {Assigned}"));
        Assert.Empty(Problems());

        IEnumerable<string> Problems() =>
            StatusRules.FindProblems(StatusFacts.From(subscription.View), policy, subscription.Now)
                .Select(problem => $"{problem.Kind} {problem.Message}");
    }

    /// <summary>Each expression is the name of the type that it was written for.</summary>
    [Fact]
    public void No_event_ever_meets_another_types_expression()
    {
        string[] all = [Lesson, Course, Assigned];
        var (filtered, transformed, withheld) = (0, 0, 0);
        for (var number = 0; number < 150; number++)
        {
            var random = Generators.CreateRandom(number);
            var subscription = TestSubscription.Active(policy: TestSubscription.Standard with
            {
                EvaluateFilter = (filter, e) =>
                {
                    filtered++;
                    Assert.Equal(e.EventId.Split('_')[0], filter.Replace('.', '-'));
                    return FilterOutcome.Passed;
                },
            });
            subscription.Endpoint = post =>
            {
                var selection = post.Settings.Selection;
                var sent = selection.Prepare(TestSubscription.Id, post.Attempt.Event.Payload);
                Assert.Equal(post.EventId.Split('_')[0], (sent.Transformation ?? sent.Type).Replace('.', '-'));
                transformed += sent.Transformation is null ? 0 : 1;
                withheld += sent.IsWithheld ? 1 : 0;
                return random.Next(4) == 0 ? End.Refused : End.Ok;
            };
            for (var step = 0; step < 40; step++)
            {
                var type = all[random.Next(all.Length)];
                var id = $"{type.Replace('.', '-')}_{step}";
                var payload = type == Lesson ? SampleLesson.Payload : SampleEvent.Create(type);
                Action[] actions =
                [
                    () => subscription.Accept(id, payload),
                    () => subscription.Do(new AcceptEvent(TestSubscription.Id, id, payload) { IsResend = true }),
                    () => subscription.Do(new ReplayDeliveredEvent(TestSubscription.Id, id, payload)),
                    () => Put(subscription, CreateChange(random)),
                    () => Put(subscription, CreateChange(random)),
                    () => _ = random.Next(2) == 0 ? subscription.Pause() : subscription.Resume(),
                    () => subscription.Replay(),
                    () => subscription.Minutes(6),
                    () => subscription.Restart(),
                ];
                actions[random.Next(actions.Length)]();
            }
        }

        Assert.All([filtered, transformed, withheld], count => Assert.InRange(count, 10, int.MaxValue));

        SettingsChange CreateChange(Random random)
        {
            return SettingsChange.None with
            {
                EventTypes = new(Flip(), string.Join(' ', all.Where(_ => Flip()))),
                WithoutLessons = true,
                Filter = new(Flip(), Flip() ? Lesson : null),
                Transformation = new(Flip(), Flip() ? Lesson : null),
                Expressions = new(
                    random.Next(4) > 0,
                    all[1..].Where(_ => random.Next(4) > 0).ToDictionary(
                        type => type, TypeExpressions? (type) => new(Flip() ? type : null, Flip() ? type : null))),
            };

            bool Flip() => random.Next(2) == 0;
        }
    }

    private static SettingsChange Types(string list) => SettingsChange.None with { EventTypes = list };

    private static Dictionary<string, TypeExpressions?> Entry(string type, TypeExpressions? entry) => new() { [type] = entry };

    private static object? Put(TestSubscription subscription, SettingsChange change) =>
        subscription.Do(new PutSubscription(TestSubscription.Id, change, Discard: null));

    private static CommandRejected? Check(TypeSelection old, SettingsChange change) =>
        SelectionRules.Check(TestSubscription.Standard, TestSubscription.Id, old, change);

    private static SettingsChange ReadExample(string detail)
    {
        var example = JsonElement.Parse(detail[detail.IndexOf('{', StringComparison.Ordinal)..]);
        return SettingsChange.None with
        {
            EventTypes = Read("event_types", list => string.Join(' ', list.EnumerateArray())),
            Filter = Read("filter", text => text.GetString()),
            Transformation = Read("transformation", text => text.GetString()),
            Expressions = Read(
                "expressions",
                entries => entries.Deserialize<IReadOnlyDictionary<string, TypeExpressions?>>(JsonSerializerOptions.Web)),
        };

        Optional<T> Read<T>(string name, Func<JsonElement, T?> read) =>
            example.TryGetProperty(name, out var value) ? new(true, read(value)) : default;
    }
}
