using System.Net;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Dashboard.Docs;

/// <summary><c>/docs</c> as seen by a customer without an API key.</summary>
public sealed class DocsPageTests(KeyedNode keyed, Chromium chromium) : IClassFixture<KeyedNode>, IClassFixture<Chromium>
{
    [Fact]
    public async Task Opens_without_a_key_and_is_accessible_in_both_themes_and_on_a_phone()
    {
        await using var window = await chromium.OpenAsync(keyed.Node.Http.BaseAddress!);
        await window.GoAsync("/docs");
        await window.AssertAccessibleAsync();
        await window.Page.SetViewportSizeAsync(BrowserWindow.Hand, 900);
        await window.Page.EmulateMediaAsync(new() { ColorScheme = ColorScheme.Dark });
        await window.GoAsync("/docs");
        await window.AssertNoSidewaysScrollAsync();
        await window.AssertAccessibleAsync();
        window.AssertQuiet();
    }

    [Fact]
    public async Task Has_a_tab_per_language_remembers_the_selection_and_copies_the_whole_sample()
    {
        await using var window = await chromium.OpenAsync(keyed.Node.Http.BaseAddress!);
        await window.GoAsync("/docs");
        await Expect(window.Page.Locator(".languages label")).ToHaveTextAsync(["Node.js", "Python", "PHP", "C#"]);
        await Expect(window.Page.GetByText("A learning record store (LRS)")).ToBeVisibleAsync();
        await window.Page.GetByText("PHP", new() { Exact = true }).First.ClickAsync();
        await window.Page.ReloadAsync();
        // A timer would reset "Copied" after two seconds, possibly before the test has seen it.
        await window.Page.EvaluateAsync("() => { window.setTimeout = () => 0; }");
        var code = window.Page.Locator("section .code:visible").First;
        var copied = await window.ClipboardAfterAsync(async () =>
        {
            await code.GetByRole(AriaRole.Button).ClickAsync();
            await Expect(code.GetByRole(AriaRole.Button)).ToHaveTextAsync("Copied");
        });
        Assert.Equal(GuideText.Samples("PHP").Single().Code, copied);
        window.AssertQuiet();
    }

    [Fact]
    public async Task Every_internal_link_resolves()
    {
        await using var window = await chromium.OpenAsync(keyed.Node.Http.BaseAddress!);
        await window.GoAsync("/docs");
        var links = await window.Page.EvaluateAsync<string[]>("[...document.links].map(link => link.href).filter(href => href.startsWith(location.origin))");
        Assert.Contains(links, link => link.EndsWith("/docs/lesson.schema.json", StringComparison.Ordinal));
        foreach (var link in links.Select(link => new Uri(link)))
        {
            if (link.Fragment.Length > 0)
            {
                Assert.Equal("/docs", link.AbsolutePath);
                Assert.Equal(1, await window.Page.Locator($"[id='{link.Fragment[1..]}']").CountAsync());
            }
            else
            {
                using var response = await keyed.Node.Http.GetAsync(link);
                Assert.Equal(HttpStatusCode.OK, response.StatusCode);
            }
        }
    }

    [Fact]
    public void Every_button_that_the_guide_names_exists_in_the_portal()
    {
        var pages = string.Concat(Directory
            .GetFiles(
                Repository.PathOf("src", "Webhook.Cluster", "Dashboard", "Subscription"), "*.razor", SearchOption.AllDirectories)
            .Select(File.ReadAllText));
        var named = Regex.Matches(GuideText.All, "(?:[Cc]lick|[Uu]nder) \\*\\*(.+?)\\*\\*").Select(button => button.Groups[1].Value).ToHashSet();
        Assert.Contains("Send test", named);
        Assert.All(named, button => Assert.Contains(button, pages, StringComparison.Ordinal));
    }
}
