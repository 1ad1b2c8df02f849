using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.Playwright;

namespace Webhook.Tests.Browser;

/// <summary>Verifies that the page checks used by the other browser tests can actually fail.</summary>
public sealed class ChromiumTests(Chromium chromium) : IClassFixture<Chromium>
{
    [Fact]
    public async Task A_page_that_is_too_wide_unreadable_or_broken_is_noticed()
    {
        await using var window = await chromium.OpenAsync(new Uri("http://127.0.0.1"), BrowserWindow.Hand);
        await window.Page.SetContentAsync("<html lang='en'><title>good</title><main><h1>Good</h1></main></html>");
        window.AssertQuiet();
        await window.AssertNoSidewaysScrollAsync();
        await window.AssertAccessibleAsync();
        await window.Page.SetContentAsync("""
            <html lang='en'><title>small</title><style>button { width: 12px; height: 12px; padding: 0; }</style>
            <main><h1>Small</h1><button aria-label='Yes'></button><button aria-label='No'></button></main></html>
            """);
        var tooSmall = await Assert.ThrowsAnyAsync<Xunit.Sdk.XunitException>(window.AssertAccessibleAsync);
        Assert.Contains("target-size", tooSmall.Message, StringComparison.Ordinal);
        await window.Page.SetContentAsync("<html><main style='width:800px'><button></button><script>throw new Error('broken')</script></main></html>");
        Assert.ThrowsAny<Xunit.Sdk.XunitException>(window.AssertQuiet);
        await Assert.ThrowsAsync<TimeoutException>(() => window.AssertNoSidewaysScrollAsync(seconds: 1));
        await Assert.ThrowsAnyAsync<Xunit.Sdk.XunitException>(window.AssertAccessibleAsync);
    }

    [Fact]
    public async Task A_window_that_never_closes_does_not_hold_up_the_run()
    {
        await using var window = await chromium.OpenAsync(new Uri("http://127.0.0.1"));
        var stuck = new BrowserWindow(DispatchProxy.Create<IBrowserContext, StuckContext>(), window.Page);

        await stuck.DisposeAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(30));
    }

    [SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives a class from this one.")]
    private class StuckContext : DispatchProxy
    {
        protected override object Invoke(MethodInfo? targetMethod, object?[]? args) =>
            new ValueTask(new TaskCompletionSource().Task);
    }
}
