using Microsoft.Playwright;
using Webhook.Harness.Nodes;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

public sealed class PageClosingTests(Chromium chromium) : IClassFixture<Chromium>
{
    [Fact]
    public async Task Open_pages_do_not_delay_shutdown_and_reload_after_a_restart()
    {
        using var node = new NodeProcess();
        await node.StartAsync();
        await using var byWebSocket = await chromium.OpenAsync(node.Setup.Url, theme: ColorScheme.Dark);
        await using var byPolling = await chromium.OpenAsync(node.Setup.Url);
        await byPolling.Page.AddInitScriptAsync("delete window.WebSocket; delete window.EventSource;");
        BrowserWindow[] windows = [byWebSocket, byPolling];
        foreach (var window in windows)
        {
            await window.GoAsync("/cluster");
            await window.Page.EvaluateAsync("document.body.dataset.before = 'the restart'");
        }

        node.Terminate();
        Assert.Equal(0, await node.ExitedAsync(TimeSpan.FromSeconds(30)));
        foreach (var window in windows)
        {
            await window.SaysAsync("Connection lost");
            await window.AssertAccessibleAsync();
        }

        await using var next = await LocalNode.ReplaceAsync(node);
        foreach (var window in windows)
        {
            // Blazor waits up to 30 s between its attempts to reconnect.
            await Expect(window.Page.Locator("body[data-before]")).ToHaveCountAsync(0, new() { Timeout = 60_000 });
            await window.SaysAsync(node.ContactPoint);
        }
    }
}
