using System.Collections.Concurrent;
using Deque.AxeCore.Commons;
using Microsoft.Playwright;

namespace Webhook.Tests;

/// <summary>A browser's window that keeps whatever went wrong in it: errors of scripts, of the console, of the content security policy.</summary>
public sealed class BrowserWindow : IAsyncDisposable
{
    /// <summary>Width of a telephone, in CSS pixels.</summary>
    public const int Hand = 390;

    /// <summary>Width of a desk's screen.</summary>
    public const int Desk = 1440;

    /// <summary>What remains of a window of 1280 by 900 pixels at 400 % zoom.</summary>
    public const int ZoomedWidth = 320;

    /// <inheritdoc cref="ZoomedWidth" />
    public const int ZoomedHeight = 225;

    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(15);

    /// <summary>All windows share it.</summary>
    private static readonly SemaphoreSlim Clipboard = new(1);

    private static readonly string Axe = new BundledAxeScriptProvider().GetScript();

    /// <summary>The chart's bars may be narrow, because the date filter does the same job.</summary>
    private const string SeriousViolations = """
        async () => {
          const rules = { 'target-size': { enabled: true } };
          const { violations: found } = await axe.run({ resultTypes: ['violations'], rules });
          const isBar = (rule, node) => rule.id === 'target-size' && document.querySelector(node.target).matches('.daily button');
          const violations = found.map(v => ({ ...v, nodes: v.nodes.filter(n => !isBar(v, n)) })).filter(v => v.nodes.length > 0);
          return violations.filter(v => ['serious', 'critical'].includes(v.impact)).map(v => `${v.id}: ${v.help} at ${v.nodes.map(n => n.html).join(', ')}`);
        }
        """;

    private readonly IBrowserContext _context;
    private readonly ConcurrentQueue<string> _faults = new();

    internal BrowserWindow(IBrowserContext context, IPage page)
    {
        (_context, Page) = (context, page);
        page.Console += (_, message) => Keep(message.Type is "error" or "warning", message.Text);
        page.PageError += (_, error) => Keep(true, error);
    }

    public IPage Page { get; }

    /// <summary>The part that a person on a page looks for by its role and name.</summary>
    public ILocator By(AriaRole role, string name) => Page.GetByRole(role, new PageGetByRoleOptions { Name = name, Exact = true });

    /// <summary>The part that a person on a page looks for by its label.</summary>
    public ILocator Labelled(string label) => Page.GetByLabel(label, new PageGetByLabelOptions { Exact = true });

    public Task UnfoldAsync(string title) => Page.Locator("summary").GetByText(title, new() { Exact = true }).ClickAsync();

    /// <summary>Finds text on the screen, without its copy for screen readers.</summary>
    public ILocator Text(string text) => Page.GetByText(text).And(Page.Locator(":not([aria-live])"));

    /// <summary>Waits until the page says this somewhere.</summary>
    public Task SaysAsync(string text) => Assertions.Expect(Text(text).First).ToBeVisibleAsync();

    /// <summary>Goes to a page of the dashboard and waits until it is live.</summary>
    public async Task GoAsync(string path)
    {
        await Page.GotoAsync(path);
        await Page.Locator("h1").First.WaitForAsync();
        await Assertions.Expect(Page.GetByRole(AriaRole.Progressbar)).ToHaveCountAsync(0);
    }

    /// <summary>Selects a tab of the subscription page.</summary>
    public async Task OpenTabAsync(string title)
    {
        var tab = By(AriaRole.Navigation, "Subscription").GetByRole(AriaRole.Link, new LocatorGetByRoleOptions { Name = title });
        await tab.ClickAsync();
        await Assertions.Expect(tab).ToHaveAttributeAsync("aria-current", "page");
    }

    /// <summary>A menu stays open until its last action has ended. Until then, a click on its button would close it.</summary>
    public async Task OpenMenuAsync(string name)
    {
        var button = By(AriaRole.Button, name);
        await Assertions.Expect(button).ToHaveAttributeAsync("aria-expanded", "false");
        await button.ClickAsync();
    }

    /// <summary>Presses a button and waits until its dialog has taken the focus.</summary>
    public async Task OpenDialogAsync(string button)
    {
        await By(AriaRole.Button, button).First.ClickAsync();
        await WaitForDialogAsync();
    }

