using Microsoft.Playwright;
using Webhook.Messages;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

/// <summary>Fields and dialogs that are bound to the URL and its history, over a slow connection.</summary>
[Collection(nameof(Browsers))]
public sealed class UrlFieldTests(DashboardCluster cluster, Chromium chromium) : OnCluster(cluster, chromium)
{
    /// <summary>Delays the page's messages by <c>window.latency</c> milliseconds.</summary>
    private const string SlowConnection = """
        const send = WebSocket.prototype.send;
        WebSocket.prototype.send = function (data) { setTimeout(() => send.call(this, data), window.latency ?? 0); };
        """;

    /// <summary>Slow enough for each keystroke to change the URL, while earlier changes are still in flight.</summary>
    private static readonly LocatorPressSequentiallyOptions Slowly = new() { Delay = 350 };

    private ILocator Search => Window.Page.GetByRole(AriaRole.Searchbox).First;

    private ILocator Events => Window.Page.Locator("table.events tbody tr");

    [Theory]
    [InlineData("Back")]
    [InlineData("Escape")]
    public async Task Dialog_can_be_closed_as_soon_as_it_appears(string key)
    {
        await Customers.CreateAsync($"closed-{key}", Endpoint.UrlOf("well"));
        await OpenAsync($"/subscriptions/closed-{key}");
        await Window.Page.EvaluateAsync("window.latency = 2000");
        await Window.By(AriaRole.Button, "Check my endpoint").ClickAsync();
        await Window.Page.GetByRole(AriaRole.Dialog).WaitForAsync();
        await (key == "Back" ? Window.Page.GoBackAsync() : Window.Page.Keyboard.PressAsync(key));
        await Expect(Window.Page.GetByRole(AriaRole.Dialog)).ToHaveCountAsync(0);
        Assert.EndsWith($"/subscriptions/closed-{key}", Window.Page.Url, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Typed_text_is_kept_and_follows_links_and_the_history()
    {
        await Customers.CreateAsync("typed-1", Endpoint.UrlOf("well"), events: 1);
        await Customers.SendAsync("typed-1", "lesson-2", new User("7", "Al Bo", "al@example.com"));
        await Customers.UntilAsync("typed-1", v => v.GetProperty("delivered").GetInt64() == 2, "both are delivered");
        await OpenAsync("/subscriptions/typed-1");
        await Search.PressSequentiallyAsync("Al Bo ", Slowly);
        await Expect(Events).ToHaveCountAsync(1);
        await Expect(Search).ToHaveValueAsync("Al Bo ");

        // The link still has the previous search text when it is clicked.
        await Search.FillAsync("nobody");
        await Window.By(AriaRole.Link, "Delivered").ClickAsync();
        await Window.SaysAsync("with this status matches “nobody”");
        await Expect(Search).ToHaveValueAsync("nobody");

        await Window.By(AriaRole.Button, "Clear").ClickAsync();
        await Expect(Search).ToBeFocusedAsync();
        await Expect(Events).ToHaveCountAsync(2);
        await Window.Page.GoBackAsync();
        await Expect(Search).ToHaveValueAsync("nobody");
        await Window.SaysAsync("No event matches “nobody”");
        await Window.Page.GoForwardAsync();
        await Expect(Search).ToHaveValueAsync("");
        await Expect(Events).ToHaveCountAsync(2);
        Window.AssertQuiet();
    }

    [Fact]
    public async Task Fields_that_change_within_one_round_trip_all_reach_the_URL()
    {
        await Customers.CreateAsync("typed-2", Endpoint.UrlOf("well"));
        await OpenAsync("/subscriptions/typed-2?from=2020-01-01&to=nonsense");
        await Window.Text("From 1 Jan").ClickAsync();
        await Expect(Window.Labelled("Start date")).ToHaveValueAsync("2020-01-01");
        await Window.Labelled("Start date").PressSequentiallyAsync("02022021", Slowly);
        await Window.Labelled("End date").FillAsync("2022-03-04");
        await Search.FillAsync("a+b & #1");
        await Window.SaysAsync("in this date range matches “a+b & #1”");
        Assert.Equal(
            ["from=2021-02-02", "search=a%2Bb+%26+%231", "to=2022-03-04"],
            new Uri(Window.Page.Url).Query[1..].Split('&').Order(StringComparer.Ordinal));
        await Expect(Window.Labelled("Start date")).ToHaveValueAsync("2021-02-02");
    }

    [Fact]
    public async Task A_search_returns_to_the_first_page_and_a_link_that_clears_the_filters_clears_the_field()
    {
        await Customers.CreateAsync("typed-3", Endpoint.UrlOf("well"));
        await OpenAsync("/subscriptions?after=zzz");
        await Search.PressSequentiallyAsync("typed-3", Slowly);
        await Window.By(AriaRole.Link, "typed-3").WaitForAsync();
        await Search.PressSequentiallyAsync("x");
        await Window.By(AriaRole.Link, "Show all").ClickAsync();
        await Expect(Search).ToHaveValueAsync("");
        await Window.Page.GoBackAsync();
        await Expect(Search).ToHaveValueAsync("typed-3x");
    }

    private async Task OpenAsync(string path)
    {
        await Window.Page.AddInitScriptAsync(SlowConnection);
        await Window.SignInAsync(DashboardCluster.Key);
        await Window.GoAsync(path);
        await Search.WaitForAsync();
        await Window.Page.EvaluateAsync("window.latency = 800");
    }
}
