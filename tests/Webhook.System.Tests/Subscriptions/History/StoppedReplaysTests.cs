using Webhook.Cluster.Clustering;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Domain;
using Webhook.Persistence;

namespace Webhook.Tests.Subscriptions.History;

public sealed class StoppedReplaysTests
{
    public static TheoryData<string> Providers => [.. DatabaseProvider.All];

    [Theory]
    [MemberData(nameof(Providers))]
    public async Task Only_replays_that_nothing_runs_or_has_finished_are_a_problem(string provider)
    {
        using var folder = new TempFolder();
        var database = await AnyDatabase.OpenAsync(provider, folder);
        var clock = TimeProvider.System;
        var table = new ReplayTable(database, clock, Changes.NeverRepeated());
        var tracker = new ReplayTracker(table, client: null!, services: null!, clock);
        tracker.Reserve("own", new ReplayProgress { ReplayId = "own" });
        var peers = new PeerTracker(clock);
        peers.Add(new MemberId("akka.tcp://webhook@peer:4053", 7));
        (string Id, string State, int Uid, int Seconds)[] replays =
        [
            ("finished", "finished", 1, 600), ("former", "stopped", 7, 0), ("gone", "running", 8, 10), ("own", "running", 1, 10),
            ("peer", "running", 7, 10), ("shut-down", "interrupted", 8, 0), ("silent", "running", 7, 600),
            ("stopped", "stopped", 7, 0),
        ];
        var list = new SubscriptionListTable(database);
        foreach (var (id, state, uid, seconds) in replays)
        {
            var at = clock.GetUtcNow().AddSeconds(-seconds).UtcTicks;
            await table.TrySaveAsync(
                new StoredReplay { Subscription = id, Id = id, Generation = 1, State = state, NodeUid = uid, UpdatedAt = at });
            await list.UpsertAsync([new SubscriptionListRow(id, "example.com", "Idle", 0, 0, null, id == "former" ? 2 : 1, 1)]);
        }

        var search = new SubscriptionListSearch(list, replays: new StoppedReplays(database, tracker, peers, clock));

        var rows = await search.PageAsync(new(Problem: "replay_stopped"), after: null, before: null, 10);
        Assert.Equal(["gone", "shut-down", "silent", "stopped"], rows.Select(row => row.Id));
        Assert.Equal(4, (await search.CountProblemsAsync())["replay_stopped"]);
    }
}
