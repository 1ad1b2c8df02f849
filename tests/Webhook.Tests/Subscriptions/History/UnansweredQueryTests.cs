using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Subscriptions.History;

/// <summary>
/// A replay or search sends several messages to its subscription. If any of them times out, the caller must be told to retry,
/// instead of getting an incomplete result or "not found".
/// </summary>
public sealed class UnansweredQueryTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private static readonly ReplayRange AllTime = new(DateTimeOffset.UnixEpoch, DateTimeOffset.MaxValue);

    private readonly ApiNode _node = shared.Node;

    [Theory]
    [InlineData(nameof(GetGenerationStart), "delivered")]
    [InlineData(nameof(GetEvent), "parked")]
    [InlineData(nameof(GetHeldEvents), "#3")]
    [InlineData(nameof(ReplayParkedEvents), "parked")]
    [InlineData(nameof(ReplayDeliveredEvent), "delivered")]
    public Task A_replay_by_id_is_unavailable_if_a_message_times_out(string message, string reference) =>
        AssertUnavailableAsync(message, (Replayer replayer, string id) => replayer.ByIdAsync(id, [reference], default));

    [Theory]
    [InlineData(nameof(GetSubscription))]
    [InlineData(nameof(GetHeldEvents))]
    [InlineData(nameof(GetEvent))]
    [InlineData(nameof(ReplayParkedEvents))]
    [InlineData(nameof(GetGenerationStart))]
    public Task A_time_range_replay_is_unavailable_if_a_message_times_out(string message) =>
        AssertUnavailableAsync(message, (Replayer replayer, string id) => replayer.BetweenAsync(id, AllTime, default));

    [Theory]
    [InlineData(nameof(GetSubscription))]
    [InlineData(nameof(GetGenerationStart))]
    public Task A_dry_run_is_unavailable_if_a_message_times_out(string message) =>
        AssertUnavailableAsync(message, (Replayer replayer, string id) => replayer.CountBetweenAsync(id, AllTime, default));

    [Theory]
    [InlineData(nameof(GetGenerationStart))]
    [InlineData(nameof(GetHeldEvents))]
    [InlineData(nameof(GetEvent))]
    [InlineData(nameof(GetSubscription))]
    public Task An_event_is_unavailable_if_a_message_times_out(string message) =>
        AssertUnavailableAsync(message, (EventSearch search, string id) => search.GetAsync(id, "#3", maySign: true, default));

    [Theory]
    [InlineData(nameof(GetHeldEvents), null)]
    [InlineData(nameof(GetGenerationStart), null)]
    [InlineData(nameof(GetEvent), "#1")]
    public Task The_event_list_is_unavailable_if_a_message_times_out(string message, string? text) =>
        AssertUnavailableAsync(
            message, (EventSearch search, string id) => search.PageAsync(id, new(EventFilter.All, text), null, 10, default));

    [Fact]
    public Task Recent_events_are_unavailable_if_their_query_times_out() =>
        AssertUnavailableAsync(nameof(GetGenerationStart), (RecentEvents recent, string id) => recent.ReadAsync(id, default));

    private async Task AssertUnavailableAsync<TService, TReply>(
        string message, Func<TService, string, Task<Result<TReply>>> request)
        where TReply : class
    {
        var stored = await EventsInEveryState.StoreAsync(_node);
        var client = message switch
        {
            nameof(GetEvent) => UnansweredClient.Create<GetEvent>(_node),
            nameof(GetGenerationStart) => UnansweredClient.Create<GetGenerationStart>(_node),
            nameof(GetHeldEvents) => UnansweredClient.Create<GetHeldEvents>(_node),
            nameof(GetSubscription) => UnansweredClient.Create<GetSubscription>(_node),
            nameof(ReplayDeliveredEvent) => UnansweredClient.Create<ReplayDeliveredEvent>(_node),
            nameof(ReplayParkedEvents) => UnansweredClient.Create<ReplayParkedEvents>(_node),
            _ => throw new ArgumentOutOfRangeException(nameof(message)),
        };

        var reply = await request(ActivatorUtilities.CreateInstance<TService>(_node.Services, client), stored.Id);

        Assert.Equal(CommandError.Unavailable, reply.Rejection?.Reason);
        Assert.Matches("timed out|did not respond", reply.Rejection!.Detail);
    }
}
