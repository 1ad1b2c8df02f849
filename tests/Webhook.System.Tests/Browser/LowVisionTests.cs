using Microsoft.Playwright;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Dashboard.Cluster;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

/// <summary>Zoom, large fonts and forced colours. <see cref="KeyboardTests"/> goes through every dialog at 400 % zoom.</summary>
[Collection(nameof(Browsers))]
public sealed class LowVisionTests(DashboardCluster cluster, Chromium chromium) : OnCluster(cluster, chromium)
{
    private const string ShownHeight = """
        content => {
          content.scrollIntoView();
          const column = Array.from({ length: innerHeight }, (_, y) => document.elementFromPoint(innerWidth / 2, y));
          return column.filter(element => content.contains(element)).length;
        }
        """;

    [Fact]
    public async Task At_400_percent_zoom_a_dialogs_content_can_fill_most_of_the_window()
    {
        await Window.Page.SetViewportSizeAsync(BrowserWindow.ZoomedWidth, BrowserWindow.ZoomedHeight);
        await OpenPortalAsync("vision-zoom");
        await Window.OpenDialogAsync("Settings");

        // The dialog grows while it opens.
        await Eventually.TrueAsync(
            async () => await Window.Page.Locator(".mud-dialog-content").EvaluateAsync<int>(ShownHeight) > 180,
            "the content fills over 180 of 225 pixels");
    }

    [Theory]
    [InlineData(568)]
    [InlineData(BrowserWindow.ZoomedHeight)]
    public async Task In_a_narrow_window_the_error_of_a_save_takes_few_lines_and_the_marked_field_is_in_view(int height)
    {
        await Window.Page.SetViewportSizeAsync(BrowserWindow.ZoomedWidth, height);
        await OpenPortalAsync($"vision-error-{height}");
        await Window.OpenDialogAsync("Settings");
        await Window.Labelled("Callback URL").FillAsync("wrong");

        await Window.By(AriaRole.Button, "Save").ClickAsync();

        Assert.InRange((await Window.Text("Not saved.").BoundingBoxAsync())!.Height, 1, 100);
        await Expect(Window.Labelled("Callback URL")).ToBeInViewportAsync(new() { Ratio = 0.99f });
    }

    /// <summary>On a busy node, the footer's message and the call to show the field can arrive in one WebSocket frame.</summary>
    [Theory]
    [InlineData("together", "message.parentNode.insertBefore(message, message.nextSibling)")]
    [InlineData("typing", "document.querySelector('.mud-dialog input[type=url]').focus({ preventScroll: true })")]
    public async Task At_400_percent_zoom_the_footers_message_leaves_the_marked_field_in_view(string name, string justBefore)
    {
        await Window.Page.SetViewportSizeAsync(BrowserWindow.ZoomedWidth, BrowserWindow.ZoomedHeight);
        await OpenPortalAsync($"vision-error-{name}");
        await Window.OpenDialogAsync("Settings");
        await Window.Labelled("Callback URL").FillAsync("wrong");
        await Window.Page.EvaluateAsync($$"""
            () => {
              const original = window.focusError;
              window.focusError = (...parameters) => {
                const message = document.querySelector('.mud-dialog-actions > .mud-alert');
                {{justBefore}};
                return original(...parameters);
              };
            }
            """);

        await Window.By(AriaRole.Button, "Save").ClickAsync();

        await Window.Text("Not saved.").WaitForAsync();
        await Expect(Window.Labelled("Callback URL")).ToBeInViewportAsync(new() { Ratio = 0.99f });
    }

    [Fact]
    public async Task At_400_percent_zoom_a_warning_in_the_footer_is_scrolled_into_view()
    {
        await Window.Page.SetViewportSizeAsync(BrowserWindow.ZoomedWidth, BrowserWindow.ZoomedHeight);
        await OpenPortalAsync("vision-conflict");
        await Window.OpenDialogAsync("Settings");
        await Window.Labelled("Callback URL").FillAsync(Endpoint.UrlOf("mine"));
        var change = new { callback_url = Endpoint.UrlOf("theirs") };
        (await Cluster.Nodes[0].Api.PutAsJsonAsync("/v1/subscriptions/vision-conflict", change)).EnsureSuccessStatusCode();

        await Window.Labelled("Callback URL").PressAsync("Enter");

        await Expect(Window.Text("Not saved.")).ToBeInViewportAsync(new() { Ratio = 0.9f });
    }

    [Fact]
    public async Task At_400_percent_zoom_all_events_on_a_page_can_be_selected_together()
    {
        await Window.Page.SetViewportSizeAsync(BrowserWindow.ZoomedWidth, BrowserWindow.ZoomedHeight);
        await OpenPortalAsync("vision-select");

        await Window.By(AriaRole.Checkbox, "Select all on this page").CheckAsync();

        await Window.By(AriaRole.Button, "Replay 1 event").WaitForAsync();
    }

