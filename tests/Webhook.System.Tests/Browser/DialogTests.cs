using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

/// <summary>The replay dialog asks the browser to parse dates, which lets these tests delay or break its loading.</summary>
[Collection(nameof(Browsers))]
public sealed class DialogTests(DashboardCluster cluster, Chromium chromium) : OnCluster(cluster, chromium)
{
    private const string Replay = "Replay time range …";

    [Fact]
    public async Task The_page_keeps_working_after_a_dialog_is_closed_while_it_is_loading()
    {
        await OpenAsync("dialog-1");
        // The first call finds the time zone; the second precedes the count.
        await Window.Page.EvaluateAsync("""
            () => {
              const parse = Date.parse;
              let calls = 0;
              Date.parse = text => ++calls === 2 ? new Promise(resolve => { window.release = () => resolve(parse(text)); }) : parse(text);
            }
            """);
        await Window.OpenDialogAsync(Replay);
        await Eventually.TrueAsync(() => Window.Page.EvaluateAsync<bool>("'release' in window"), "the dialog is loading");
        await Window.LeaveDialogAsync("Cancel");
        await Window.Page.EvaluateAsync("release()");

        await Window.OpenDialogAsync(Replay);
        await Window.SaysAsync("No events to replay");
        Window.AssertQuiet();
    }

    [Fact]
    public async Task A_page_that_has_crashed_says_so_and_can_be_reloaded()
    {
        await OpenAsync("dialog-2");
        var reload = Window.By(AriaRole.Button, "Reload");
        await Expect(reload).ToBeHiddenAsync();
        await Window.Page.EvaluateAsync("() => { Date.parse = () => { throw new Error('broken'); }; }");
        await Window.By(AriaRole.Button, Replay).ClickAsync();
        await Window.SaysAsync("stopped updating");
        await Window.AssertAccessibleAsync();
        await Window.ShootAsync("crashed", isWhole: false);

        await reload.ClickAsync();
        await Expect(Window.Page.GetByRole(AriaRole.Dialog)).ToHaveCountAsync(0);
        await Expect(reload).ToBeHiddenAsync();
        await Window.OpenDialogAsync(Replay);
        await Window.SaysAsync("No events to replay");
    }

    private async Task OpenAsync(string id)
    {
        await Customers.CreateAsync(id, Endpoint.UrlOf("well"));
        await Window.SignInAsync(DashboardCluster.Key);
        await Window.GoAsync($"/subscriptions/{id}");
    }
}
