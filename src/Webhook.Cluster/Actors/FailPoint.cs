using Webhook.Cluster.Clustering;

namespace Webhook.Cluster.Actors;

/// <summary>
/// Fault injection for crash tests: <c>WEBHOOK_FAULT_POINT=name:n</c> kills the process when it reaches the named point for the
/// nth time. When the variable is unset, a point costs one comparison.
/// </summary>
public static class FailPoint
{
    /// <summary>An event is durable, but its receipt has not been sent.</summary>
    public const string BeforeReceipt = "before-receipt";

    /// <summary>The endpoint returned 2xx, but the delivery has not been recorded.</summary>
    public const string BeforeDeliveryRecord = "before-delivery-record";

    /// <summary>A snapshot is saved, but the older ones have not been deleted.</summary>
    public const string BeforeDelete = "before-delete";

    /// <summary>Passivation was requested, but the stop message has not arrived.</summary>
    public const string BeforePassivationStop = "before-passivation-stop";

    /// <summary>A journal record is being replayed.</summary>
    public const string DuringRecovery = "during-recovery";

    private static readonly (string Name, int Pass)? Armed = Parse(Environment.GetEnvironmentVariable("WEBHOOK_FAULT_POINT"));
    private static int _passes;

    public static void Reach(string name)
    {
        if (Armed is { } armed && armed.Name == name && Interlocked.Increment(ref _passes) == armed.Pass)
        {
            ProcessExit.Now(ProcessExit.Killed);
        }
    }

    private static (string Name, int Pass)? Parse(string? text) =>
        text?.Split(':') switch
        {
            [var name, var pass] => (name, int.Parse(pass, System.Globalization.CultureInfo.InvariantCulture)),
            [{ Length: > 0 } name] => (name, 1),
            _ => null,
        };
}
