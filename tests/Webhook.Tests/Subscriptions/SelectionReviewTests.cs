using System.Net;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Subscriptions;
using Webhook.Delivery.Transformations;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Subscriptions;

public sealed class SelectionReviewTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private const string Lesson = "lesson.completed";
    private const string Course = "course.completed";
    private const string Unlisted = "user.updated";
    private const string Both = $"{Course} {Lesson}";
    private const string Passed = "score_percent >= `80`";

    private static readonly byte[] Example =
        """{"type":"course.completed","timestamp":"2026-03-01T09:30:00Z","user":{"id":"1","name":"A"},"data":{"id":3}}"""u8
            .ToArray();

    private ApiNode Node => shared.Node;

    private DeliveryPolicy Policy =>
        Node.Services.GetRequiredService<DeliveryPolicy>() with { FindExample = type => type == Course ? Example : null };

    private SelectionReview Review => new(Node.Services.GetRequiredService<TransformationScheduler>(), Policy);

    [Theory]
    [InlineData("{t: type}", true)]
    [InlineData("{t: [@][0].type}", true)]
    [InlineData("{e: @} | {t: e.type}", true)]
    [InlineData("merge({type: 'a'}, @) | {t: type}", true)]
    [InlineData("{type: 'message', a: user.custom_fields.type, b: type(score)}", false)]
    [InlineData("{type: 'message'} | {t: type}", false)]
    [InlineData("values(@)", false)]
    [InlineData("@", false)]
    public async Task Without_a_list_a_new_expression_may_not_read_the_type(string transformation, bool isRejected)
    {
        var change = SettingsChange.None with { Transformation = transformation };

        Assert.Equal(isRejected ? CommandRejected.TypeWithoutList : null, (await CheckAsync(change))?.Code);
        Assert.Null(await CheckAsync(change with { AllowLegacyExpressions = true }));
        Assert.Null(SelectionRules.Check(Policy, "customer-1", new TypeSelection(null, null, transformation), change));
        Assert.Null(SelectionRules.Check(Policy, "_operations", default(TypeSelection), change));
    }

    [Theory]
    [InlineData("merge(@, {data: {id: data.id}})", CommandRejected.DeepMerge)]
    [InlineData("merge(@, {data: merge(data || `{}`, {salary: null})})", CommandRejected.DeepMerge)]
    [InlineData("merge(@, {user: {id: user.id}})", CommandRejected.DeepMerge)]
    [InlineData("data.course)", CommandRejected.SyntaxError)]
    [InlineData("{title: upper(data.course.title)}", null)]
    public async Task An_entry_is_rejected_for_its_syntax_or_its_merge_but_never_for_an_example(string text, string? code)
    {
        var rejection = await CheckAsync(WithEntry(Course, null, text));

        Assert.Equal(
            (code, code is null ? null : $"expressions.{Course}.transformation"), (rejection?.Code, rejection?.Field));
    }

    [Theory]
    [InlineData(Course, "user.name == 'B' && data.id == `3`", null, new string[0])]
    [InlineData(Course, Passed, null, new[] { "no field score_percent", "gives null" })]
    [InlineData(Course, "starts_with(data.id, '3')", "{id: data.code}", new[] { "null as id", "filter fails" })]
    [InlineData(Course, "type == 'course.complete'", null, new[] { "only events of the type" })]
    [InlineData(Course, null, "{t: upper(data.id)}", new[] { "parked" })]
    [InlineData(Unlisted, null, "{title: upper(data.course.title)}", new[] { "could not be tried" })]
    public async Task Every_warning_about_an_entry_is_given_and_leaving_out_the_example_is_none(
        string type, string? filter, string? transformation, string[] expected)
    {
        var warnings = await WarnAsync(WithEntry(type, filter, transformation));

        Assert.Equal(expected.Length, warnings.Count);
        Assert.All(expected.Index(), word => Assert.Matches($"^{type}: .*{word.Item}", warnings[word.Index]));
    }

    [Theory]
    [InlineData("{id: user.id}", "{id: user.id}", true)]
    [InlineData("{kind: 'result', who: user.name}", "{kind: 'result', who: user.id}", true)]
    [InlineData("{type: type, id: user.id}", "{type: type, id: user.id}", false)]
    [InlineData("{kind: 'lesson', id: user.id}", "{kind: 'course', id: user.id}", false)]
    [InlineData("{id: user.id}", "{id: user.id, course: data.id}", false)]
    [InlineData("{id: user.id}", null, false)]
    public async Task A_warning_says_if_the_endpoint_could_not_tell_two_types_apart(string lesson, string? course, bool warns)
    {
        var warnings = await WarnAsync(WithEntry(Course, null, course) with { Transformation = lesson });

        Assert.Equal(
            warns ? [true] : [], warnings.Select(text => text.Contains($"{Course}, {Lesson} apart", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("POST", "/validate")]
    [InlineData("POST", "/dry-run")]
    [InlineData("PUT", "")]
    public async Task Every_route_checks_a_change_against_the_stored_settings(string method, string route)
    {
        var id = $"fit{route.Replace('/', '-')}";
        await PutAsync(id, new { callback_url = "https://example.com", filter = Passed });
        Assert.Equal("expressions missing-expressions", await FindErrorAsync(new { event_types = Both }));
        Assert.Equal("event_types stops-lessons", await FindErrorAsync(new { event_types = Course }));

        await PutAsync(id, new { event_types = Lesson, transformation = "{t: type}" });
        Assert.Equal("event_types event-type-mismatch", await FindErrorAsync(new { event_types = "" }));

        async Task<string> FindErrorAsync(object change)
        {
            var (status, problem) = await Node.CallAsync(
                new HttpMethod(method), $"/v1/subscriptions/{id}{route}", JsonSerializer.Serialize(change));
            Assert.Equal(HttpStatusCode.UnprocessableEntity, status);
            return $"{problem.GetProperty("field")} {problem.GetProperty("code")}";
        }
    }

    [Theory]
    [InlineData("""{"course.completed":{"filter":"a"}}""", "exactly the fields")]
    [InlineData("""{"course.completed":{"filter":null,"transform":null}}""", "exactly the fields")]
    [InlineData("""{"course.completed":{"filter":7,"transformation":null}}""", "string")]
    [InlineData("""{"lesson.completed":{"filter":null,"transformation":null}}""", "Lessons have no entry")]
    [InlineData("""{"course.*":{"filter":null,"transformation":null}}""", "Wildcards")]
    [InlineData("[]", "Expected an object")]
    public async Task A_bad_entry_is_rejected(string expressions, string word)
    {
        var (status, problem) = await Node.CallAsync(
            HttpMethod.Put, "/v1/subscriptions/bad-entry",
            $$"""{"callback_url":"https://example.com","expressions":{{expressions}}}""");

        Assert.Equal((HttpStatusCode.UnprocessableEntity, "expressions"), (status, $"{problem.GetProperty("field")}"));
        Assert.Contains(word, $"{problem.GetProperty("detail")}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_actor_rejects_a_change_that_another_has_overtaken()
    {
        const string id = "fit-overtaken";
        await PutAsync(id, new { callback_url = "https://example.com", event_types = Both });

        var reply = await Node.Services.GetRequiredService<SubscriptionClient>()
            .AskAsync(new PutSubscription(id, SettingsChange.None with { Filter = Passed }, Discard: null), default);

        Assert.Equal("expressions", reply.Rejection?.Field);
    }

    private static SettingsChange WithEntry(string type, string? filter, string? transformation) =>
        (SettingsChange.None with { EventTypes = $"{Lesson} {type}" })
        .WithEntries(new Dictionary<string, TypeExpressions?> { [type] = new(filter, transformation) });

    private Task<CommandRejected?> CheckAsync(SettingsChange change) => Review.CheckAsync("customer-1", null, change, default);

    private async Task<List<string>> WarnAsync(SettingsChange change) =>
    [
        .. SelectionReview.Describe(
            await Review.WarnAsync("customer-1", null, change, default), default(TypeSelection).After(change)),
    ];

    private Task<JsonElement> PutAsync(string id, object change) =>
        Node.OkAsync(HttpMethod.Put, $"/v1/subscriptions/{id}", JsonSerializer.Serialize(change));
}
