using System.Text;
using System.Text.Json.Nodes;
using Webhook.Cli.Recovery;
using Webhook.Cli.Transfer;
using Webhook.Domain;

namespace Webhook.Tests.Cli.Recovery;

/// <summary>What a recovery decides for a subscription that has only courses, with a filter.</summary>
public sealed class RestoredExpressionsTests
{
    private const string Entries = """ "filter":null,"expressions":{"course.completed":{"filter":"a","transformation":null}} """;

    private static readonly DateTimeOffset ExportedAt = new(2026, 1, 1, 12, 0, 0, TimeSpan.Zero);
    private static readonly AuditChange Creation = new(ExportedAt.AddDays(-1), "operations", AuditNames.Create, "a", null, null);

    private static readonly RestoredSubscription Restored = new(CreateRow(Entries));

    [Fact]
    public void A_lost_change_of_expressions_pauses_and_is_checked_before_the_start()
    {
        var reason = Assert.Single(Decide(Entries, saved: [ChangeOf("expressions"), Creation], stored: [Creation]).Reasons);

        Assert.True(reason.DoubtsFilter);
        Assert.Contains("expressions", reason.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("a", "")]
    [InlineData("b", "expressions")]
    public void An_export_of_0_22_is_compared_by_its_copies(string filter, string expected) =>
        Assert.Equal(expected, string.Concat(Restored.FindDifferences(CreateRow($"\"filter\":\"{filter}\""), (_, _, _) => null)));

    [Theory]
    [InlineData("filter", false)]
    [InlineData("contact_email", true)]
    public void Only_a_later_change_of_types_or_expressions_explains_other_entries(string field, bool pauses)
    {
        var decision = Decide("\"filter\":\"b\"", saved: [], stored: [ChangeOf(field), Creation]);

        Assert.True(decision.IsRowOutdated);
        Assert.Equal(pauses, decision.Reasons.Any(reason => reason.DoubtsFilter));
    }

    private static AuditChange ChangeOf(string field) =>
        new(ExportedAt.AddMinutes(1), "operations", AuditNames.ChangeSettings, "a", field, null);

    private static JsonObject CreateRow(string fields) => JsonNode.Parse($$"""
        {"id":"a","paused":false,"cancelled":false,"secret_set":false,"encrypted_secrets":{},"transformation":null,
         "event_types":["course.completed"],{{fields}} }
        """)!.AsObject();

    private static RestoreDecision Decide(string exported, AuditChange[] saved, AuditChange[] stored)
    {
        var json = $$"""{"exported_at":"{{ExportedAt:O}}","node_time":true,"subscriptions":[{{CreateRow(exported)}}]}""";
        var export = ImportFile.Parse(Encoding.UTF8.GetBytes(json));
        var history = new ChangeHistory(saved, stored, export, ExportedAt.AddMinutes(2));
        return new RestoreRules("a", Restored, export.Rows[0].Fields, history, (_, _, _) => null).Decide();
    }
}
