using Microsoft.Extensions.Logging.Abstractions;
using Webhook.Cluster.Repair;

namespace Webhook.Tests;

internal static class Changes
{
    /// <summary>For a table outside a node, whose changes nothing repeats.</summary>
    public static ConfirmedChanges NeverRepeated() => new(new RepairRounds(), TimeProvider.System, NullLoggerFactory.Instance);
}