    [Fact]
    public async Task With_a_default_font_of_32_pixels_the_list_shows_whole_ids()
    {
        await Customers.CreateAsync("vision-large-font", Endpoint.UrlOf("well"));
        await Window.Page.SetViewportSizeAsync(1280, 900);
        await Window.SignInAsync(DashboardCluster.Key);
        var browser = await Window.Page.Context.NewCDPSessionAsync(Window.Page);
        await browser.SendAsync("Page.setFontSizes", new() { ["fontSizes"] = new { standard = 32 } });

        await Window.GoAsync("/subscriptions?search=vision-large-font");

        await Expect(Window.Page.Locator("html")).ToHaveCSSAsync("font-size", "32px");
        Assert.True(await Window.Page.Locator("td.id").EvaluateAsync<bool>("cell => cell.scrollWidth <= cell.clientWidth"));
        await Window.AssertNoSidewaysScrollAsync();
    }

    [Theory]
    [InlineData(ColorScheme.Light)]
    [InlineData(ColorScheme.Dark)]
    public async Task Forced_colours_keep_the_current_tab_the_bars_the_edges_and_the_marked_field(ColorScheme theme)
    {
        await Window.Page.EmulateMediaAsync(new() { ForcedColors = ForcedColors.Active, ColorScheme = theme });
        await OpenPortalAsync($"vision-colours-{theme}");

        Assert.NotEqual(await LookOfAsync(".tabs a[aria-current]"), await LookOfAsync(".tabs a:not([aria-current])"));
        Assert.NotEqual(
            await StyleOfAsync("body", "background-color"), await StyleOfAsync(".daily .column:not(.none)", "background-color"));

        await Window.OpenMenuAsync("Theme");
        Assert.NotEqual("0px", await StyleOfAsync(".mud-popover-open", "border-top-width"));
        await Window.Page.Locator("[role=menu]:focus-within").WaitForAsync();
        await Window.Page.Keyboard.PressAsync("Escape");
        await Window.OpenDialogAsync("Settings");
        Assert.NotEqual("0px", await StyleOfAsync("[role=dialog]", "border-top-width"));
        Assert.NotEqual("0px", await StyleOfAsync("[role=dialog] [type=submit]", "border-top-width"));

        await Window.Labelled("Callback URL").FillAsync("wrong");
        await Window.By(AriaRole.Button, "Save").ClickAsync();
        await Expect(Window.Page.Locator(".mud-input-error .mud-input-outlined-border")).ToHaveCSSAsync("border-style", "dashed");
    }

    [Fact]
    public async Task In_forced_colours_each_state_of_a_shard_looks_different()
    {
        await Window.Page.EmulateMediaAsync(new() { ForcedColors = ForcedColors.Active });
        await Window.SignInAsync(DashboardCluster.Key);
        await Window.GoAsync("/cluster");
        var states = Enum.GetValues<ShardState>().Select(ShardText.ClassOf).ToList();

        // The shared cluster never fails, so its legend lacks most states.
        var tiles = string.Concat(states.Select(state => $"<span class='shard {state}'></span>"));
        await Window.Page.Locator("body").EvaluateAsync("(body, tiles) => body.insertAdjacentHTML('beforeend', tiles)", tiles);

        Assert.Distinct(await Task.WhenAll(states.Select(state => LookOfAsync($"body > .shard.{state}"))));
    }

    [Fact]
    public async Task The_theme_menu_marks_the_chosen_theme_and_opens_on_it_also_after_a_reload()
    {
        await OpenPortalAsync("vision-theme");
        await AssertMenuOpensOnAsync("System");

        await Window.Page.Keyboard.PressAsync("End");
        await Window.Page.Keyboard.PressAsync("Enter");

        await Expect(Window.Page.Locator("html")).ToHaveAttributeAsync("data-theme", "dark");
        await AssertMenuOpensOnAsync("Dark");
        await Window.Page.ReloadAsync();
        await AssertMenuOpensOnAsync("Dark");
    }

    private async Task AssertMenuOpensOnAsync(string theme)
    {
        await Window.OpenMenuAsync("Theme");
        var chosen = Window.Page.GetByRole(AriaRole.Menuitemradio, new() { Checked = true });
        await Expect(chosen).ToHaveTextAsync(theme);
        await Expect(chosen).ToBeFocusedAsync();
        await Expect(chosen.Locator("svg")).ToBeVisibleAsync();
    }

    private async Task OpenPortalAsync(string id)
    {
        await Customers.CreateAsync(id, Endpoint.UrlOf("well"), events: 1);
        await Window.OpenPortalAsync(await Customers.LinkAsync(id));
    }

    /// <summary>What can mark an element in forced colours, apart from its text.</summary>
    private async Task<string> LookOfAsync(string selector)
    {
        // Forced colours give every background the same colour, and keep only its transparency.
        var background = await StyleOfAsync(selector, "background-color");
        var isFilled = background.StartsWith("rgb(", StringComparison.Ordinal)
            && background != await StyleOfAsync("body", "background-color");
        return $"{await StyleOfAsync(selector, "border-bottom")} {(isFilled ? background : "empty")}";
    }

    private Task<string> StyleOfAsync(string selector, string property) => Window.Page.Locator(selector).First
        .EvaluateAsync<string>("(element, property) => getComputedStyle(element).getPropertyValue(property)", property);
}
