using System.CommandLine;
using Webhook.Cli;
using Webhook.Cluster.Hosting;

namespace Webhook.Tests.Cli;

/// <summary>Ids from the command line are validated before they are used in API paths.</summary>
public sealed class ApiPathTests
{
    private static readonly RootCommand Commands = CommandLine.Create(new NodeHost());

    [Theory]
    [InlineData("")]
    [InlineData(".")]
    [InlineData("..")]
    [InlineData("a/b")]
    [InlineData("%2e%2e")]
    [InlineData(" customer-1")]
    public void Commands_reject_ids_that_would_change_the_route(string id)
    {
        foreach (var command in NamesOf("subscription").Except(["list", "import", "export"]))
        {
            Refuses("id: ", command == "resolve" ? ["subscription", command, id, "--all"] : ["subscription", command, id]);
        }

        foreach (var command in NamesOf("event").Except(["types"]))
        {
            Refuses("subscription: ", "event", command, id, "event-1");
        }

        Refuses("id: ", "event", "show", "customer-1", id);
        Refuses("id: ", "event", "drop", "customer-1", id);
        Refuses("--id: ", "event", "send", "customer-1", "event.json", "--id", id);

        static IEnumerable<string> NamesOf(string parent) =>
            Commands.Subcommands.Single(command => command.Name == parent).Subcommands.Select(command => command.Name);

        static void Refuses(string begin, params string[] arguments) =>
            Assert.Contains(Commands.Parse(arguments).Errors, error => error.Message.StartsWith(begin, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("subscription show _operations")]
    [InlineData("subscription show a.b_c-1")]
    [InlineData("event show _operations customer-1:7:parked")]
    [InlineData("event drop 1 sha256-0a")]
    public void Commands_accept_every_valid_id(string command) => Assert.Empty(Commands.Parse(command.Split(' ')).Errors);

    [Theory]
    [InlineData("..", "event-1")]
    [InlineData("customer-1", "..")]
    public void Building_a_path_from_an_invalid_id_throws(string subscription, string id) =>
        Assert.Throws<ArgumentException>(() => ApiPath.ForEvent(subscription, id));
}
