using System.Text;
using Webhook.Messages;

namespace Webhook.Cluster.Actors;

/// <summary>
/// Converts between subscription ids and sharding's entity ids. A shard names its children after their entity ids, and crashes if
/// one of its own helper actors has the same name. Those few ids therefore get a suffix that no subscription id contains.
/// </summary>
internal static class EntityIds
{
    private const char Suffix = '~';
    private const string Starter = "RememberEntitiesStarter";
    private const string Stopper = "HandOffStopper";

    private static readonly byte[][] HelperNames = [.. new[] { Ids.ShardStore, Starter, Stopper }.Select(Encoding.UTF8.GetBytes)];

    public static string FromSubscriptionId(string id) => id is Ids.ShardStore or Starter or Stopper ? id + Suffix : id;

    public static string ToSubscriptionId(string entityId) => entityId.TrimEnd(Suffix);

    /// <summary>Whether UTF-8 <paramref name="content"/> may contain an id that the conversions change.</summary>
    public static bool MayNeedConversion(byte[] content) =>
        Array.Exists(HelperNames, name => content.AsSpan().IndexOf(name) >= 0);
}
