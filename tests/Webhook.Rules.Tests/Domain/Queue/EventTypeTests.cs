using System.Text;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Tests.Domain;

public sealed class EventTypeTests
{
    private const string Course = "course.completed";
    private const string Lesson = "lesson.completed";

    private static readonly byte[] Typed = SampleEvent.Create(Course);

    [Fact]
    public void An_unselected_type_is_rejected_without_a_record_and_ends_no_suspension()
    {
        var subscription = TestSubscription.Suspended();
        var records = subscription.Journal.Count;

        AssertUnselected(subscription.Accept("typed", Typed));

        Assert.Equal((records, Phase.Suspended), (subscription.Journal.Count, subscription.Phase));
    }

    [Fact]
    public void All_selected_types_share_one_sequence_and_one_set_of_ids()
    {
        var subscription = Selecting($"{Lesson}, {Course}");

        subscription.Accept("1", SampleLesson.Payload);
        AssertUnselected(subscription.Accept("2", SampleEvent.Create("course")));
        subscription.Accept("3", Typed);

        Assert.Equal([("1", 1L), ("3", 2L)], subscription.Durable.Held.Queued.Values.Select(e => (e.EventId, e.Number)));
        Assert.Equal(RejectReason.Conflict, Assert.IsType<Rejected>(subscription.Accept("1", Typed)).Reason);
    }

    [Fact]
    public void A_list_without_lessons_rejects_them() => AssertUnselected(Selecting(Course).Accept("1", SampleLesson.Payload));

    [Fact]
    public void Changing_the_list_affects_no_accepted_event_and_no_resend_by_a_node()
    {
        var subscription = Selecting($"{Lesson} {Course}");
        subscription.Accept("1", Typed);

        Select(subscription, null);

        Assert.IsType<Duplicate>(subscription.Accept("1", Typed));
        Assert.IsType<Accepted>(subscription.Do(new AcceptEvent(TestSubscription.Id, "2", Typed) { IsResend = true }));
        AssertUnselected(subscription.Accept("3", Typed));
        Assert.Equal(["1", "2"], subscription.QueuedIds);
    }

    [Fact]
    public void A_delivered_event_that_a_failover_has_lost_is_stored_again_although_its_type_was_unselected_since()
    {
        var subscription = Selecting(Course);
        var highest = subscription.Durable.LastRecord;
        subscription.Endpoint = _ => End.Ok;
        subscription.Accept("1", Typed);
        subscription.Minutes(1);
        Select(subscription, null);
        var restored = ResendRules.Prepare(new SubscriptionSnapshot(subscription.Durable, []), highest).State;

        var decision = AcceptanceRules.Decide(subscription.Policy, restored, new AcceptEvent("a", "1", Typed), subscription.Now);

        Assert.IsType<Accepted>(Assert.IsType<CommandReply.Direct>(decision.Reply).Message);
    }

    [Fact]
    public void A_filter_sees_a_lessons_type_only_while_there_is_a_list_and_the_stored_payload_never_has_it()
    {
        List<string> seen = [];
        var subscription = TestSubscription.Active(policy: TestSubscription.Standard with
        {
            EvaluateFilter = (_, e) =>
            {
                seen.Add(Encoding.UTF8.GetString(e.Payload.Span));
                return FilterOutcome.Passed;
            },
        });
        subscription.Do(new PutSubscription(TestSubscription.Id, SettingsChange.None with { Filter = "`true`" }, null));
        var lesson = Encoding.UTF8.GetString(SampleLesson.Payload.Span);

        subscription.Accept("1", SampleLesson.Payload);
        Select(subscription, Lesson);
        subscription.Accept("2", SampleLesson.Payload);

        Assert.Equal([lesson, $"{{\"type\":\"{Lesson}\",{lesson[1..]}"], seen);
        Assert.IsType<Duplicate>(subscription.Accept("1", SampleLesson.Payload));
        Assert.All(subscription.Durable.Held.Queued.Values, e => Assert.Equal(lesson, Encoding.UTF8.GetString(e.Payload.Span)));
    }

