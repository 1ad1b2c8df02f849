using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

[Collection(nameof(Browsers))]
public sealed class SettingsEditorTests(DashboardCluster cluster, Chromium chromium) : OnCluster(cluster, chromium)
{
    private ILocator Dialog => Window.Page.GetByRole(AriaRole.Dialog);

    private ILocator Save => Window.By(AriaRole.Button, "Save");

    private ILocator SaveAnyway => Window.By(AriaRole.Button, "Save anyway");

    private ILocator CurrentSettings => Window.By(AriaRole.List, "Current settings");

    [Fact]
    [Trait("Category", "Gate")]
    public async Task A_colleagues_filter_is_replaced_only_after_a_warning()
    {
        await OpenAsync("edited-1", "Edit filter");
        await Window.Labelled("Selected lessons").CheckAsync();
        await Window.Labelled("Lesson IDs").FillAsync("3000");
        await ChangeAsync("edited-1", new { filter = """contains(`["2000"]`, lesson.id)""" });

        await Save.ClickAsync();

        await Expect(CurrentSettings).ToContainTextAsync("Lesson 2000");
        await Expect(Window.Labelled("Lesson IDs")).ToHaveValueAsync("3000");
        Assert.Contains("2000", await ReadAsync("edited-1", "filter"), StringComparison.Ordinal);
        await Window.AssertAccessibleAsync();
        await Window.ShootAsync("filter-conflict", isWhole: false);
        await Window.Labelled("Lesson IDs").FillAsync("2000, 3000");
        await Window.LeaveDialogAsync("Save anyway");
        Assert.Equal("""contains(`["2000","3000"]`, lesson.id)""", await ReadAsync("edited-1", "filter"));
        Window.AssertQuiet();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_token_goes_to_a_changed_URL_only_after_a_warning(bool isRestored)
    {
        var id = $"edited-2-{isRestored}";
        var token = Window.Labelled("Authorization header");
        await OpenAsync(id, "Settings");
        await token.FillAsync("Bearer for-the-old-host");
        await ChangeAsync(id, new { callback_url = Endpoint.UrlOf("elsewhere") });
        if (isRestored)
        {
            await Eventually.TrueAsync(() => Window.Page.EvaluateAsync<bool>("sessionStorage.length > 0"), "the draft is stored");
            await Window.Page.ReloadAsync();
            await token.FillAsync("Bearer for-the-old-host");
        }

        await Save.ClickAsync();

        await Window.SaysAsync("meant for the new URL");
        await Expect(Window.Labelled("Callback URL")).ToHaveValueAsync(Endpoint.UrlOf("elsewhere"));
        await Expect(token).ToHaveValueAsync("Bearer for-the-old-host");
        Assert.Equal("False", await ReadAsync(id, "authorization_set"));
        await Window.ShootAsync("settings-conflict", isWhole: false);
        await Window.LeaveDialogAsync("Save anyway");
        Assert.Equal("True", await ReadAsync(id, "authorization_set"));
        Assert.Equal(Endpoint.UrlOf("elsewhere"), await ReadAsync(id, "callback_url"));
    }

    [Fact]
    public async Task Neither_Save_nor_a_reload_accepts_a_warning()
    {
        var url = Window.Labelled("Callback URL");
        await OpenAsync("edited-5", "Settings");
        await url.FillAsync(Endpoint.UrlOf("mine"));
        await ChangeAsync("edited-5", new { callback_url = Endpoint.UrlOf("theirs") });
        await url.PressAsync("Enter");
        await Window.SaysAsync("Not saved");

        // The form shows this change once the second save has stopped.
        await ChangeAsync("edited-5", new { transformation = "user" });
        await Save.ClickAsync();
        await Expect(Window.Labelled("Transformation")).ToHaveValueAsync("user");
        await Window.Page.ReloadAsync();
        await Save.ClickAsync();

        await Expect(CurrentSettings).ToContainTextAsync(Endpoint.UrlOf("theirs"));
        Assert.Equal(Endpoint.UrlOf("theirs"), await ReadAsync("edited-5", "callback_url"));
    }

    [Fact]
    public async Task Save_anyway_accepts_only_what_its_warning_lists()
    {
        await OpenAsync("edited-6", "Settings");
        await Window.Labelled("Callback URL").FillAsync(Endpoint.UrlOf("mine"));
        await ChangeAsync("edited-6", new { callback_url = Endpoint.UrlOf("first") });
        await Save.ClickAsync();
        await Expect(CurrentSettings).ToContainTextAsync(Endpoint.UrlOf("first"));

        await ChangeAsync("edited-6", new { callback_url = Endpoint.UrlOf("second"), authorization = "Bearer theirs" });
        await SaveAnyway.ClickAsync();
        await Expect(CurrentSettings).ToContainTextAsync(Endpoint.UrlOf("second"));

        await Window.Labelled("Authorization header").FillAsync("Bearer mine");
        await SaveAnyway.ClickAsync();
        await Expect(CurrentSettings).ToContainTextAsync("Authorization header");
        Assert.Equal(Endpoint.UrlOf("second"), await ReadAsync("edited-6", "callback_url"));

        await Window.LeaveDialogAsync("Save anyway");
        Assert.Equal(Endpoint.UrlOf("mine"), await ReadAsync("edited-6", "callback_url"));
        Window.AssertQuiet();
    }

    // 640 by 360 is a laptop's window at 200 % zoom.
    [Theory]
    [InlineData("Edit filter", BrowserWindow.Desk, 900)]
    [InlineData("Edit filter", 640, 360)]
    [InlineData("Edit filter", 320, 568)]
    [InlineData("Settings", BrowserWindow.Desk, 900)]
    [InlineData("Settings", 640, 360)]
    [InlineData("Settings", BrowserWindow.Hand, 664)]
    public async Task A_warning_leaves_the_field_visible_and_keeps_its_button_away_from_Save(string dialog, int width, int height)
    {
        var id = $"edited-7-{dialog.Length}-{width}";
        var isFilter = dialog == "Edit filter";
        var field = Window.Labelled(isFilter ? "Minimum score (%)" : "Authorization header");
        await Window.Page.SetViewportSizeAsync(width, height);
        await OpenAsync(id, dialog);
        if (isFilter)
        {
            await Window.Labelled("Lessons with a minimum score").CheckAsync();
        }

        await field.FillAsync("90");
        await ChangeAsync(id, new { filter = "score_percent >= `50`", callback_url = Endpoint.UrlOf("elsewhere") });
        await Save.HoverAsync();
        var clicked = (await Save.BoundingBoxAsync())!;

        await Save.ClickAsync();

        await Window.SaysAsync("Not saved");
        await Window.ShootAsync($"conflict-{(isFilter ? "filter" : "settings")}-{width}", isWhole: false);
        await Expect(field).ToBeInViewportAsync(new() { Ratio = 0.99f });
        await Expect(SaveAnyway).ToBeInViewportAsync(new() { Ratio = 0.99f });
        var button = (await SaveAnyway.BoundingBoxAsync())!;
        Assert.True(button.X + button.Width < clicked.X, "Save anyway is to the left of where Save was");
    }

    [Fact]
    public async Task Unrelated_changes_merge_without_a_warning()
    {
        await OpenAsync("edited-3", "Settings");
        await Window.Labelled("Authorization header").FillAsync("Bearer mine");
        await ChangeAsync("edited-3", new { transformation = "user" });

        await Window.LeaveDialogAsync("Save");

        Assert.Equal("True", await ReadAsync("edited-3", "authorization_set"));
        Assert.Equal("user", await ReadAsync("edited-3", "transformation"));
    }

    [Theory]
    [InlineData("Condition", "filter")]
    [InlineData("Transformation", "transformation")]
    public async Task An_expression_that_is_pasted_past_its_limit_is_kept_and_named_as_too_long(string label, string setting)
    {
        var id = $"edited-4-{setting}";
        var field = Window.Labelled(label);
        await OpenAsync(id, setting == "filter" ? "Edit filter" : "Settings");
        await (setting == "filter"
            ? Window.Labelled("Events that meet a condition").CheckAsync()
            : Window.UnfoldAsync("Payload transformation"));

        // The longer text exceeds the connection's message size.
        foreach (var length in (int[])[5_000, 100_000])
        {
            await field.FillAsync("user.id == 'earlier'");
            var pasted = $"user.id == '{new string('7', length - 13)}'";
            await field.FillAsync(pasted);
            await Window.SaysAsync($"has {length} characters; the limit is 4096");
            await field.ClickAsync();
            await field.PressAsync("End");
            await Save.ClickAsync();
            await Expect(field).ToHaveValueAsync(pasted);
        }

        await Expect(field).ToBeFocusedAsync();
        await Window.ShootAsync($"long-{setting}", isWhole: false);
        await field.FillAsync("user.id == '7'");
        await Expect(Dialog).Not.ToContainTextAsync("the limit is");
        await Window.LeaveDialogAsync("Save");
        Assert.Equal("user.id == '7'", await ReadAsync(id, setting));
        Window.AssertQuiet();
    }

    [Theory]
    [InlineData("Condition", "merge(@, {user: {id: user.id}}).user.name == 'Sample Sampleson'", "user.id == '7'")]
    [InlineData("Transformation", "merge(@, {user: {id: user.id}})", "{user: {id: user.id}}")]
    public async Task The_preview_refuses_a_merge_that_saving_would_refuse(string label, string ambiguous, string corrected)
    {
        var isFilter = label == "Condition";
        await OpenAsync($"edited-5-{label}", isFilter ? "Edit filter" : "Settings");
        await (isFilter
            ? Window.Labelled("Events that meet a condition").CheckAsync()
            : Window.UnfoldAsync("Payload transformation"));

        await Window.Labelled(label).FillAsync(ambiguous);
        await Window.SaysAsync("merge() is ambiguous");

        await Window.Labelled(label).FillAsync(corrected);
        await Expect(Dialog).Not.ToContainTextAsync("is ambiguous");
        await Window.LeaveDialogAsync("Save");
        Window.AssertQuiet();
    }

    private async Task OpenAsync(string id, string dialog)
    {
        await Customers.CreateAsync(id, Endpoint.UrlOf("ok"), events: 1);
        await Window.Page.GotoAsync(await Customers.LinkAsync(id));
        await Window.By(AriaRole.Button, "Open portal").ClickAsync();
        await Window.OpenDialogAsync(dialog);
    }

    private async Task ChangeAsync(string id, object settings)
    {
        using var response = await Cluster.Nodes[0].Api.PutAsJsonAsync($"/v1/subscriptions/{id}", settings);
        response.EnsureSuccessStatusCode();
    }

    private async Task<string> ReadAsync(string id, string setting) => $"{(await Customers.ViewAsync(id)).GetProperty(setting)}";
}
