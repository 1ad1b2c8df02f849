using Microsoft.Playwright;
using Webhook.Harness.Nodes;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

public sealed class PageClosingTests(Chromium chromium) : IClassFixture<Chromium>
{
    /// <summary>A reload removes the mark.</summary>
    private const string MarkedPage = "body[data-before]";

    private const string Transport = "**/_blazor?id=*";

    [Fact]
    public async Task Open_pages_do_not_delay_shutdown_and_reload_after_a_restart()
    {
        using var node = new NodeProcess();
        await node.StartAsync();
        await using var byWebSocket = await chromium.OpenAsync(node.Setup.Url, theme: ColorScheme.Dark);
        await ShowMarkedPageAsync(byWebSocket);
        await using var byPolling = await OpenPollingPageAsync(node);
        BrowserWindow[] windows = [byWebSocket, byPolling];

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
            await Expect(window.Page.Locator(MarkedPage)).ToHaveCountAsync(0, new() { Timeout = 60_000 });
            await window.SaysAsync(node.ContactPoint);
        }
    }

    [Fact]
    public async Task A_page_reloads_if_its_reconnection_breaks_off_but_not_while_it_keeps_trying()
    {
        using var node = new NodeProcess();
        await node.StartAsync();
        await using var trying = await OpenPollingPageAsync(node);
        await using var brokenOff = await OpenPollingPageAsync(node);
        await trying.Page.RouteAsync("**/_blazor/negotiate*", route => route.AbortAsync());
        await LosePollAsync(trying);
        await trying.SaysAsync("Connection lost");

        await brokenOff.Page.RouteAsync(Transport, route =>
            route.Request.PostDataBuffer.AsSpan().IndexOf("ConnectCircuit"u8) >= 0 ? route.AbortAsync() : route.FallbackAsync());
        await LosePollAsync(brokenOff);
        await brokenOff.SaysAsync("Connection lost");

        await Expect(brokenOff.Page.Locator(MarkedPage)).ToHaveCountAsync(0, new() { Timeout = 90_000 });
        await brokenOff.SaysAsync(node.ContactPoint);
        await Expect(trying.Page.Locator(MarkedPage)).ToHaveCountAsync(1);
    }

    private static async Task LosePollAsync(BrowserWindow window)
    {
        var polls = 0;
        await window.Page.RouteAsync(Transport, route =>
            route.Request.Method == "GET" && Interlocked.Increment(ref polls) == 1 ? route.AbortAsync() : route.FallbackAsync());
    }

    private static async Task ShowMarkedPageAsync(BrowserWindow window)
    {
        await window.GoAsync("/cluster");
        await window.Page.EvaluateAsync("document.body.dataset.before = 'the reload'");
    }

    private async Task<BrowserWindow> OpenPollingPageAsync(NodeProcess node)
    {
        var window = await chromium.OpenAsync(node.Setup.Url);
        await window.Page.AddInitScriptAsync("delete window.WebSocket; delete window.EventSource;");
        await ShowMarkedPageAsync(window);
        return window;
    }
}
