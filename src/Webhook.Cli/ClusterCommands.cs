using System.CommandLine;
using System.Text.Json;

namespace Webhook.Cli;

/// <summary><c>cluster show | status | leader | leave | down</c> and <c>cluster-sharding region-stats</c>.</summary>
internal static class ClusterCommands
{
    /// <summary>
    /// Skips region statistics, which can time out while a node is unreachable. Membership is always available.
    /// </summary>
    private const string MembersPath = "/v1/cluster?regions=false";

    private static readonly Argument<string> Address = new("address")
    {
        Description = "Member address as printed by cluster show, or host:port",
    };

    public static Command Create() =>
        new("cluster", "Inspect the cluster and manage its members")
        {
            ApiConnection.Output,
            QueryCommand("show", "List all members", ClusterScreen.Members),
            QueryCommand("status", "Show the status of the node at --url", ClusterScreen.Self),
            QueryCommand("leader", "Show the leader's address", ClusterScreen.Leader),
            MemberCommand(
                "leave", "Remove a member gracefully",
                "will hand off its subscriptions and exit. It rejoins when it is restarted.", "is leaving the cluster"),
            MemberCommand(
                "down", "Mark a member as down; use only if it will not come back",
                "will be marked as down, and other nodes will take over its subscriptions. If it is still running, it will exit.",
                "was marked as down"),
        };

    public static Command CreateSharding()
    {
        var stats = new Command("region-stats", "Show the shards and entities on each node");
        stats.SetAction(parsed => ApiConnection.RunAsync(
            parsed,
            api => api.GetAsync("/v1/cluster"),
            ClusterScreen.Regions));
        return new Command("cluster-sharding", "Inspect cluster sharding") { ApiConnection.Output, stats };
    }

    private static Command QueryCommand(string verb, string description, Action<JsonElement> show)
    {
        var command = new Command(verb, description);
        command.SetAction(parsed => ApiConnection.RunAsync(parsed, api => api.GetAsync(MembersPath), show));
        return command;
    }

    private static Command MemberCommand(string verb, string description, string effect, string done)
    {
        var command = new Command(verb, description) { Address, Confirmation.Yes };
        command.SetAction(parsed => ApiConnection.RunAsync(
            parsed,
            api =>
            {
                var address = parsed.GetRequiredValue(Address);
                Confirmation.Ask(parsed, $"{address} {effect}");
                return api.PostAsync($"/v1/cluster/{verb}", new { address });
            },
            response => Console.WriteLine($"{response.GetProperty("address").GetString()} {done}")));
        return command;
    }
}
