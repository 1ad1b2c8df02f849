using Microsoft.Playwright;

namespace Webhook.Tests;

/// <summary>The system's own Chromium, driven by Playwright; nothing is downloaded. All tests share one, and have windows of their own.</summary>
public sealed class Chromium : IAsyncLifetime
{
    private const int TimeoutMilliseconds = 30_000;

    /// <summary>Limits opening a window, for which Playwright has no timeout.</summary>
    private static readonly TimeSpan OpenTimeout = TimeSpan.FromMinutes(1);

    /// <summary>The first is the same engine without tabs and toolbars, and opens a window for far less processor time.</summary>
    private static readonly string[] Programs = ["chromium-headless-shell", "chromium"];

    private static readonly Lazy<Task<Running>> Shared = TestRun.Share(StartAsync);

    private IBrowser _browser = null!;

    public async Task InitializeAsync() => _browser = (await Shared.Value).Browser;

    public Task DisposeAsync() => Task.CompletedTask;

    /// <summary>A window of its own, without cookies, at the node at <paramref name="url"/>.</summary>
    public Task<BrowserWindow> OpenAsync(Uri url, int width = BrowserWindow.Desk, ColorScheme theme = ColorScheme.Light) =>
        CreateWindowAsync(url, width, theme).WaitAsync(OpenTimeout);

    private async Task<BrowserWindow> CreateWindowAsync(Uri url, int width, ColorScheme theme)
    {
        var context = await _browser.NewContextAsync(new BrowserNewContextOptions
        {
            BaseURL = url.ToString(),
            ViewportSize = new ViewportSize { Width = width, Height = 900 },
            ColorScheme = theme,
            ReducedMotion = ReducedMotion.Reduce,
        });
        await context.GrantPermissionsAsync(["clipboard-read", "clipboard-write"]);
        context.SetDefaultTimeout(TimeoutMilliseconds);
        return new BrowserWindow(context, await context.NewPageAsync());
    }

    private static async Task<Running> StartAsync()
    {
        var folders = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator);
        var program = Programs.SelectMany(name => folders.Select(folder => Path.Combine(folder, name))).FirstOrDefault(File.Exists)
            ?? throw new FileNotFoundException($"chromium is missing; install the Debian package {Programs[0]}, as ./test does.");

        Assertions.SetDefaultExpectTimeout(TimeoutMilliseconds);
        var playwright = await Playwright.CreateAsync();
        return new Running(playwright, await playwright.Chromium.LaunchAsync(new BrowserTypeLaunchOptions { ExecutablePath = program }));
    }

    private sealed record Running(IPlaywright Playwright, IBrowser Browser) : IAsyncDisposable
    {
        public async ValueTask DisposeAsync()
        {
            await Browser.DisposeAsync();
            Playwright.Dispose();
        }
    }
}
