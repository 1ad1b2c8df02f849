using System.Text;
using Webhook.Cli.Recovery;
using Webhook.Cli.Transfer;

namespace Webhook.Tests.Cli.Recovery;

public sealed class LostChangesTests
{
    private static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Fact]
    public void A_later_export_that_failed_does_not_make_the_hourly_export_look_current()
    {
        AuditChange[] log = [Page(3, "subscriptions: 2"), Page(2, "subscriptions: 1, after b"), Page(1, "subscriptions: 2")];
        Assert.Equal(Start.AddMinutes(1), new LostChanges(log, [], Export(""","encrypted_secrets":{}""")).ExportedAt);
    }

    [Fact]
    public void An_export_with_secrets_that_the_audit_log_does_not_show_covers_no_change()
    {
        Assert.Equal(DateTimeOffset.MinValue, new LostChanges([], [], Export(""","encrypted_secrets":{}""")).ExportedAt);
        Assert.Equal(DateTimeOffset.MaxValue, new LostChanges([], [], Export("")).ExportedAt);
    }

    [Fact]
    public void An_exports_own_time_counts_even_if_a_later_export_of_the_same_size_failed()
    {
        AuditChange[] log = [Page(9, "subscriptions: 3"), Page(1, "subscriptions: 3")];
        Assert.Equal(Start.AddMinutes(1), new LostChanges(log, [], DatedExport(minute: 1)).ExportedAt);
        Assert.Equal(Start.AddMinutes(9), new LostChanges(log, [], DatedExport(minute: 60)).ExportedAt);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(10, false)]
    public void An_export_that_lacks_a_change_in_the_backup_is_older_than_the_backup(int minute, bool isOlder)
    {
        AuditChange[] log = [new(Start.AddMinutes(9), "operations", AuditChange.ChangeSettings, "a", "filter", null)];
        Assert.Equal(isOlder, new LostChanges(log, log, DatedExport(minute)).IsExportOlderThanBackup);
    }

    [Theory]
    [InlineData(AuditChange.Cancel, null)]
    [InlineData(AuditChange.ChangeSettings, "callback_url")]
    public void An_undated_export_that_lacks_an_audited_change_pauses_the_subscription(string change, string? detail)
    {
        var export = Export(""","callback_url":"https://example.com/old","cancelled":false""");
        var lost = new LostChanges([new(Start, "operations", change, "a", detail, null)], [], export);
        var rules = new PauseRules("a", new("a", "https://example.com/old", Paused: false, Cancelled: false), export.Rows[0].Fields, lost);
        Assert.Contains("may be missing", Assert.Single(rules.FindReasons(hasExport: true)), StringComparison.Ordinal);
    }

    private static ImportFile DatedExport(int minute) =>
        ImportFile.Parse(Encoding.UTF8.GetBytes($$"""{"exported_at":"{{Start.AddMinutes(minute):O}}","subscriptions":[{"id":"a"}]}"""));

    private static AuditChange Page(int minute, string detail) => new(Start.AddMinutes(minute), "operations", AuditChange.ExportSecrets, null, detail, null);

    private static ImportFile Export(string fields) => ImportFile.Parse(Encoding.UTF8.GetBytes($$"""[{"id":"a"{{fields}}},{"id":"b"},{"id":"c"}]"""));
}
