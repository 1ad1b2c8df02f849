using System.Text;
using System.Text.Json.Nodes;
using Webhook.Cluster.Dashboard.Subscription;
using Webhook.Delivery.Transformations;
using Webhook.Domain;

namespace Webhook.Tests.Dashboard;

/// <summary>The expression with which a customer begins who lacks a field.</summary>
public sealed class SuggestedTransformationTests
{
    [Theory]
    [InlineData("user.ext_uid", null, "{\"user\":{\"id\":\"7\",\"ext_uid\":\"7\"},\"completed_at\":\"now\"}")]
    [InlineData("started_at", null, "{\"user\":{\"id\":\"7\"},\"completed_at\":\"now\",\"started_at\":\"now\"}")]
    [InlineData("score_percent", null, "{\"user\":{\"id\":\"7\"},\"completed_at\":\"now\",\"score_percent\":0}")]
    [InlineData("user.custom_fields.\"Cost. centre\"", null, "{\"user\":{\"id\":\"7\",\"custom_fields\":{\"Cost. centre\":\"none\"}},\"completed_at\":\"now\"}")]
    [InlineData("user.ext_uid", "{who: user.ext_uid}", "{\"who\":\"7\"}")]
    public void It_fills_the_field_and_leaves_all_else_as_it_is_also_before_an_expression(string field, string? present, string sent)
    {
        var suggested = SuggestedTransformation.For(Lacking(field), present)!;
        var transformed = PayloadTransformer.Transform(suggested.Expression, Encoding.UTF8.GetBytes("""{"user":{"id":"7"},"completed_at":"now"}"""));
        Assert.Null(transformed.Error);
        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(sent), JsonNode.Parse(transformed.Body.Span)), Encoding.UTF8.GetString(transformed.Body.Span));
        Assert.Null(SuggestedTransformation.For(Lacking(field), suggested.Expression));
    }

    [Fact]
    public void What_is_too_long_or_strange_is_for_the_customer_to_change() =>
        Assert.Null(SuggestedTransformation.For(new EventDifference(DifferenceKind.Longer, "user.name", 2, ""), null));

    private static EventDifference Lacking(string field) => new(DifferenceKind.Missing, field, 2, "");
}
