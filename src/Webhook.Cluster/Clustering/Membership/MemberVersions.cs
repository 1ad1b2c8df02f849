using Akka.Actor;
using AppVersion = Akka.Util.AppVersion;

namespace Webhook.Cluster.Clustering;

/// <summary>Tells whether a rolling upgrade has reached every member.</summary>
/// <param name="services">Resolves the actor system on use, because that needs some of this class's users to start.</param>
public sealed class MemberVersions(IServiceProvider services)
{
    /// <summary>The address of a member whose version is older than <paramref name="version"/>; null if there is none.</summary>
    public Address? FindOlderThan(Version version)
    {
        var required = AppVersion.Create(version.ToString(3));
        return Akka.Cluster.Cluster.Get(services.GetRequiredService<ActorSystem>()).State.Members
            .FirstOrDefault(member => member.AppVersion.CompareTo(required) < 0)?.Address;
    }
}
