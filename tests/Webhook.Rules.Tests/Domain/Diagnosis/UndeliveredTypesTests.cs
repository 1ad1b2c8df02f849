using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Domain.Diagnosis;

public sealed class UndeliveredTypesTests
{
    private const string Lesson = "lesson.completed";
    private const string Course = "course.completed";

    private readonly TestSubscription _subscription = TestSubscription.Active();

    [Fact]
    public void A_refused_type_is_named_while_its_events_are_deferred_and_once_they_are_parked()
    {
        Select(post => post.EventId == "course" ? End.Refused : End.Ok);
        _subscription.Accept("course", SampleEvent.Create(Course));
        _subscription.Accept("lesson", SampleLesson.Payload);
        _subscription.Minutes(1);
        AssertProblem(ProblemKind.Deferred, namesCourse: true);

        _subscription.Minutes(30);

        AssertProblem(ProblemKind.Parked, namesCourse: true);
        Assert.All(
            _subscription.Durable.Attempts, attempt => Assert.Equal(attempt.EventId == "course" ? Course : Lesson, attempt.Type));
    }

    [Theory]
    [InlineData(404, false, true)]
    [InlineData(500, false, true)]
    [InlineData(503, false, false)]
    [InlineData(401, false, false)]
    [InlineData(500, true, false)]
    public void A_suspension_names_the_type_only_if_that_can_be_its_cause(int status, bool hasLesson, bool namesCourse)
    {
        Select(_ => new End(AttemptRules.Classify(status), status));
        _subscription.Accept("course", SampleEvent.Create(Course));
        if (hasLesson)
        {
            _subscription.Accept("lesson", SampleLesson.Payload);
        }

        _subscription.Minutes(60);

        AssertProblem(ProblemKind.Suspended, namesCourse);
    }

    [Fact]
    public void A_subscription_with_only_lessons_names_no_type()
    {
        var subscription = TestSubscription.WithParkedEvent();

        Assert.Null(subscription.View.UndeliveredTypes);
        Assert.All(subscription.Durable.Attempts, attempt => Assert.Null(attempt.Type));
    }

    private void Select(Func<Post, End?> endpoint)
    {
        _subscription.Do(
            new PutSubscription(TestSubscription.Id, SettingsChange.None with { EventTypes = $"{Lesson} {Course}" }, null));
        _subscription.Endpoint = endpoint;
    }

    private void AssertProblem(ProblemKind kind, bool namesCourse)
    {
        var worst = StatusRules.AddTo(_subscription.View, _subscription.Policy, _subscription.Now).Problems![0];
        Assert.Equal((kind, namesCourse), (worst.Kind, worst.Message.Contains(Course, StringComparison.Ordinal)));
    }
}
