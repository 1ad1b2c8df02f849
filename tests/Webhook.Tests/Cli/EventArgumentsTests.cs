using System.CommandLine;
using Webhook.Cli;
using Webhook.Cluster.Hosting;

namespace Webhook.Tests.Cli;

public sealed class EventArgumentsTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private readonly RootCommand _commands = CommandLine.Create(new NodeHost());

    [Theory]
    [InlineData("list acme", "")]
    [InlineData("list --subscription acme", "")]
    [InlineData("compare acme", "")]
    [InlineData("statement acme", "")]
    [InlineData("send acme - --id a", "-")]
    [InlineData("send - --subscription acme", "-")]
    [InlineData("show acme #17", "#17")]
    [InlineData("show --a --subscription acme", "--a")]
    [InlineData("drop acme a #2 c --yes", "a #2 c")]
    [InlineData("drop a b --subscription acme", "a b")]
    [InlineData("drop acme --all", "")]
    [InlineData("drop acme a --all=false", "a")]
    public void The_subscription_is_the_first_argument_or_an_option(string command, string operands)
    {
        var parsed = _commands.Parse(["event", .. command.Split(' ')]);
        Assert.Empty(parsed.Errors);
        Assert.Equal(("acme", operands), (EventArguments.SubscriptionOf(parsed), string.Join(' ', EventArguments.OperandsOf(parsed))));
    }

    [Theory]
    [InlineData("list", "subscription id is missing")]
    [InlineData("list a/b", "subscription: ")]
    [InlineData("list other --subscription acme", "Too many")]
    [InlineData("list --subscription acme --serach ann", "--serach")]
    [InlineData("show event-1", "missing")]
    [InlineData("show acme a --subscription acme", "Too many")]
    [InlineData("drop acme", "--all")]
    [InlineData("drop acme --all=false", "missing")]
    [InlineData("drop acme --all false", "missing")]
    [InlineData("drop acme a --all", "not both")]
    [InlineData("drop acme a --dry-run", "--dry-run")]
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
