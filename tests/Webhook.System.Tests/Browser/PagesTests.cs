using Microsoft.Playwright;
using Webhook.Messages;

namespace Webhook.Tests.Browser;

/// <summary>Every page in both themes, at desktop and phone widths.</summary>
[Collection(nameof(Browsers))]
public sealed class PagesTests(DashboardCluster cluster, Chromium chromium) : IClassFixture<Chromium>
{
    private static readonly (string Name, string Path)[] Pages =
        [("overview", "/"), ("subscriptions", "/subscriptions"), ("learners", "/learners"), ("cluster", "/cluster"), ("audit", "/audit"),
            ("healthy", "/subscriptions/shown-well"), ("attempts", "/subscriptions/customer-1?tab=attempts"), ("subscription", "/subscriptions/customer-1")];

    [Theory]
    [InlineData(ColorScheme.Light)]
    [InlineData(ColorScheme.Dark)]
    public async Task Each_page_is_accessible_fits_a_phone_and_logs_no_browser_errors(ColorScheme theme)
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync(Customers.AnswerOf);
        var customers = new Customers(cluster.Nodes[0]);
        await customers.CreateAsync("customer-1", endpoint.UrlOf("locked"), events: 3);
        await customers.CreateAsync("shown-refuses", endpoint.UrlOf("refuses"), events: 1);
        await customers.CreateAsync("shown-well", endpoint.UrlOf("well"), events: 4);
        await customers.UntilAsync("customer-1", v => v.GetProperty("phase").GetString() is "Waiting" or "Suspended", "it failed");
        await using var window = await chromium.OpenAsync(cluster.Nodes[0].Setup.Url, BrowserWindow.Desk, theme);
        foreach (var path in new[] { "/sign-in", "/link" })
        {
            await window.Page.GotoAsync(path);
            await window.AssertAccessibleAsync();
        }

        await window.SignInAsync(DashboardCluster.Key);
        foreach (var (name, path) in Pages)
        {
            await window.GoAsync(path);
            await window.AssertNoLoginAsync();
            await window.AssertAccessibleAsync();
            await window.ShootAsync($"{name}-{theme}-{BrowserWindow.Desk}");
            await window.Page.SetViewportSizeAsync(BrowserWindow.Hand, 900);
            await window.AssertNoSidewaysScrollAsync();
            await window.ShootAsync($"{name}-{theme}-{BrowserWindow.Hand}");
            await window.Page.SetViewportSizeAsync(320, 900);
            await window.AssertNoSidewaysScrollAsync();
            await window.Page.SetViewportSizeAsync(BrowserWindow.Desk, 900);
        }

        await customers.WaitForPhaseAsync(window, "customer-1", "Suspended");
        await window.ShootAsync($"first-screen-{theme}", isWhole: false);
        window.AssertQuiet();
    }

    [Fact]
    public async Task Long_text_widens_no_page_and_no_dialog()
    {
        var (id, word) = ("long" + new string('w', 120), new string('W', 120));
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => new Reply(500, word));
        var customers = new Customers(cluster.Nodes[0]);
        await customers.CreateAsync(id, endpoint.UrlOf(word));
        await customers.SendAsync(id, word, new User(word, word, $"{word}@example.com"), title: $"{word} {word}");
        await customers.UntilAsync(id, v => v.GetProperty("phase").GetString() is "Waiting" or "Suspended", "it failed");
        await using var window = await chromium.OpenAsync(cluster.Nodes[0].Setup.Url);
        await window.SignInAsync(DashboardCluster.Key);
        foreach (var path in new[] { "/", $"/subscriptions?search={id}", $"/audit?subscription={id}", "/audit", $"/subscriptions/{id}" })
        {
            await window.GoAsync(path);
            foreach (var width in new[] { BrowserWindow.Desk, 768, BrowserWindow.Hand })
            {
                await window.Page.SetViewportSizeAsync(width, 900);
                await window.AssertNoSidewaysScrollAsync();
            }
        }

        await window.OpenDialogAsync($"Show event {word}");
        await window.SaysAsync("Reproduce the request");
        Assert.True(await window.Page.EvaluateAsync<bool>(
            "[...document.querySelectorAll('.mud-dialog, .mud-dialog-content')].every(box => box.scrollWidth <= box.clientWidth)"));
    }
}
