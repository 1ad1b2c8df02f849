using System.Text;
using Webhook.Domain;

namespace Webhook.Tests.Domain;

/// <summary>Renders a state as text, so that states can be compared.</summary>
internal static class Dump
{
    public static string Of(SubscriptionState state)
    {
        var text = new StringBuilder()
            .AppendLine($"{state.LastRecord} {state.Generation} {state.RetryEpoch} {state.ControlVersion}")
            .AppendLine($"{state.Delivered} {state.LastNumber} {state.CompleteUntil}")
            .AppendLine($"{state.IsCancelled} {state.CancelledAt} {state.IsPaused} {state.IsSuspended} {state.Retry} {state.LastError}")
            .AppendLine(
                $"{state.Settings} {state.Settings?.Authorization?.Value} {state.Settings?.SigningSecret?.Value} {state.Settings?.PreviousSecret?.Value}")
            .AppendLine($"refused {string.Join(' ', state.ConsecutiveRefusals.Order(StringComparer.Ordinal))}")
            .AppendLine($"aside {string.Join(' ', state.Held.Deferred)}, {state.Held.Bytes} bytes");
        text.AppendLine($"{state.Notifications.Outage} {state.Notifications.NearlyFullOf} {state.Notifications.OperatorsSince}")
            .AppendJoin('\n', state.Notifications.Waiting)
            .AppendLine();
        text.AppendLine($"{state.LateRetries}");
        text.AppendLine($"{state.Outages?.Open} {string.Join(' ', state.Outages?.Ended ?? [])}");
        foreach (var (place, held) in state.Held.Queued.Concat(state.Held.Parked))
        {
            text.AppendLine($"{place} {held with { Payload = default }} {Convert.ToHexString(held.Payload.Span)}");
        }

        foreach (var (id, place) in state.Held.Positions.OrderBy(p => p.Key, StringComparer.Ordinal))
        {
            text.AppendLine($"{id} at {place}");
        }

        foreach (var id in state.Deduplication.ByAge.Concat(state.Deduplication.ByAge.Select(r => state.Deduplication.Find(r.EventId)!)))
        {
            text.AppendLine($"{id}");
        }

        foreach (var attempt in state.Attempts)
        {
            text.AppendLine($"{attempt}");
        }

        return text.ToString();
    }
}
