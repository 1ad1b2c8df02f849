using System.Text.Json;
using Microsoft.AspNetCore.Authentication.Cookies;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Microsoft.Playwright;
using Webhook.Cluster.Security;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

[Collection(nameof(Browsers))]
public sealed class SessionExpiryWarningTests(DashboardCluster cluster, Chromium chromium) : OnCluster(cluster, chromium)
{
    /// <summary>Returns null if the control and its focus ring are clear. The skip link is in front of the warning.</summary>
    private const string DescribeCoveredControl = """
        () => {
          const focused = document.activeElement;
          // The brand is at the very top of the page, where its ring has no room even without the warning.
          const ring = focused.matches('.brand') ? 0 : 4;
          const { bottom } = document.querySelector('.session-end').getBoundingClientRect();
          const overlap = bottom - (focused.getBoundingClientRect().top - ring);
          if (overlap < 1 || focused.matches('.skip')) return null;
          return `The warning covers ${overlap} px of the focus ring and ${focused.outerHTML.slice(0, 200)}`;
        }
        """;

    /// <summary>The warning appears five minutes before the end, which leaves time to get into position.</summary>
    private static readonly TimeSpan ShortlyBeforeWarning = TimeSpan.FromMinutes(5) + TimeSpan.FromSeconds(4);

    private ILocator StaySignedIn => Window.By(AriaRole.Button, "Stay signed in");

