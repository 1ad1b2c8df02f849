using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Subscriptions.History;

/// <summary>A drop finds its event gone, while the subscription can reply to queries but cannot commit.</summary>
public sealed class RetriedDropTests(SharedNode shared) : IClassFixture<SharedNode>
{
    [Fact]
    public async Task Dropping_all_parked_events_succeeds_only_after_a_commit()
    {
        var (working, stalled) = await DropParkedEventAsync();

        Assert.Equal(CommandError.Unavailable, (await stalled.DropParkedAsync(eventIds: null, default)).Rejection?.Reason);
        Assert.Equal(CommandError.Unavailable, (await stalled.DropParkedAsync(["parked"], default)).Rejection?.Reason);
        Assert.Equal(0, (await working.DropParkedAsync(eventIds: null, default)).Value?.Dropped);
        Assert.Null(stalled.ListDropped());
    }

    [Fact]
    public async Task A_sequence_number_is_not_found_only_after_a_commit()
    {
        var (working, stalled) = await DropParkedEventAsync();

        Assert.Equal(CommandError.Unavailable, (await stalled.DropAsync("#3", onlyIfParked: false, default)).Rejection?.Reason);
        Assert.Equal(CommandError.NotFound, (await working.DropAsync("#3", onlyIfParked: false, default)).Rejection?.Reason);
    }

    private async Task<(EventDropper Working, EventDropper Stalled)> DropParkedEventAsync()
    {
        var stored = await EventsInEveryState.StoreAsync(shared.Node);
        var working = new EventDropper(shared.Node.Services.GetRequiredService<SubscriptionClient>(), stored.Id);
        Assert.Equal("parked", (await working.DropAsync("#3", onlyIfParked: true, default)).Value?.EventId);
        return (working, new EventDropper(UnansweredClient.Create<DropEvent>(shared.Node), stored.Id));
    }
}
