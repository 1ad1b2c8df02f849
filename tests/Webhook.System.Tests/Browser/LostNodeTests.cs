using Webhook.Harness.Nodes;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

public sealed class LostNodeTests(Chromium chromium) : IClassFixture<Chromium>
{
    private const int FailoverMilliseconds = 90_000;

    [Fact]
    public async Task The_overview_names_a_killed_node_until_it_is_back_but_not_a_node_that_has_left()
    {
        var database = await new SharedPostgres().NewDatabaseAsync();
        var setup = new NodeSetup { Database = database, OperatorKey = KeyedNode.OperatorKey };
        await using var survivor = new LocalNode(setup);
        await survivor.StartAsync();
        using var victim = new NodeProcess(Peer());
        await victim.StartAsync();
        await using var window = await chromium.OpenAsync(setup.Url);
        await window.SignInAsync(KeyedNode.OperatorKey);
        await window.SaysAsync("All nodes are healthy");
        var lost = $"{victim.ContactPoint} was lost";

        victim.Kill();

        await Expect(window.Text(lost)).ToBeVisibleAsync(new() { Timeout = FailoverMilliseconds });
        await Expect(window.Text("All nodes are healthy")).ToHaveCountAsync(0);
        await window.AssertAccessibleAsync();
        await window.ShootAsync("overview-lost-node");
        await window.GoAsync("/cluster");
        await Expect(window.Page.Locator(".lead.tone-warn")).ToContainTextAsync(lost);
        await window.ShootAsync("cluster-lost-node");

        // A node that joins later learns of the loss from the survivor.
        await using var later = new LocalNode(Peer());
        await later.StartAsync();
        await window.GoAsync(later.Setup.Url.ToString());
        await window.SaysAsync(lost);

        await victim.StartAsync();
        await window.SaysAsync("All nodes are healthy");
        victim.Terminate();
        await victim.ExitedAsync();
        await Eventually.TrueAsync(() => later.HasMembersAsync(2), "the node has left", seconds: 60);
        await window.GoAsync(setup.Url.ToString());
        await window.SaysAsync("All nodes are healthy");

        NodeSetup Peer() => new() { Database = database, OperatorKey = KeyedNode.OperatorKey, SeedNodes = [setup.ContactPoint] };
    }
}
