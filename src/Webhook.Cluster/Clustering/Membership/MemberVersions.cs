using Akka.Actor;
using AppVersion = Akka.Util.AppVersion;

namespace Webhook.Cluster.Clustering;

/// <summary>Tells whether a rolling upgrade has reached every member.</summary>
/// <param name="services">Resolves the actor system on use, because that needs some of this class's users to start.</param>
public sealed class MemberVersions(IServiceProvider services)
{
    /// <summary>The oldest version that may share a cluster with this one.</summary>
    internal static readonly AppVersion Oldest = AppVersion.Create("0.22.0");

    internal static bool IsOutdated(AppVersion version) => version.CompareTo(Oldest) < 0;

    /// <summary>Must agree with the other overload, or a node would join a cluster and then down all its members.</summary>
    internal static bool IsOutdated(NodeReport report) => report.Version is null || IsOutdated(AppVersion.Create(report.Version));

    /// <summary>The address of a member whose version is older than <paramref name="version"/>; null if there is none.</summary>
    public Address? FindOlderThan(Version version)
    {
        var required = AppVersion.Create(version.ToString(3));
        return Akka.Cluster.Cluster.Get(services.GetRequiredService<ActorSystem>()).State.Members
            .FirstOrDefault(member => member.AppVersion.CompareTo(required) < 0)?.Address;
    }
}
