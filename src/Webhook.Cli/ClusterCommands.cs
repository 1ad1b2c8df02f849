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
        Description = "A member's address as cluster show prints it, or host:port",
    };

    public static Command Create() =>
        new("cluster", "Look at the cluster and move its members")
        {
            ApiConnection.Output,
            QueryCommand("show", "All members", ClusterScreen.Members),
            QueryCommand("status", "The node at --url", ClusterScreen.Self),
            QueryCommand("leader", "Address of the leader", ClusterScreen.Leader),
            MemberCommand(
                "leave", "Have a member hand over and leave",
                "hands its subscriptions over and stops; it comes back when it is started again.", "was told to leave"),
            MemberCommand(
                "down", "Declare a member dead; only for one that does not come back",
                "is declared dead, and other nodes take its subscriptions over; if it still runs, it ends.", "was declared dead"),
        };

    public static Command CreateSharding()
    {
        var stats = new Command("region-stats", "Shards and entities on each node");
        stats.SetAction(parsed => ApiConnection.RunAsync(
            parsed,
            api => api.GetAsync("/v1/cluster"),
            ClusterScreen.Regions));
        return new Command("cluster-sharding", "Look at the shards") { ApiConnection.Output, stats };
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
