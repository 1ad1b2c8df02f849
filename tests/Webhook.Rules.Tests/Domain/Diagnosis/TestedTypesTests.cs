using System.Text;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Tests.Domain.Diagnosis;

public sealed class TestedTypesTests
{
    private const string Lesson = "lesson.completed";
    private const string Course = "course.completed";
    private const string Badge = "badge.earned";

    /// <summary>The catalog has only <see cref="Course"/>.</summary>
    private static readonly DeliveryPolicy Policy = TestSubscription.Standard with
    {
        FindExample = type => type == Course ? Encoding.UTF8.GetBytes($$"""{"type":"{{Course}}","data":"example"}""") : null,
    };

    private readonly List<CheckRequest> _sent = [];

    [Theory]
    [InlineData(Course, 500)]
    [InlineData(Course, 422)]
    [InlineData(Badge, 500)]
    public async Task An_endpoint_that_fails_on_a_selected_type_fails_only_that_types_check(string refused, int status)
    {
        var result = await CheckAsync(new TypeSelection([Lesson, Course, Badge]), type => type == refused ? status : 200);

        var failed = Assert.Single(result.Checks, check => !check.Passed);
        Assert.Equal(("event_type", refused, false, status), (failed.Name, failed.Type, failed.Inconclusive, failed.Status));
        Assert.Equal(refused == Badge, failed.Advice!.Contains("made-up", StringComparison.Ordinal));
        Assert.Null(result.UncheckedTypes);
    }

    [Fact]
    public async Task A_check_sends_five_other_types_prefers_examples_and_names_the_rest()
    {
        var result = await CheckAsync(new TypeSelection([Lesson, Course, "a", "b", "c", "d", "e", "f"]));

        Assert.True(result.Passed);
        Assert.Equal([Lesson, Course, "a", "b", "c", "d"], _sent.Select(TypeOf).Distinct());
        Assert.Equal(["e", "f"], result.UncheckedTypes!.Select(left => left.Type));
        Assert.Contains(_sent, request => request.Payload.Span.IndexOf("\"example\""u8) >= 0);
    }

    [Theory]
    [InlineData($"{Lesson} {Course} {Badge}", true)]
    [InlineData($"{Course} {Badge}", true)]
    [InlineData(Badge, false)]
    public async Task A_check_says_that_a_transformation_without_an_example_could_not_be_tried(string list, bool passes)
    {
        var entries = new Dictionary<string, TypeExpressions> { [Course] = new(null, "data"), [Badge] = new(null, "data.badge") };

        var result = await CheckAsync(new TypeSelection(EventTypeList.Parse(list), entries: entries));

        Assert.Equal(list.Split(' ').Except([Badge]), _sent.Select(TypeOf).Distinct());
        Assert.Matches($"{Badge}.*could not be tried", Assert.Single(UncheckedType.Describe(result.UncheckedTypes!)));
        Assert.Equal(passes, result.Passed);
        Assert.All(result.Checks, check => Assert.True(check.Passed || check.Inconclusive));
    }

    private static string TypeOf(CheckRequest request) => EventType.FromCanonical("", request.Payload.Span) ?? Lesson;

    private Task<EndpointChecked> CheckAsync(TypeSelection selection, Func<string, int>? respond = null)
    {
        var settings = selection.StoreIn(new SubscriptionSettings(TestSubscription.Url, null, 1, null, null, null));
        return new CheckSequence(settings, SendAsync).RunAsync(isForOperators: false, TestedTypes.Choose(Policy, selection));

        Task<PostResult?> SendAsync(CheckRequest request)
        {
            _sent.Add(request);
            var status = respond?.Invoke(TypeOf(request)) ?? 200;
            return Task.FromResult<PostResult?>(new PostResult(
                AttemptRules.Classify(status), status, null, "", null, false, TestSubscription.Epoch, TimeSpan.Zero));
        }
    }
}
