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

    private static AuditChange Page(int minute, string detail) => new(Start.AddMinutes(minute), "operations", AuditChange.ExportSecrets, null, detail, null);

    private static ImportFile Export(string fields) => ImportFile.Parse(Encoding.UTF8.GetBytes($$"""[{"id":"a"{{fields}}},{"id":"b"},{"id":"c"}]"""));
}
