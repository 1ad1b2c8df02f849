using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cli.Recovery;
using Webhook.Cluster.Security;
using Webhook.Domain;

namespace Webhook.Tests.Cli.Recovery;

public sealed class RecoveryInputTests(SharedNode shared) : IClassFixture<SharedNode>
{
    [Fact]
    public void A_list_of_learners_may_come_from_Windows()
    {
        using var folder = new TempFolder();
        File.WriteAllText(folder.File, " zoë@example.com\r\n\r\n17\r\nid:ann@example.com\r\n", Encoding.Unicode);
        Assert.Equal(
            [new LearnerKey("zoë@example.com", null), new(null, "17"), new(null, "ann@example.com")],
            RecoveryInput.Read(null, null, folder.File).Learners!.Select(learner => learner.Key));
    }

    [Theory]
    [InlineData("\"17\"", null, "17")]
    [InlineData("17,,\n,,", null, "17")]
    [InlineData("sep=;\nUser ID;\n=\"007\";", null, "007")]
    [InlineData("ID: 17", null, "17")]
    [InlineData("\"id:a,\"\"b\"\"@c\"", null, "a,\"b\"@c")]
    [InlineData("id:NULL", null, "NULL")]
    [InlineData("Name\tE-mail\n\"Lee, Ann\"\to'lee@example.com", "o'lee@example.com", null)]
    [InlineData("email,ann@example.com,2026-03-01", "ann@example.com", null)]
    public void A_list_of_learners_may_come_from_a_spreadsheet(string text, string? email, string? id) =>
        Assert.Equal(new LearnerKey(email, id), Assert.Single(LearnerList.Parse(text)).Key);

    [Theory]
    [InlineData("ann@example.com --with-mentions")]
    [InlineData("ann@example.com,\"--with-mentions\"")]
    public void A_line_can_repeat_an_erasure_with_mentions(string line) => Assert.Equal(
        [
            new(1, new("ann@example.com", null) { WithMentions = true }, HasUnusedColumn: false),
            new(2, new("bo@example.com", null), HasUnusedColumn: false),
        ],
        LearnerList.Parse($"{line}\nbo@example.com"));

    [Theory]
    [InlineData("id,email\n70001,ann@example.com", true)]
    [InlineData("ann@example.com;70001\n70002", true)]
    [InlineData("70001\tann@example.com\nid:70002\t", true)]
    [InlineData("70001 ann@example.com", true)]
    [InlineData("email\n\"ann@example.com\",,\n70002,,", false)]
    public void A_column_next_to_the_email_address_is_reported_and_not_used(string text, bool isReported)
    {
        var learners = LearnerList.Parse(text);
        using var console = new CapturedConsole();

        new RecoveryReport(new RecoveryInput(null, null, learners)).Print();

        Assert.Equal(new LearnerKey("ann@example.com", null), learners[0].Key);
        Assert.Equal(isReported, console.Output.Contains("nodes, check the unused columns", StringComparison.Ordinal));
        Assert.DoesNotContain("70001", console.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("id,email\n70002,")]
    [InlineData("Request,Email\n70002")]
    [InlineData("ann@example.com\t70001\n\t70002")]
    public void A_row_without_its_email_address_is_not_erased_by_another_column(string text) =>
        Assert.Matches("line 2.*column", Assert.Throws<RecoveryException>(() => LearnerList.Parse(text)).Message);

    [Theory]
    [InlineData(3, 1)]
    [InlineData(2_000, 1)]
    [InlineData(2_000, 2)]
    public void The_numbers_in_an_audit_entry_cover_every_erased_event(int count, int distance)
    {
        var events = Enumerable.Range(0, count).Select(i => new DiscardedEvent(5 + (i * distance), null)).ToList();
        var ranges = DiscardedEvents.ParseNumbers(DiscardedEvents.Describe(events)!);
        Assert.True(events.TrueForAll(e => ranges.Exists(range => range.First <= e.Number && e.Number <= range.Last)));
        Assert.Equal((5, distance == 1 ? events[^1].Number : long.MaxValue), (ranges[0].First, ranges[^1].Last));
    }

    [Theory]
    [InlineData("ann@example.com, bob@example.com", "example")]
    [InlineData("17 --with-mentions", "17")]
    [InlineData("17,2026-03-01", "17|2026")]
    [InlineData("17\tAnn Lee", "17|Ann")]
    [InlineData("\"17", "17")]
    [InlineData("id:", "id:")]
    [InlineData("9.87654E+15", "87654")]
    [InlineData("#REF!", "REF")]
    [InlineData("1\07\0", "7")]
    [InlineData("zo\ufffd@example.com", "example")]
    public void A_line_that_does_not_name_one_learner_is_rejected_without_quoting_it(string line, string quotation)
    {
        var error = Assert.Throws<RecoveryException>(() => LearnerList.Parse($"17\n\n{line}")).Message;
        Assert.Contains("line 3", error, StringComparison.Ordinal);
        Assert.Matches(quotation, line);
        Assert.DoesNotMatch(quotation, error);
    }

    [Theory]
    [InlineData("")]
    [InlineData("at  by  change")]
    [InlineData("""{"subscriptions":[]}""")]
    [InlineData("""{"changes":[{"at":"2026-01-01T00:00:00Z","change":"drop"}""")]
    [InlineData("""{"changes":[null]}""")]
    [InlineData("""{"changes":[{"at":"2026-01-01T00:00:00Z","change":"drop","subscription":"o'brien"}]}""")]
    public void Anything_but_an_intact_JSON_audit_log_is_rejected(string text) =>
        Assert.Contains("--output json", Assert.Throws<RecoveryException>(() => RecoveryInput.ParseAuditLog(text)).Message, StringComparison.Ordinal);

    [Fact]
    public void Only_one_file_can_be_standard_input() => Assert.Throws<RecoveryException>(() => RecoveryInput.Read("-", "-", null));

    [Theory]
    [InlineData("#4 first, second, #5 a:b", "first=4 second=0 a:b=5", true)]
    [InlineData("#4 first, #5", "first=4", false)]
    [InlineData("#1-#90, #95 (ids omitted)", "", false)]
    [InlineData("#1, #3 (list truncated: 2 more)", "", false)]
    public void An_audit_entry_says_whether_it_names_every_discarded_event(string text, string ids, bool isComplete)
    {
        var parsed = DiscardedEvents.ParseIds(text);
        Assert.Equal(
            (ids, isComplete), (string.Join(' ', parsed.Events.Select(e => $"{e.EventId}={e.Number}")), parsed.IsComplete));
    }

    [Fact]
    public async Task Audit_list_with_all_joins_every_page()
    {
        // Older than the other tests' entries, so that their first page stays the same.
        var at = DateTimeOffset.UtcNow.AddDays(-20);
        var entries = Enumerable.Range(0, 1_001).Select(
            i => new AuditEntry("test", "pause", "long-log", $"{i}", AuditEntry.Done) { Id = AuditEntry.FirstIdAt(at) + i });
        await shared.Node.Services.GetRequiredService<AuditTable>().WriteAsync([.. entries], default);

        var (_, json, _) = await CommandRunner.RunAsync(
            "audit", "list", "--all", "--subscription", "long-log", "--output", "json",
            "--url", $"{shared.Node.Http.BaseAddress}");

        Assert.Equal(1_001, RecoveryInput.ParseAuditLog(json).Distinct().Count());
    }
}
