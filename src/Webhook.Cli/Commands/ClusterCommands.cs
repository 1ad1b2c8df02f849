using System.CommandLine;
using System.Text.Json;

namespace Webhook.Cli;

/// <summary>The <c>cluster</c> and <c>cluster-sharding</c> commands, spelled as in Petabridge.Cmd's <c>pbm</c>.</summary>
internal static class ClusterCommands
{
    /// <summary>
    /// Skips region statistics, which can time out while a node is unreachable. Membership is always available.
    /// </summary>
    private const string MembersPath = "/v1/cluster?regions=false";

    private const string MarkedDown = "was marked as down";

    /// <summary>The name of the only shard region.</summary>
    private const string Region = "subscription";

    private static readonly Argument<string?> Address = new("address")
    {
        Description = "Member address as printed by cluster show, or host:port",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private static readonly Option<string?> AddressOption = new("--address", "-a")
    {
        Description = "Member address, instead of the argument",
    };

    public static Command Create() =>
        new("cluster", "Inspect the cluster and manage its members")
        {
            ApiConnection.Output,
            QueryCommand("show", "List all members", ClusterScreen.Members),
            QueryCommand("status", "Show the status of the node at --url", ClusterScreen.Self),
            QueryCommand("leader", "Show the leader's address", ClusterScreen.Leader),
            QueryCommand(
                "losses", "Show whether the database has lost records, and the result of the repair", ClusterScreen.Losses,
                "/v1/cluster/losses"),
            MemberCommand(
                "leave", "Remove a member gracefully",
                "will hand off its subscriptions and exit. It rejoins when it is restarted.", "is leaving the cluster"),
            MemberCommand(
                "down", "Mark a member as down; use only if it will not come back",
                "will be marked as down, and other nodes will take over its subscriptions. If it is still running, it will exit.",
                MarkedDown),
            DownUnreachable(),
        };

    public static Command CreateSharding()
    {
        var regions = new Command("regions", "List the shard regions by name");
        regions.SetAction(parsed =>
            ApiConnection.RunAsync(parsed, api => api.GetAsync("/v1/cluster"), _ => Console.WriteLine(Region)));
        var stats = new Command("region-stats", "Show the shards and entities on each node")
        {
            new Option<string>("--region", "-r") { Description = "Shard region", DefaultValueFactory = _ => Region }
                .Require(name => name == Region, "is not a shard region", $"the only region is {Region}"),
        };
        stats.SetAction(parsed => ApiConnection.RunAsync(parsed, api => api.GetAsync("/v1/cluster"), ClusterScreen.Regions));
        return new Command("cluster-sharding", "Inspect cluster sharding") { ApiConnection.Output, regions, stats };
    }

    private static Command QueryCommand(string verb, string description, Action<JsonElement> show, string path = MembersPath)
    {
        var command = new Command(verb, description);
        command.SetAction(parsed => ApiConnection.RunAsync(parsed, api => api.GetAsync(path), show));
        return command;
    }

    private static Command MemberCommand(string verb, string description, string effect, string done)
    {
        var command = new Command(verb, description) { Address, AddressOption, Confirmation.Yes };
        command.Validators.Add(result =>
        {
            if ((result.GetResult(Address) is { Tokens.Count: > 0 }) == (result.GetResult(AddressOption) is not null))
            {
                result.AddError("Specify the member's address once, as an argument or with -a.");
            }
        });
        command.SetAction(parsed => ApiConnection.RunAsync(
            parsed,
            api =>
            {
                var address = parsed.GetValue(Address) ?? parsed.GetValue(AddressOption);
                Confirmation.Ask(parsed, $"{address} {effect}");
                return api.PostAsync($"/v1/cluster/{verb}", new { address });
            },
            response => Console.WriteLine($"{AddressOf(response)} {done}")));
        return command;
    }

    private static Command DownUnreachable()
    {
        var command = new Command("down-unreachable", "Mark all unreachable members as down; use only if they will not come back")
        {
            Confirmation.Yes,
        };
        command.SetAction(parsed =>
        {
            Action<JsonElement> print = ApiConnection.PrintsJson(parsed)
                ? ConsoleOutput.Json
                : response => Console.WriteLine($"{AddressOf(response)} {MarkedDown}");
            return ApiConnection.RunAsync(
                parsed,
                async api =>
                {
                    var addresses = await GetUnreachableAsync(api);
                    if (addresses.Count > 0 && Confirmation.IsNeeded(parsed))
                    {
                        Confirmation.Ask(
                            parsed,
                            $"{string.Join(", ", addresses)} will be marked as down. A member that is still running behind a "
                            + "network partition can cause a split brain.");
                        // A member may have recovered while the prompt was open.
                        addresses.IntersectWith(await GetUnreachableAsync(api));
                    }

                    foreach (var address in addresses)
                    {
                        print(await api.PostAsync("/v1/cluster/down", new { address }));
                    }

                    if (addresses.Count == 0 && !ApiConnection.PrintsJson(parsed))
                    {
                        Console.WriteLine("No members are unreachable.");
                    }

                    return default;
                },
                print);
        });
        return command;
    }

    private static async Task<SortedSet<string>> GetUnreachableAsync(ApiConnection api) => new(
        (await api.GetAsync(MembersPath)).GetProperty("members").EnumerateArray()
            .Where(member => !member.GetProperty("reachable").GetBoolean())
            .Select(AddressOf),
        StringComparer.Ordinal);

    private static string AddressOf(JsonElement member) => member.GetProperty("address").GetString()!;
}
