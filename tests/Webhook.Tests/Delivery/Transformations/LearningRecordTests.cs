using System.Text;
using Webhook.Delivery.Transformations;
using Webhook.Domain;
using Webhook.Harness.Databases;

namespace Webhook.Tests.Delivery.Transformations;

/// <summary>The manual's way to a learning record store.</summary>
public sealed class LearningRecordTests
{
    [Fact]
    public async Task The_guide_s_expression_makes_valid_xAPI_statements_of_all_events()
    {
        var folder = Repository.PathOf("tests", "xapi");
        await NpmPackages.InstallAsync(folder);
        var expression = GuideText.Section("Send it to a learning record store").Code.Single();
        var failed = Encoding.UTF8.GetString(SampleLesson.Payload.Span).Replace("100.0", "0", StringComparison.Ordinal);

        var full = StatementOf(SampleLesson.Payload);
        string[] statements = [full, StatementOf(SampleLesson.Shortest), StatementOf(Encoding.UTF8.GetBytes(failed))];

        Assert.Contains("\"score\":{\"raw\":0,", statements[2], StringComparison.Ordinal);
        Assert.Equal("", await CheckAsync(statements));
        Assert.Contains("statement.id", await CheckAsync([full.Replace($"{EventUuid.Of("customer-1", "event-1")}", "event-1", StringComparison.Ordinal)]), StringComparison.Ordinal);

        string StatementOf(ReadOnlyMemory<byte> payload)
        {
            var transformed = PayloadTransformer.Transform(expression, payload, "event-1", subscriptionId: "customer-1");
            Assert.Null(transformed.Error);
            return Encoding.UTF8.GetString(transformed.Body.Span);
        }

        Task<string> CheckAsync(string[] texts) => ToolRun.OfAsync(["node", Path.Combine(folder, "check.js"), .. texts]);
    }
}
