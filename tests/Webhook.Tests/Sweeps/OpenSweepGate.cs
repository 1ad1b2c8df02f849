using Webhook.Cluster.Sweeps;

namespace Webhook.Tests.Sweeps;

/// <summary>Lets sweeps run without a cluster.</summary>
internal sealed class OpenSweepGate : ISweepGate
{
    public bool IsOpen => true;
}
