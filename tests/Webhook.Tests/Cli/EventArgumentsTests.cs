using System.CommandLine;
using Webhook.Cli;
using Webhook.Cluster.Hosting;

namespace Webhook.Tests.Cli;

public sealed class EventArgumentsTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private readonly RootCommand _commands = CommandLine.Create(new NodeHost());

    [Theory]
    [InlineData("list acme")]
    [InlineData("compare acme")]
    [InlineData("statement acme")]
    [InlineData("send acme - --id a")]
    [InlineData("import acme results.jsonl")]
    [InlineData("show acme #17")]
    [InlineData("show acme --a")]
    [InlineData("drop acme a #2 c --yes")]
    [InlineData("drop acme --all")]
    [InlineData("drop acme a --all=false")]
    public void The_subscription_is_the_first_argument(string command)
    {
        var parsed = _commands.Parse(["event", .. command.Split(' ')]);
        Assert.Empty(parsed.Errors);
        Assert.Equal("acme", parsed.GetValue(EventArguments.Subscription));
    }

    [Theory]
    [InlineData("list", "missing")]
    [InlineData("list a/b", "subscription: ")]
    [InlineData("list --subscription acme", "Unknown option --subscription")]
    [InlineData("list acme --serach ann", "--serach")]
    [InlineData("show event-1", "missing")]
    [InlineData("show event-1 --subscription acme", "Too many")]
    [InlineData("drop acme", "--all")]
    [InlineData("drop acme --all=false", "--all")]
    [InlineData("drop acme --all false", "--all")]
    [InlineData("drop acme a --all", "either")]
    [InlineData("drop a --subscription acme", "Unknown option --subscription")]
    [InlineData("drop acme a --dry-run", "--dry-run")]
    [InlineData("drop acme --all --dry-run", "--dry-run")]
    [InlineData("drop acme a ..", "id: ")]
    public void Wrong_arguments_are_explained(string command, string error) =>
        Assert.Contains(error, string.Join('\n', UsageErrors.Format(_commands.Parse(["event", .. command.Split(' ')]))), StringComparison.Ordinal);

    [Fact]
    public async Task Drop_takes_several_events_and_fails_if_one_is_missing()
    {
        var node = shared.Node;
        await node.CreateAsync("dropped-1", "https://example.com/hook");
        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/dropped-1/pause");
        await node.SendAsync("dropped-1", "a");
        await node.SendAsync("dropped-1", "b");
        var (code, output, error) = await CommandRunner.RunAsync("event", "drop", "dropped-1", "a", "#2", "typo", "--url", node.Http.BaseAddress!.ToString());
        Assert.Equal(1, code);
        Assert.Contains("2 events", output, StringComparison.Ordinal);
        Assert.Contains("typo", error, StringComparison.Ordinal);
    }
}
