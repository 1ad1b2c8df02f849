using Webhook.Cli.Recovery;
using Webhook.Domain;

namespace Webhook.Tests.Cli.Recovery;

public sealed class RecoveryReportTests
{
    private static readonly DateTimeOffset Now = new(2026, 1, 10, 0, 0, 0, TimeSpan.Zero);

    [Fact]
    public void After_a_quiet_week_the_audit_log_is_only_in_doubt_and_the_step_stays_open() =>
        Assert.Matches("(?s)may not reach back.*repeat any missing changes", Print(AuditNames.ExportSecrets, learners: []));

    [Theory]
    [InlineData(AuditNames.ExportSecrets, "lists none")]
    [InlineData(AuditNames.EraseLearner, "shows erasures")]
    public void An_empty_list_of_learners_is_not_called_a_missing_option(string change, string keyWords)
    {
        const string missingOption = "with(out)? --erase";
        var output = Print(change, learners: []);

        Assert.Contains(keyWords, output, StringComparison.Ordinal);
        Assert.DoesNotMatch(missingOption, output);
        Assert.Matches(missingOption, Print(change, learners: null));
    }

    [Fact]
    public void Without_files_every_loss_and_step_is_said_to_apply_only_to_a_restore()
    {
        var report = new RecoveryReport(new RecoveryInput(null, null, null));
        using var console = new CapturedConsole();

        report.Print();

        var headings = console.Output.ReplaceLineEndings("\n").Split('\n').Where(line => line is [not ' ', ..]).ToList();
        Assert.Contains("moved", headings[0], StringComparison.Ordinal);
        Assert.All(headings[1..], heading => Assert.Contains("restored", heading, StringComparison.Ordinal));
        Assert.Contains("  Not repeated", console.Output, StringComparison.Ordinal);
        Assert.Matches("move.*restore", report.Conclusion);
        Assert.DoesNotMatch(@"\bmove", Print(AuditNames.ExportSecrets, learners: null));
    }

    [Fact]
    public void A_list_of_event_types_that_may_be_outdated_is_a_step_before_the_start()
    {
        var report = new RecoveryReport(new RecoveryInput(null, null, null)) { Paused = { "customer-1" } };
        report.AddReasons("customer-1", [PauseReason.ForFields("The export may have newer values for", [EventTypeList.Field])]);
        using var console = new CapturedConsole();

        report.Print();

        Assert.Matches(@"Before you start.*event types.*\s+customer-1", console.Output);
        Assert.Matches(
            @"--event-types.*\s+webhook outbox retry.*--subscription.*\s+webhook outbox resend.*--subscription", console.Output);
    }

    /// <summary>The saved audit log has only <paramref name="change"/>, and the backup's last entry is nine days old.</summary>
    private static string Print(string change, ListedLearner[]? learners)
    {
        AuditChange[] saved = [new(Now, "operations", change, null, null, null)];
        var history = new ChangeHistory(saved, [saved[0] with { At = Now.AddDays(-9) }], export: null, Now);
        using var console = new CapturedConsole();
        new RecoveryReport(new RecoveryInput(null, saved, learners)) { History = history }.Print();
        return console.Output;
    }
}
