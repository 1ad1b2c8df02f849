namespace Webhook.Tests.Browser;

[Collection(nameof(Browsers))]
public sealed class AnnouncementLifetimeTests(DashboardCluster cluster, Chromium chromium) : OnCluster(cluster, chromium)
{
    /// <summary>Announces the page's heading, and returns how many milliseconds that message stays in the live region.</summary>
    private const string MeasureLifetime = """
        () => new Promise(resolve => {
          let addedAt;
          new MutationObserver(([{ addedNodes }]) => {
            if (addedNodes.length > 0) addedAt = performance.now();
            else resolve(performance.now() - addedAt);
          }).observe(document.getElementById('announcements'), { childList: true });
          announce(document.querySelector('h1'));
        })
        """;

    [Fact]
    public async Task A_message_outlasts_a_browser_that_stalls_for_five_seconds_and_is_then_removed()
    {
        await Window.SignInAsync(DashboardCluster.Key);

        var lifetime = await Window.Page.EvaluateAsync<double>(MeasureLifetime).WaitAsync(TimeSpan.FromSeconds(30));

        Assert.True(lifetime > 5_000, $"The message was removed after {lifetime} ms.");
    }
}
