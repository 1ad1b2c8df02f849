using Webhook.Harness.Nodes;
using Webhook.Messages;

namespace Webhook.Tests.Clustering;

/// <summary>The main job on a cluster: three nodes in this process share one SQLite file, and a sender uses remoting.</summary>
public sealed class ThreeNodeDeliveryTests : IAsyncLifetime, IDisposable
{
    private const string Authorization = "Bearer of-this-test";

    private readonly TempFolder _folder = new();
    private List<LocalNode> _nodes = [];

    public async Task InitializeAsync()
    {
        var setups = Enumerable.Range(0, 3).Select(_ => new NodeSetup { Database = NodeDatabase.Sqlite(_folder.File) }).ToList();
        var seeds = setups.ConvertAll(setup => setup.ContactPoint);
        _nodes = setups.ConvertAll(setup => new LocalNode(setup with { SeedNodes = seeds, Settings = ["--Webhook:Delivery:Interval=00:00:01"] }));
        await _nodes[0].StartAsync();
        await Task.WhenAll(_nodes[1..].Select(node => node.StartAsync()));
        await Eventually.TrueAsync(() => _nodes[0].HasMembersAsync(3), "three members are up", seconds: 60);
    }

    public Task DisposeAsync() => Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Lessons_arrive_in_order_and_a_suspended_subscription_resumes_on_another_node_with_new_data()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var sender = LessonEventSender.Connect(new LessonEventSenderOptions { ContactPoints = _nodes.ConvertAll(node => node.ContactPoint) });
        var owners = new Dictionary<string, string>();
        foreach (var id in Enumerable.Range(0, 12).Select(i => $"customer-{i}"))
        {
            // A member gets shards only once its region has registered, which a request through that member waits for.
            var member = _nodes[owners.Count % _nodes.Count];
            await member.CreateSubscriptionAsync(id, endpoint.UrlOf(id), authorization: Authorization);
            await SendAsync(id, "event-1");
            owners[id] = await ReadAsync(id, "node");
        }

        Assert.Equal(_nodes.Select(node => node.ContactPoint).Order(), owners.Values.Distinct().Order());
        await Eventually.TrueAsync(() => endpoint.Distinct == owners.Count, "every first event has arrived");

        var failing = owners.First(owner => owner.Value == _nodes[2].ContactPoint).Key;
        endpoint.Answer = post => post.Subscription == failing ? 500 : 200;
        await Task.WhenAll(owners.Keys.Select(id => SendAsync(id, "event-2")));
        await Eventually.TrueAsync(async () => await ReadAsync(failing, "phase") == "Suspended", "the retries are used up");

        endpoint.Answer = _ => 200;
        await _nodes[2].StopAsync();
        await Eventually.TrueAsync(() => _nodes[0].HasMembersAsync(2), "the node has left");
        Assert.Equal("Suspended", await ReadAsync(failing, "phase"));
        Assert.False(endpoint.Has(failing, "event-2"));

        await Task.WhenAll(owners.Keys.Select(id => SendAsync(id, "event-3")));
        await Eventually.TrueAsync(() => endpoint.Distinct == 3 * owners.Count, "every event has arrived");
        Assert.All(owners.Keys, id => Assert.Equal(["event-1", "event-2", "event-3"], endpoint.OrderOf(id)));
        Assert.All(endpoint.All, post => Assert.Equal(Authorization, post.Headers["Authorization"]));

        async Task SendAsync(string id, string eventId) => Assert.True(await sender.SendAsync(Lessons.Sample(id, eventId)) is Accepted or Duplicate);

        async Task<string> ReadAsync(string id, string field) => (await _nodes[0].ReadSubscriptionAsync(id)).GetProperty(field).GetString()!;
    }
}