    [Fact]
    [Trait("Category", "Gate")]
    public async Task A_customer_who_is_typing_in_Settings_hears_the_warning_and_extends_the_session_by_keyboard()
    {
        await Customers.CreateAsync("expiring-1", Endpoint.UrlOf("well"));
        var listener = await Listener.StartAsync(Window);
        await Window.OpenPortalAsync(await Customers.LinkAsync("expiring-1"));
        await Window.By(AriaRole.Switch, "Live updates").UncheckAsync();
        await Window.SaysAsync("Live updates are off");
        await ShortenSessionAsync(ShortlyBeforeWarning);
        await Window.OpenDialogAsync("Settings");
        await Window.Labelled("Callback URL").FillAsync("https://example.com/half");

        await listener.HearAsync("expires in 5 minutes");
        await Expect(Window.Labelled("Callback URL")).ToBeFocusedAsync();
        await Window.AssertAccessibleAsync();
        await Window.ShootAsync("session-expiry", isWhole: false);
        await Window.Page.Keyboard.PressAsync("Shift+Tab");
        await Expect(Window.Labelled("Name")).ToBeFocusedAsync();
        await Window.Page.Keyboard.PressAsync("Shift+Tab");
        await Expect(StaySignedIn.And(Window.Page.Locator("[role=dialog] *"))).ToBeFocusedAsync();
        await Window.Page.RunAndWaitForResponseAsync(() => Window.Page.Keyboard.PressAsync("Enter"), "**/_blazor/negotiate*");

        await Expect(Window.Labelled("Callback URL")).ToHaveValueAsync("https://example.com/half");
        await Expect(StaySignedIn).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task The_warning_is_spoken_once_and_hides_no_focused_control()
    {
        await Customers.CreateAsync("expiring-2", Endpoint.UrlOf("well"), events: 10);
        var listener = await Listener.StartAsync(Window);
        await Window.Page.SetViewportSizeAsync(320, 400);
        await Window.OpenPortalAsync(await Customers.LinkAsync("expiring-2"));
        await ShortenSessionAsync(TimeSpan.FromMinutes(4) + TimeSpan.FromSeconds(8));
        await listener.HearAsync("expires in");

        await Window.By(AriaRole.Button, "Show event lesson-1").FocusAsync();
        while (!await StaySignedIn.EvaluateAsync<bool>("button => button === document.activeElement"))
        {
            var covered = await Window.Page.EvaluateAsync<string?>(DescribeCoveredControl);
            Assert.True(covered is null, covered);
            await Window.Page.Keyboard.PressAsync("Shift+Tab");
        }

        await Window.SaysAsync("expires in 4 minutes");
        await Window.OpenDialogAsync("Send test");
        Assert.DoesNotContain("expires", await listener.HearAsync("Test delivered"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task At_400_percent_zoom_the_warning_stays_in_view_in_a_dialog_and_hides_no_focused_control()
    {
        await Customers.CreateAsync("expiring-3", Endpoint.UrlOf("well"));
        await Window.Page.SetViewportSizeAsync(BrowserWindow.ZoomedWidth, BrowserWindow.ZoomedHeight);
        await Window.OpenPortalAsync(await Customers.LinkAsync("expiring-3"));
        await ShortenSessionAsync(TimeSpan.FromMinutes(4));
        await Window.SaysAsync("expires in");
        await Window.OpenDialogAsync("Settings");

        await TabWalk.AssertCompleteAsync(Window.Page, "Settings");

        await Window.By(AriaRole.Button, "Save").FocusAsync();
        await Expect(StaySignedIn).ToBeInViewportAsync(new() { Ratio = 0.9f });
    }

    [Fact]
    public async Task A_link_of_one_minute_has_a_way_back_and_no_warning_until_its_session_ends_without_an_extension()
    {
        const string ReturnUrl = "https://app.example.com/settings?tab=webhooks&team=7";
        await Customers.CreateAsync("expiring-4", Endpoint.UrlOf("well"));
        using var response = await Cluster.Nodes[0].Api.PostAsJsonAsync(
            "/v1/subscriptions/expiring-4/link", new { valid_for = "1m", return_url = ReturnUrl, actor = "<b>ann</b>" });
        var link = new Uri((await response.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("link").GetString()!);
        await Window.OpenPortalAsync(link.PathAndQuery + link.Fragment);

        await Expect(Window.By(AriaRole.Link, "Back to app.example.com")).ToHaveAttributeAsync("href", ReturnUrl);
        await Window.OpenDialogAsync("Send test");
        await Customers.ChangedAsync("expiring-4", "test", by: "customer's link (<b>ann</b>)");
        await Expect(Window.Page.Locator(".session-end")).ToHaveCountAsync(0);

        await ShortenSessionAsync(TimeSpan.FromMinutes(4), expiresLink: true);
        await Window.SaysAsync("link has expired");
        await Expect(StaySignedIn).ToHaveCountAsync(0);
        await Window.AssertAccessibleAsync();
        await Window.ShootAsync("portal-return", isWhole: false);
    }

    /// <summary>Rewrites the session's cookie as if most of its hour had passed, and reloads the page.</summary>
    private async Task ShortenSessionAsync(TimeSpan remaining, bool expiresLink = false)
    {
        var options = Cluster.Nodes[0].Services.GetRequiredService<IOptionsMonitor<CookieAuthenticationOptions>>()
            .Get(Session.SchemeName);
        var cookie = (await Window.Page.Context.CookiesAsync()).Single(cookie => cookie.Name == options.Cookie.Name);
        var ticket = options.TicketDataFormat.Unprotect(cookie.Value)!;
        var session = ticket.Principal.Identities.Single();
        var expiry = Session.ExpiryClaim(DateTimeOffset.UtcNow + remaining);
        session.RemoveClaim(session.FindFirst(expiry.Type));
        session.AddClaim(expiry);
        if (expiresLink)
        {
            session.RemoveClaim(session.FindFirst("link_end"));
            session.AddClaim(Session.TimeClaim("link_end", DateTimeOffset.UtcNow.AddMinutes(-1)));
        }

        var value = options.TicketDataFormat.Protect(ticket);
        await Window.Page.Context.AddCookiesAsync(
            [new() { Name = cookie.Name, Value = value, Domain = cookie.Domain, Path = cookie.Path }]);
        await Window.Page.ReloadAsync();
    }
}
