using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Domain;
using Webhook.Domain.Events;
using Webhook.Persistence;

namespace Webhook.Tests.Subscriptions.History;

/// <summary>
/// A paused subscription with four events of one learner, named after their states: #1 <c>delivered</c>, #2 <c>filtered</c>,
/// #3 <c>parked</c> and #4 <c>undelivered</c>. All records are written at the same instant.
/// </summary>
internal sealed record EventsInEveryState(string Id, DateTimeOffset At)
{
    public const string LearnerId = "in-every-state";

    public DateTimeOffset CompletedAt => At.AddDays(-1);

    public string Path => $"/v1/subscriptions/{Id}";

    /// <summary>Stores the subscription, including any records that <paramref name="append"/> writes.</summary>
    public static async Task<EventsInEveryState> StoreAsync(ApiNode node, Action<SimulatedJournal>? append = null)
    {
        var at = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.AddHours(-1).ToUnixTimeSeconds());
        var stored = new EventsInEveryState($"stored-{Guid.NewGuid():N}", at);
        using var journal = new SimulatedJournal(node.Services.GetRequiredService<Database>(), stored.Id) { Now = at };
        var settings = new SubscriptionSettings("http://127.0.0.1:9/hook", null, 1, null, null, null) { Filter = "user.id" };
        journal.Write(new SettingsChanged(settings, at, IsOtherEndpoint: true));
        journal.Write(Accepted("delivered"));
        journal.Deliver(journal.Held);
        journal.Write(Accepted("filtered") with { IsFiltered = true });
        journal.Write(Accepted("parked"));
        journal.Park(journal.Held[0]);
        journal.Write(new SubscriptionPaused(at));
        journal.Write(Accepted("undelivered"));
        append?.Invoke(journal);
        await journal.FlushAsync();
        return stored;

        EventAccepted Accepted(string state)
        {
            var payload = new { user = new { id = LearnerId }, lesson = new { id = state }, completed_at = stored.CompletedAt };
            return new(state, at, JsonSerializer.SerializeToUtf8Bytes(payload)) { Number = journal.State.LastNumber + 1 };
        }
    }
}
