using System.Text;
using System.Text.Json.Nodes;
using Webhook.Cluster.Dashboard.Subscription;
using Webhook.Delivery.Transformations;
using Webhook.Domain;
using Webhook.Messages;

namespace Webhook.Tests.Dashboard;

public sealed class SuggestedTransformationTests
{
    [Theory]
    [InlineData("user.ext_uid", null, "{\"user\":{\"id\":\"7\",\"ext_uid\":\"7\"},\"completed_at\":\"now\"}")]
    [InlineData("started_at", null, "{\"user\":{\"id\":\"7\"},\"completed_at\":\"now\",\"started_at\":\"now\"}")]
    [InlineData("score_percent", null, "{\"user\":{\"id\":\"7\"},\"completed_at\":\"now\",\"score_percent\":0}")]
    [InlineData(
        "user.custom_fields.\"Cost. centre\"",
        null,
        "{\"user\":{\"id\":\"7\",\"custom_fields\":{\"Cost. centre\":\"none\"}},\"completed_at\":\"now\"}")]
    [InlineData("user.ext_uid", "{who: user.ext_uid}", "{\"who\":\"7\"}")]
    public void The_suggestion_adds_only_the_missing_field_and_composes_with_an_existing_transformation(string field, string? present, string sent)
    {
        var suggested = SuggestedTransformation.For(Lacking(field), present)!;
        var transformed = PayloadTransformer.Transform(suggested.Expression, Encoding.UTF8.GetBytes("""{"user":{"id":"7"},"completed_at":"now"}"""));
        Assert.Null(transformed.Error);
        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(sent), JsonNode.Parse(transformed.Body.Span)), Encoding.UTF8.GetString(transformed.Body.Span));
        Assert.Null(SuggestedTransformation.For(Lacking(field), suggested.Expression));
    }

    [Theory]
    [InlineData("""{"type":"a","user":{"id":"7"}}""", """{"type":"a","user":{"id":"7","ext_uid":"7"}}""")]
    [InlineData("""{"type":"a"}""", """{"type":"a"}""")]
    public void The_suggestion_for_another_type_leaves_an_event_without_a_learner_unchanged(string payload, string sent)
    {
        var suggested = SuggestedTransformation.For(Lacking("user.ext_uid") with { Type = "a" }, null)!;

        var transformed = PayloadTransformer.Transform(suggested.Expression, Encoding.UTF8.GetBytes(payload));

        Assert.Equal(sent, Encoding.UTF8.GetString(transformed.Body.Span));
    }

    [Fact]
    public void The_fallback_for_a_payload_field_has_the_type_of_that_field()
    {
        var sample = Encoding.UTF8.GetBytes(Repository.Read("docs", "lesson.json"));
        var fields = Shape.Event.Descendants.Where(field => field.Schema is { Kind: not FieldKind.Object }).ToList();
        Assert.Contains(fields, field => field.Name == "lesson.retake_score");
        foreach (var path in fields.Select(field => field.Name))
        {
            var fallback = SuggestedTransformation.For(Lacking(path), null)!.Fallback;
            var result = PayloadTransformer.Transform($"{{same: type({path}) == type({fallback})}}", sample);
            Assert.True(
                (bool)JsonNode.Parse(result.Body.Span)!["same"]!,
                $"SuggestedTransformation.FillerFor gives {path} the value {fallback}.");
        }
    }

    [Theory]
    [InlineData("user")]
    [InlineData("data.course.id")]
    public void Nothing_is_suggested_for_a_missing_learner_or_for_data(string field) =>
        Assert.Null(SuggestedTransformation.For(Lacking(field), null));

    [Fact]
    public void Nothing_is_suggested_for_a_field_that_is_not_missing() =>
        Assert.Null(SuggestedTransformation.For(new EventDifference(DifferenceKind.Longer, "user.name", 2, ""), null));

    private static EventDifference Lacking(string field) => new(DifferenceKind.Missing, field, 2, "");
}
