using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

/// <summary>WebKit copies only during a click. Chromium has no such rule, so these tests check it themselves.</summary>
[Collection(nameof(Browsers))]
public sealed class CopyButtonTests(DashboardCluster cluster, Chromium chromium) : OnCluster(cluster, chromium), IDisposable
{
    private DistantLink Link => field ??= new DistantLink(Cluster.Nodes[0].Setup.Url);

    private ILocator Command => Window.By(AriaRole.Region, "Reproduce the request");

    public void Dispose() => Link.Dispose();

    [Fact]
    public async Task Copy_works_while_the_connection_is_silent()
    {
        await OpenAsync("copy-1");
        await Window.OpenDialogAsync("Settings");
        await Window.By(AriaRole.Button, "Create secret").ClickAsync();
        var secret = await Window.Labelled("New signing secret").TextContentAsync();
        await Link.StallAsync(async () => Assert.Equal(secret, await CopyAsync("Copy secret", "Copied.")));

        // The guard against double clicks must not swallow a second copy.
        await Expect(Window.By(AriaRole.Button, "Copy secret")).ToHaveAttributeAsync("data-repeatable", "");
        await Window.By(AriaRole.Button, "Cancel").ClickAsync();
        await Window.LeaveDialogAsync("Close anyway");

        await Window.OpenDialogAsync("Show event lesson-1");
        var command = await Command.TextContentAsync();
        await Link.StallAsync(async () => Assert.Equal(command, await CopyAsync("Copy command", "may have expired")));
        await Window.ShootAsync("copy-silent", isWhole: false);
        Window.AssertQuiet();
    }

    [Fact]
    public async Task Copying_a_command_starts_during_the_click_and_ends_with_the_renewed_text()
    {
        await OpenAsync("copy-2");
        await Window.OpenDialogAsync("Show event lesson-1");
        var old = await Command.TextContentAsync();
        var shownAt = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        await Eventually.TrueAsync(() => DateTimeOffset.UtcNow.ToUnixTimeSeconds() > shownAt, "the timestamp is outdated");
        // Without timers, the page waits for the renewal however busy the node is.
        await Window.Page.EvaluateAsync("""
            () => {
              window.setTimeout = () => 0;
              const write = navigator.clipboard.write.bind(navigator.clipboard);
              navigator.clipboard.write = items => {
                window.writtenDuring = window.event?.type;
                return write(items);
              };
            }
            """);

        var copied = await CopyAsync("Copy command", "Copied.");

        Assert.Equal("click", await Window.Page.EvaluateAsync<string>("window.writtenDuring"));
        Assert.NotEqual(old, copied);
        Assert.Equal(await Command.TextContentAsync(), copied);
    }

    [Fact]
    public async Task A_blocked_clipboard_is_reported_with_the_text_to_copy()
    {
        await OpenAsync("copy-3");
        await Window.OpenDialogAsync("Show event lesson-1");
        // Pages that are served over plain HTTP have no clipboard.
        await Window.Page.EvaluateAsync("delete Navigator.prototype.clipboard");

        await Window.By(AriaRole.Button, "Copy link").ClickAsync();

        await Expect(Window.Text("is blocked")).ToContainTextAsync("/subscriptions/copy-3?event=lesson-1");
        await Window.ShootAsync("copy-blocked", isWhole: false);
    }

    private Task<string> CopyAsync(string button, string status) => Window.ClipboardAfterAsync(async () =>
    {
        await Window.By(AriaRole.Button, button).ClickAsync();
        await Window.SaysAsync(status);
    });

    private async Task OpenAsync(string id)
    {
        await Customers.CreateAsync(id, Endpoint.UrlOf("well"), events: 1);
        await Window.Page.GotoAsync(Link.Url + await Customers.LinkAsync(id));
        await Window.By(AriaRole.Button, "Open portal").ClickAsync();
    }
}