    /// <summary>Waits until a dialog has taken the focus.</summary>
    public Task WaitForDialogAsync() => Page.Locator("[role=dialog]:focus-within").WaitForAsync();

    /// <summary>
    /// Presses a button of the open dialog and waits until that is gone: it takes a moment, and its buttons have names that
    /// others have, too.
    /// </summary>
    public async Task LeaveDialogAsync(string button)
    {
        await Page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new LocatorGetByRoleOptions { Name = button, Exact = true }).ClickAsync();
        await Assertions.Expect(Page.GetByRole(AriaRole.Dialog)).ToHaveCountAsync(0);
    }

    /// <summary>What is on the clipboard after <paramref name="copy"/>.</summary>
    public async Task<string> ClipboardAfterAsync(Func<Task> copy)
    {
        await Clipboard.WaitAsync();
        try
        {
            await copy();
            return await Page.EvaluateAsync<string>("navigator.clipboard.readText()");
        }
        finally
        {
            Clipboard.Release();
        }
    }

    /// <summary>Signs in with a key of role operator.</summary>
    public async Task SignInAsync(string key)
    {
        await Page.GotoAsync("/");
        await Labelled("API key").FillAsync(key);
        await By(AriaRole.Button, "Sign in").ClickAsync();
        await By(AriaRole.Heading, "Overview").WaitForAsync();
    }

    /// <summary>Opens a customer's portal link, and waits for the subscription's page.</summary>
    public async Task OpenPortalAsync(string link)
    {
        await Page.GotoAsync(link);
        await By(AriaRole.Button, "Open portal").ClickAsync();
        await By(AriaRole.Button, "Settings").WaitForAsync();
    }

    /// <summary>Fails when the browser complained of anything so far.</summary>
    public void AssertQuiet() => Assert.True(_faults.IsEmpty, string.Join('\n', _faults));

    /// <summary>Fails if the page has a password input, in which a browser would offer the saved API key.</summary>
    public Task AssertNoLoginAsync() =>
        Assertions.Expect(Page.Locator("input[type=password], [autocomplete$=password]")).ToHaveCountAsync(0);

    /// <summary>Fails when the page stays wider than the window, to which it may have to fit itself first.</summary>
    public Task AssertNoSidewaysScrollAsync(int seconds = 5) => Eventually.TrueAsync(
        () => Page.EvaluateAsync<bool>("document.documentElement.scrollWidth <= document.documentElement.clientWidth"),
        $"{Page.Url} fits into its window",
        seconds);

    /// <summary>Fails when axe finds something by which people are hindered seriously, once nothing on the page fades or moves.</summary>
    public async Task AssertAccessibleAsync()
    {
        // Loading axe is slow, and a transition can start meanwhile.
        await Page.EvaluateAsync(Axe);
        await Eventually.TrueAsync(
            () => Page.EvaluateAsync<bool>(
                "document.getAnimations().every(a => a.playState !== 'running' || a.effect.getComputedTiming().endTime === Infinity)"),
            $"{Page.Url} is at rest");
        var found = await Page.EvaluateAsync<string[]>(SeriousViolations);
        Assert.True(found.Length == 0, $"{Page.Url}: {string.Join("; ", found)}");
    }

    /// <summary>Keeps a picture in the folder that <c>WRITE_SCREENSHOTS</c> names.</summary>
    public async Task ShootAsync(string name, bool isWhole = true)
    {
        if (Environment.GetEnvironmentVariable("WRITE_SCREENSHOTS") is { Length: > 0 } folder)
        {
            await Page.ScreenshotAsync(new PageScreenshotOptions { Path = Path.Combine(folder, $"{name}.png"), FullPage = isWhole });
        }
    }

    /// <summary>Playwright has no timeout for closing, and can wait forever. An abandoned window ends with the browser.</summary>
    public async ValueTask DisposeAsync()
    {
        try
        {
            await _context.DisposeAsync().AsTask().WaitAsync(CloseTimeout);
        }
        catch (TimeoutException)
        {
            await Console.Error.WriteLineAsync($"The browser did not close {Page.Url}; continuing with that window open");
        }
    }

    private void Keep(bool isFault, string text)
    {
        if (isFault)
        {
            _faults.Enqueue(text);
        }
    }
}
