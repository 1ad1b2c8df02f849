namespace Webhook.Tests.Cli;

[Trait("Category", "Gate")]
public sealed class LearnerCommandTests
{
    [Fact]
    public async Task Find_and_event_show_give_the_same_account_of_a_delay()
    {
        await using var node = await ApiNode.StartAsync();
        await node.CreateAsync("customer-1", "https://example.com/hook");
        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/customer-1/pause");
        // The sample lesson was completed in 2015.
        await node.SendAsync("customer-1", "event-1");

        var delay = (await node.GetAsync("/v1/subscriptions/customer-1/events/event-1")).GetProperty("delay");
        var explanation = delay.GetProperty("explanation").GetString()!;

        Assert.False(delay.GetProperty("late").GetBoolean());
        Assert.Contains("completed (2015", explanation, StringComparison.Ordinal);
        foreach (var command in new string[][] { ["learner", "find", "1"], ["event", "show", "customer-1", "event-1"] })
        {
            var (_, output, _) = await CommandRunner.RunAsync([.. command, "--url", $"{node.Http.BaseAddress}"]);
            Assert.Contains(explanation, output, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Erase_is_audited_without_identifying_the_learner()
    {
        await using var node = await ApiNode.StartAsync();
        await node.CreateAsync("customer-1", "https://example.com/hook");
        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/customer-1/pause");
        await node.SendAsync("customer-1", "event-1");

        var (code, _, error) = await RunAsync("learner", "erase", "--email", "sample@example.com", "--id", "1");
        Assert.Equal(1, code);
        Assert.StartsWith("Specify the learner once", error, StringComparison.Ordinal);
        Assert.Contains("Unknown option", (await RunAsync("learner", "erase", "--dryrun")).Error, StringComparison.Ordinal);
        Assert.Contains("customer-1\tevent-1", (await RunAsync("learner", "find", "1")).Output, StringComparison.Ordinal);
        var notes = (await RunAsync("learner", "find", "Ann Lee")).Error;
        Assert.Matches("(?s)by learner id.*docs/troubleshooting.md", notes);
        Assert.DoesNotContain("never sent", notes, StringComparison.Ordinal);
        Assert.Contains($"# {notes.Split('"')[^2]}", Repository.Read("docs", "troubleshooting.md"), StringComparison.Ordinal);
        Assert.Matches(
            @"customer-1\tevent-1\tundelivered(.*\n)+1 event would be erased\. Nothing was changed\.",
            (await RunAsync("learner", "erase", "--id", "1", "--dry-run")).Output);
        Assert.Matches(
            @"customer-1\tevent-1\tundelivered(.*\n)+1 event was erased\.",
            (await RunAsync("learner", "erase", "--email", "sample@example.com")).Output);
        Assert.Equal(0, (await node.GetAsync("/v1/subscriptions/customer-1")).GetProperty("undelivered").GetInt32());
        await Eventually.TrueAsync(async () => (await node.GetAsync("/v1/audit")).GetProperty("changes").GetArrayLength() == 4, "all changes are written");
        var audit = (await RunAsync("audit", "list")).Output;
        Assert.Matches("loopback\terase a learner\t+events: 1, subscriptions: 1\tdone", audit);
        Assert.Matches("erase a learner\tcustomer-1\t.*\t#1\\r?\n", audit);
        Assert.DoesNotContain("sample@", audit, StringComparison.Ordinal);

        Task<(int Code, string Output, string Error)> RunAsync(params string[] arguments) =>
            CommandRunner.RunAsync([.. arguments, "--url", node.Http.BaseAddress!.ToString()]);
    }
}
