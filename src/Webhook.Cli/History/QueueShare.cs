using System.Globalization;
using Webhook.Domain;

namespace Webhook.Cli.History;

/// <summary>
/// The part of a subscription's queue that an import may fill: a tenth with events that are due, and half together with the
/// refused events. The rest stays free for live events.
/// </summary>
/// <remarks>The parameters are fields of the API's subscription.</remarks>
internal sealed record QueueShare(
    string Phase, int Undelivered, int Deferred, int Parked, int QueueLimit, long QueueBytes, long Delivered = 0,
    int MaxInFlight = 1, string? Transformation = null, QueueShare.NextRetry? Retry = null,
    IReadOnlyList<string>? PausedBy = null)
{
    private const long MaxDueBytes = DeliveryPolicy.MaxBytes / 10;

    /// <summary>The events that a new event would wait behind.</summary>
    public int Due => Undelivered - Deferred;

    public int Refused => Deferred + Parked;

    public int MaxDue => Math.Max(1, QueueLimit / 10);

    public long FreeBytes => Math.Min(MaxDueBytes - DueBytes, (DeliveryPolicy.MaxBytes / 2) - QueueBytes);

    /// <summary>Throttling has the same phase, but lasts only seconds, and has no retry number.</summary>
    public bool IsWaitingForRetry => Phase == nameof(Domain.Phase.Waiting) && Retry is { Number: > 0 };

    public bool IsStopped =>
        Phase is nameof(Domain.Phase.Paused) or nameof(Domain.Phase.Suspended) or nameof(Domain.Phase.Cancelled);

    /// <summary>An estimate, because the node reports only the size of the whole queue.</summary>
    private long DueBytes => Due == 0 ? 0 : QueueBytes * Due / (Due + Refused);

    /// <summary>How many events fit, if at most <paramref name="window"/> may be due.</summary>
    public int FreeEvents(int window) => Math.Min(window - Due, Math.Max(1, QueueLimit / 2) - Due - Refused);

    public bool IsHalfFree(int window) => 2 * Due <= window && 2 * DueBytes <= MaxDueBytes;

    /// <summary>Why the import must not wait for room for a payload of this size; null if it can continue.</summary>
    public string? FindObstacle(string subscription, int payloadBytes) => Phase switch
    {
        nameof(Domain.Phase.Paused) when PausedBy is ["customer"] =>
            "The subscription is paused by its customer. Wait until they resume, or run "
            + $"`webhook subscription customer-resume {subscription}`.",
        nameof(Domain.Phase.Paused) => $"The subscription is paused. Run `webhook subscription resume {subscription}`.",
        nameof(Domain.Phase.Suspended) =>
            "The subscription is suspended, because its endpoint has failed or refused all recent attempts. See "
            + $"`webhook subscription attempts {subscription}`, fix the cause, and run "
            + $"`webhook subscription resume {subscription}`.",
        nameof(Domain.Phase.Cancelled) => "The subscription is cancelled.",
        _ when Due == 0 && (FreeEvents(MaxDue) <= 0 || FreeBytes < payloadBytes) =>
            $"Refused events fill half of the queue. {DescribeRefused()} Deferred events are parked after their retries. "
            + "Replay or discard the parked events.",
        _ => null,
    };

    public string DescribeRefused()
    {
        var events = Refused == 1 ? "event" : "events";
        var transformation = Transformation is not null && Parked > 0 ? ", or that the transformation failed on" : "";
        return string.Create(
            CultureInfo.InvariantCulture,
            $"The queue has {Refused:N0} {events} that the endpoint refused{transformation}: {Deferred:N0} deferred, "
                + $"{Parked:N0} parked.");
    }

    public sealed record NextRetry(int Number);
}
