using Webhook.Domain;

namespace Webhook.Cli.History;

/// <summary>The tenth of a subscription's queue that an import may fill. The rest stays free for live events.</summary>
/// <remarks>The parameters are fields of the API's subscription.</remarks>
internal sealed record QueueShare(string Phase, int Undelivered, int Parked, int QueueLimit, long QueueBytes)
{
    private const long MaxBytes = DeliveryPolicy.MaxBytes / 10;

    public int FreeEvents => MaxEvents - Undelivered - Parked;

    public long FreeBytes => MaxBytes - QueueBytes;

    public bool IsHalfFree => 2 * FreeEvents >= MaxEvents && 2 * FreeBytes >= MaxBytes;

    private int MaxEvents => Math.Max(1, QueueLimit / 10);

    /// <summary>Why waiting would not make room for a payload of this size; null if the import can continue.</summary>
    public string? FindObstacle(string subscription, int payloadBytes)
    {
        if (QueueLimit == 0)
        {
            return "The node does not report the size of its queues. Upgrade all nodes first.";
        }

        return Phase switch
        {
            nameof(Domain.Phase.Paused) => $"The subscription is paused. Run `webhook subscription resume {subscription}`.",
            nameof(Domain.Phase.Suspended) =>
                "The subscription is suspended, because its endpoint is failing. Fix the endpoint, and run "
                + $"`webhook subscription resume {subscription}`.",
            nameof(Domain.Phase.Cancelled) => "The subscription is cancelled.",
            _ when Undelivered == 0 && (FreeEvents <= 0 || FreeBytes < payloadBytes) =>
                "Parked events fill a tenth of the queue, because the endpoint refused them. Replay or discard them.",
            _ => null,
        };
    }
}
