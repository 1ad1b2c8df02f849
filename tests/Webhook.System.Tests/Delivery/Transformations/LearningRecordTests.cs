using System.Text;
using System.Text.Json.Nodes;
using Webhook.Delivery.Transformations;
using Webhook.Domain;
using Webhook.Harness.Databases;

namespace Webhook.Tests.Delivery.Transformations;

/// <summary>The receiver guide's recipe for an xAPI learning record store.</summary>
public sealed class LearningRecordTests
{
    private static readonly (string Text, IReadOnlyList<string> Code) Recipe = GuideText.Section("Send it to a learning record store");
    private static readonly string Expression = Recipe.Code.Single();

    [Fact]
    public async Task The_recipe_produces_valid_statements()
    {
        var full = Transform(Expression, SampleLesson.Payload);
        var zeroScore = Transform(
            Expression,
            Encoding.UTF8.GetBytes(
                Encoding.UTF8.GetString(SampleLesson.Payload.Span).Replace("87.5", "0", StringComparison.Ordinal)));

        Assert.Contains("\"score\":{\"raw\":0,", zeroScore, StringComparison.Ordinal);
        Assert.Equal(
            "",
            await ValidateAsync(
                full,
                zeroScore,
                Transform(Expression, SampleLesson.Shortest),
                Transform(Expression, SampleLesson.Payload, isTest: true)));
        Assert.Contains(
            "statement.id",
            await ValidateAsync(
                full.Replace($"{EventUuid.Create("customer-1", "event-1")}", "event-1", StringComparison.Ordinal)),
            StringComparison.Ordinal);
    }

    [Fact]
    public void A_test_is_not_recorded_for_the_real_learner_and_lesson_with_the_samples_ids()
    {
        // xAPI identifies a learner by account and a lesson by object id, never by name.
        Assert.Equal(("1", "https://learning.example.com/lessons/1000"), Identify(isTest: false));
        Assert.Equal(("webhook-test", "https://learning.example.com/lessons/webhook-test"), Identify(isTest: true));

        static (string?, string?) Identify(bool isTest)
        {
            var statement = JsonNode.Parse(Transform(Expression, SampleLesson.Payload, isTest))!;
            return ((string?)statement["actor"]!["account"]!["name"], (string?)statement["object"]!["id"]);
        }
    }

    [Fact]
    public async Task The_recipe_warns_of_409_for_known_ids_and_its_workaround_produces_a_valid_statement_without_an_id()
    {
        const string idLine = "id: event_uuid(),";
        Assert.Contains("`409`", Recipe.Text, StringComparison.Ordinal);
        Assert.Contains($"`{idLine}`", Recipe.Text, StringComparison.Ordinal);

        var statement = Transform(Expression.Replace(idLine, "", StringComparison.Ordinal), SampleLesson.Payload);

        Assert.Null(JsonNode.Parse(statement)!["id"]);
        Assert.Equal("", await ValidateAsync(statement));
    }

    private static string Transform(string expression, ReadOnlyMemory<byte> payload, bool isTest = false)
    {
        var transformed = PayloadTransformer.Transform(expression, payload, "event-1", isTest, "customer-1");
        Assert.Null(transformed.Error);
        return Encoding.UTF8.GetString(transformed.Body.Span);
    }

    private static async Task<string> ValidateAsync(params string[] statements)
    {
        var folder = Repository.PathOf("tests", "xapi");
        await NpmPackages.InstallAsync(folder);
        return await ToolRun.OfAsync(["node", Path.Combine(folder, "check.js"), .. statements]);
    }
}