    [Fact]
    public void The_same_types_in_another_order_are_no_change()
    {
        var subscription = Selecting($"{Lesson},{Course}");
        var changes = subscription.Changes.Count;

        Select(subscription, $"{Course};\n{Lesson} {Course}");

        Assert.Equal(changes, subscription.Changes.Count);
        Assert.Equal([Course, Lesson], subscription.View.EventTypes);
    }

    [Theory]
    [InlineData(",", "1 to 100")]
    [InlineData("course.*", "Wildcards")]
    [InlineData("cours.terminé", "letters")]
    public void A_bad_list_is_rejected(string list, string word)
    {
        var rejected = Assert.IsType<CommandRejected>(Select(TestSubscription.Active(), list));

        Assert.Equal((CommandError.Invalid, "event_types"), (rejected.Reason, rejected.Field));
        Assert.Contains(word, rejected.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void A_list_has_up_to_100_names_of_the_greatest_length()
    {
        var names = Enumerable.Range(0, 101).Select(i => $"t{i}".PadRight(64, 'x')).ToList();

        Assert.IsType<SubscriptionStored>(Select(TestSubscription.Active(), string.Join(", ", names.Take(100))));
        Assert.IsType<CommandRejected>(Select(TestSubscription.Active(), string.Join(',', names)));
    }

    [Theory]
    [InlineData($"{Lesson} {Course}", null, "\"lesson\":")]
    [InlineData($"{Lesson} {Course}", Lesson, "\"lesson\":")]
    [InlineData($"{Lesson} {Course}", Course, "from the catalog")]
    [InlineData(Course, null, "from the catalog")]
    [InlineData("other", null, "\"type\":\"other\"")]
    public void A_test_sends_the_named_types_example_or_else_a_lesson_if_that_is_selected(string list, string? type, string text)
    {
        var policy = TestSubscription.Standard with { FindExample = name => name == Course ? [.. "from the catalog"u8] : null };
        var subscription = TestSubscription.Active(policy: policy);
        Select(subscription, list);

        subscription.Do(new SendTest(TestSubscription.Id) { Type = type });

        Assert.Contains(text, Encoding.UTF8.GetString(subscription.TestPosts.Single().Payload.Span), StringComparison.Ordinal);
    }

    [Fact]
    public void A_test_of_an_unselected_type_is_rejected() => Assert.Equal(
        "type",
        Assert.IsType<CommandRejected>(TestSubscription.Active().Do(new SendTest(TestSubscription.Id) { Type = Course })).Field);

    [Fact]
    public void A_type_that_the_endpoint_cannot_handle_strands_no_lesson()
    {
        var subscription = Selecting($"{Lesson} {Course}");
        subscription.Pause();
        for (var i = 0; i < 110; i++)
        {
            var user = new User($"{i}", "", "");
            var lesson = new LessonCompleted("", "", user, new Lesson($"{i}", "T"), TestSubscription.Epoch);
            var typed = TypedEvent.Create("", "", Course, TestSubscription.Epoch, user).Payload;
            subscription.Accept(i % 22 == 10 ? $"good-{i}" : $"bad-{i}", i % 22 == 10 ? LessonPayload.Render(lesson) : typed);
        }

        subscription.Endpoint = post => post.EventId.StartsWith("good", StringComparison.Ordinal) ? End.Ok : End.Broken;
        subscription.Resume();
        subscription.Minutes(60);

        Assert.DoesNotContain(
            subscription.QueuedIds.Concat(subscription.ParkedIds), id => id.StartsWith("good", StringComparison.Ordinal));
    }

    private static TestSubscription Selecting(string list)
    {
        var subscription = TestSubscription.Active();
        Assert.IsType<SubscriptionStored>(Select(subscription, list));
        return subscription;
    }

    private static object? Select(TestSubscription subscription, string? list) =>
        subscription.Do(new PutSubscription(
            TestSubscription.Id, SettingsChange.None with { EventTypes = list, WithoutLessons = true }, null));

    private static void AssertUnselected(Receipt? receipt) =>
        Assert.True(receipt is Rejected { Reason: RejectReason.NoSubscription, Field: "type" }, $"{receipt}");
}
