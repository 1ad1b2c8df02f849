using System.Text;
using Webhook.Cli.Recovery;
using Webhook.Cli.Transfer;
using Webhook.Domain;

namespace Webhook.Tests.Cli.Recovery;

public sealed class ChangeHistoryTests
{
    private static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Fact]
    public void A_later_export_that_failed_does_not_make_an_undated_export_look_current()
    {
        AuditChange[] log = [Page(4, null), Page(3, "subscriptions: 2"), Page(2, "subscriptions: 1, after b"), Page(1)];
        Assert.Equal(Start.AddMinutes(1), new ChangeHistory(log, [], Export(minute: null), Start).ExportedAt);
        Assert.Null(new ChangeHistory([], [], Export(minute: null), Start).ExportedAt);
    }

    [Theory]
    [InlineData("subscriptions: 100")]
    [InlineData("subscriptions: 7, after customer-1")]
    public void The_audit_detail_of_an_export_keeps_its_released_text(string text) =>
        Assert.Equal(text, ExportPageDetail.Parse(text).Format());

    [Theory]
    [InlineData(1, false, 1, 5)]
    [InlineData(4, false, 4, 60)]
    [InlineData(60, false, 9, 5)]
    [InlineData(60, true, 60, 5)]
    public void Only_a_time_from_the_CLI_is_checked_against_the_audit_log(int minute, bool isNodeTime, int found, int tolerance)
    {
        var history = new ChangeHistory([Page(9), Page(1)], [], Export(minute, isNodeTime), Start);
        Assert.Equal((Start.AddMinutes(found), TimeSpan.FromSeconds(tolerance)), (history.ExportedAt, history.Tolerance));
    }

    [Theory]
    [InlineData(0, 20, 20, 21, 20, false)]
    [InlineData(0, 20, 20, 60, 20, true)]
    [InlineData(0, 15, 20, 21, 20, true)]
    [InlineData(15, 22, 20, 23, 20, true)]
    [InlineData(0, 0, 0, 11, 10, true)]
    public void Missing_changes_are_an_open_step_unless_the_log_reaches_from_the_backup_to_now(
        int logStart, int logEnd, int export, int now, int knownUntil, bool isOpen)
    {
        AuditChange[] stored = [Page(now) with { By = AuditChange.RecoveryName }, Page(10), Page(0)];
        var history = new ChangeHistory([Page(logEnd), Page(logStart)], stored, Export(export, true), Start.AddMinutes(now));

        Assert.Equal(Start.AddMinutes(knownUntil), history.KnownUntil);
        Assert.Equal(isOpen, new RecoveryReport(new(null, null, null)) { History = history }.HasOpenSteps);
    }

    [Fact]
    public void An_event_counts_as_discarded_again_only_if_a_later_drop_certainly_found_it()
    {
        var lost = Drop(5, "#1 earlier, #2 found, #3 timed-out");
        var history = new ChangeHistory([lost], [Drop(9, "timed-out, #2 found"), Drop(1, "#1 earlier")], null, Start);

        Assert.Equal(["found"], history.FindDiscardedAgain(lost));

        static AuditChange Drop(int minute, string events) =>
            new(Start.AddMinutes(minute), "operations", "drop", "a", null, events);
    }

    private static AuditChange Page(int minute, string? detail = "subscriptions: 3") =>
        new(Start.AddMinutes(minute), "operations", AuditNames.ExportSecrets, null, detail, null);

    private static ImportFile Export(int? minute, bool isNodeTime = false)
    {
        var time = minute is null ? "" : $"\"exported_at\":\"{Start.AddMinutes(minute.Value):O}\",";
        var clock = isNodeTime ? "\"node_time\":true," : "";
        return ImportFile.Parse(Encoding.UTF8.GetBytes($"{{{time}{clock}\"subscriptions\":[{{}},{{}},{{}}]}}"));
    }
}
