using System.CommandLine;
using Webhook.Cli;
using Webhook.Cluster.Hosting;

namespace Webhook.Tests.Cli;

public sealed class HelpTests
{
    private readonly RootCommand _root = CommandLine.Create(new NodeHost());

    [Fact]
    public void Every_help_page_shows_an_example() => Assert.All(CommandTree.Visible(_root), command =>
    {
        var path = UsageErrors.PathOf(command);
        using var page = new StringWriter();
        Assert.Equal(0, _root.Parse([.. path.Split(' ').Skip(1), "--help"]).Invoke(new InvocationConfiguration { Output = page }));
        Assert.True(
            page.ToString().Split("\nExample") is [_, var examples] && examples.Contains(path, StringComparison.Ordinal),
            $"Add an example of '{path}' to {nameof(HelpExamples)}.");
    });

    [Fact]
    public void Every_example_parses() => Assert.All(HelpExamples.All, example =>
    {
        var parsed = _root.Parse(example["webhook ".Length..]);
        Assert.Empty(parsed.Errors);
        Assert.All(parsed.UnmatchedTokens, token => Assert.True(CommandLine.IsSetting(token)));
        Assert.Contains(example, HelpExamples.For(parsed.CommandResult.Command));
    });

    [Fact]
    public void Every_subscription_command_is_in_exactly_one_group()
    {
        var subscription = _root.Subcommands.Single(command => command.Name == "subscription");
        Assert.Equal(
            subscription.Subcommands.Select(command => command.Name).Order(),
            HelpGroups.For(subscription).SelectMany(group => group.Commands).Order());
    }

    [Fact]
    public void The_subscription_page_lists_each_command_under_its_heading()
    {
        using var page = new StringWriter();
        var parsed = _root.Parse("subscription --help");
        Assert.Equal(0, parsed.Invoke(new InvocationConfiguration { Output = page }));
        var sections = page.ToString().ReplaceLineEndings("\n").Split("\n\n").Select(section => section.Split('\n'))
            .ToDictionary(lines => lines[0], lines => lines[1..]);
        Assert.DoesNotContain("Commands:", sections.Keys);
        Assert.All(HelpGroups.For(parsed.CommandResult.Command), group =>
            Assert.Equal(group.Commands, sections[$"{group.Heading}:"].Select(line => line[2..].Split(' ')[0]).Where(name => name.Length > 0)));
    }

    [Fact]
    public void A_wrapped_description_stays_with_its_command()
    {
        using var page = new StringWriter();
        HelpGroups.Write(
            "Usage\nCommands:\n  a <id>  First\n          b continued\n  b       Second\n\n".ReplaceLineEndings(),
            [new("B", ["b"]), new("A", ["a"])],
            page);
        Assert.Equal("Usage\nB:\n  b       Second\n\nA:\n  a <id>  First\n          b continued\n\n".ReplaceLineEndings(), page.ToString());
    }

    [Theory]
    [InlineData("help", "webhook [command]")]
    [InlineData("help subscription set", "webhook subscription set <id>")]
    [InlineData("subscription help set", "webhook subscription set <id>")]
    public async Task Help_shows_the_commands_page(string command, string usage)
    {
        var (code, output, error) = await CommandRunner.RunAsync(command.Split(' '));
        Assert.Equal((0, ""), (code, error));
        Assert.Contains(usage, output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Help_for_an_unknown_command_lists_the_commands()
    {
        var (code, _, error) = await CommandRunner.RunAsync("help", "cluster", "shw");
        Assert.Equal(1, code);
        Assert.Matches("'shw'.* show, status", error);
    }

    [Fact]
    public async Task Version_prints_the_programs_version()
    {
        var (code, output, _) = await CommandRunner.RunAsync("version");
        Assert.Equal(0, code);
        Assert.StartsWith(typeof(Node).Assembly.GetName().Version!.ToString(3), output, StringComparison.Ordinal);
    }
}
