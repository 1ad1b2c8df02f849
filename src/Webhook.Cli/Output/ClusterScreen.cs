using System.Globalization;
using System.Text.Json;

namespace Webhook.Cli;

/// <summary>
/// Prints cluster state in the format of <c>pbm</c>: address, roles, status, reachability, version. Lines are never wrapped,
/// because scripts split them on "|".
/// </summary>
internal static class ClusterScreen
{
    public static void Members(JsonElement cluster)
    {
        var members = MembersOf(cluster);
        members.ForEach(m => Console.WriteLine(LineOf(m)));
        Console.WriteLine($"Count: {members.Count} nodes");
    }

    /// <summary>Prints the member that handled the request.</summary>
    public static void Self(JsonElement cluster)
    {
        var self = cluster.GetProperty("self").GetString();
        var member = MembersOf(cluster).Find(m => m.GetProperty("address").GetString() == self);
        Console.WriteLine(member.ValueKind == JsonValueKind.Object ? LineOf(member) : $"{self} | [] | not a member | |");
    }

    public static void Leader(JsonElement cluster)
    {
        var leader = MembersOf(cluster).Find(m => m.GetProperty("leader").GetBoolean());
        Console.WriteLine(leader.ValueKind == JsonValueKind.Object ? leader.GetProperty("address").GetString() : "none");
    }

    public static void Losses(JsonElement list)
    {
        var losses = list.GetProperty("losses").EnumerateArray().ToList();
        foreach (var loss in losses)
        {
            Console.WriteLine(
                $"The database's loss from {TimeOf(loss, "since")} to {TimeOf(loss, "until")} is {loss.GetProperty("result")}.");
            ConsoleOutput.Block("  ", loss.GetProperty("explanation").GetString()!);
        }

        if (losses.Count == 0)
        {
            Console.WriteLine(
                "No running node has reported a loss in the last 24 hours. After a failover to an asynchronous standby, "
                    + "follow docs/failover-runbook.md.");
        }

        foreach (var address in list.GetProperty("unanswered").EnumerateArray())
        {
            ConsoleOutput.Note($"{address} did not reply, and may have found another loss.");
        }

        static string TimeOf(JsonElement loss, string name) =>
            loss.GetProperty(name).GetDateTimeOffset().UtcDateTime.ToString("s", CultureInfo.InvariantCulture) + "Z";
    }

    /// <summary>Prints one line per shard region: address, shards, entities.</summary>
    /// <exception cref="ApiException">Region statistics are currently unavailable.</exception>
    public static void Regions(JsonElement cluster)
    {
        var regions = cluster.GetProperty("regions");
        if (regions.ValueKind != JsonValueKind.Array)
        {
            throw new ApiException("Timed out waiting for some shard regions. Check 'cluster show', then retry.");
        }

        var (shards, entities) = (0, 0);
        foreach (var region in regions.EnumerateArray())
        {
            var (ownShards, ownEntities) = (
                region.GetProperty("shards").EnumerateObject().Count(), region.GetProperty("entities").GetInt32());
            Console.WriteLine($"{region.GetProperty("address").GetString()} | shards: {ownShards} | entities: {ownEntities}");
            (shards, entities) = (shards + ownShards, entities + ownEntities);
        }

        Console.WriteLine($"Count: {regions.GetArrayLength()} regions, {shards} shards, {entities} entities");
    }

    private static List<JsonElement> MembersOf(JsonElement cluster) => [.. cluster.GetProperty("members").EnumerateArray()];

    private static string LineOf(JsonElement member)
    {
        var roles = string.Join(", ", member.GetProperty("roles").EnumerateArray().Select(r => r.GetString()));
        string?[] columns =
        [
            member.GetProperty("address").GetString(),
            $"[{roles}]",
            member.GetProperty("status").GetString()!.ToLowerInvariant(),
            member.GetProperty("reachable").GetBoolean() ? "" : "unreachable",
            member.GetProperty("version").GetString(),
        ];
        return string.Join(" | ", columns);
    }
}
