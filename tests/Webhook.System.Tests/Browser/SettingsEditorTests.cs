using System.Net.Http.Json;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

[Collection(nameof(Browsers))]
public sealed class SettingsEditorTests(DashboardCluster cluster, Chromium chromium) : OnCluster(cluster, chromium)
{
    private ILocator Dialog => Window.Page.GetByRole(AriaRole.Dialog);

    private ILocator Save => Window.By(AriaRole.Button, "Save");

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Save_stops_once_if_a_colleague_has_changed_the_filter()
    {
        await OpenAsync("edited-1", "Edit filter");
        await Window.Labelled("Selected lessons").CheckAsync();
        await Window.Labelled("Lesson IDs").FillAsync("3000");
        await ChangeAsync("edited-1", new { filter = """contains(`["2000"]`, lesson.id)""" });

        await Save.ClickAsync();

        await Expect(Dialog.GetByRole(AriaRole.List, new() { Name = "Current settings" })).ToContainTextAsync("Lesson 2000");
        await Expect(Window.Labelled("Lesson IDs")).ToHaveValueAsync("3000");
        Assert.Contains("2000", await ReadAsync("edited-1", "filter"), StringComparison.Ordinal);
        await Window.AssertAccessibleAsync();
        await Window.ShootAsync("filter-conflict", isWhole: false);
        await Window.Labelled("Lesson IDs").FillAsync("2000, 3000");
        await Window.LeaveDialogAsync("Save");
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
        await Window.LeaveDialogAsync("Save");
        Assert.Equal("True", await ReadAsync(id, "authorization_set"));
        Assert.Equal(Endpoint.UrlOf("elsewhere"), await ReadAsync(id, "callback_url"));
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
