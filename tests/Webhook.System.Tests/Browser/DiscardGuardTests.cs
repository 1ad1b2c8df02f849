using Microsoft.Playwright;
using Webhook.Messages;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

/// <summary>Escape and Back in forms, over a slow connection.</summary>
[Collection(nameof(Browsers))]
public sealed class DiscardGuardTests(DashboardCluster cluster, Chromium chromium) : OnCluster(cluster, chromium), IDisposable
{
    private DistantLink Link => field ??= new DistantLink(Cluster.Nodes[0].Setup.Url);

    private ILocator Dialogs => Window.Page.GetByRole(AriaRole.Dialog);

    private ILocator Question => Window.Text("Discard your changes?");

    public void Dispose() => Link.Dispose();

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Escape_and_every_Back_ask_before_they_discard_the_last_key()
    {
        var url = Endpoint.UrlOf("well");
        await Customers.CreateAsync("guarded-1", url);
        await OpenSettingsAsync("guarded-1");
        await Window.Labelled("Callback URL").PressAsync("End");
        Link.RoundTrip = TimeSpan.FromMilliseconds(800);

        await Link.StallAsync(async () =>
        {
            await PressAsync("2");
            await PressAsync("Escape");
            await PressAsync("Escape");
        });
        await Expect(Question).ToBeVisibleAsync();
        await Window.AssertAccessibleAsync();
        await Window.ShootAsync("discard-question", isWhole: false);
        await KeepEditingAsync();

        await GoBackAsync();
        await Expect(Question).ToBeVisibleAsync();
        await GoBackAsync();
        await KeepEditingAsync();
        await Expect(Window.Labelled("Callback URL")).ToHaveValueAsync($"{url}2");

        await GoBackAsync();
        await Window.LeaveDialogAsync("Discard");
        Assert.Equal(url, (await Customers.ViewAsync("guarded-1")).GetProperty("callback_url").GetString());
        Window.AssertQuiet();
    }

    [Theory]
    [InlineData("Settings", "Authorization header")]
    [InlineData("Edit filter", "Minimum score (%)")]
    [InlineData("Edit transformation …", "Transformation")]
    [InlineData("New subscription", "ID")]
    public async Task A_form_asks_only_if_it_has_edits_and_Cancel_never_asks(string button, string label)
    {
        var id = $"guarded-2-{label.Length}";
        await Customers.CreateAsync(id, Endpoint.UrlOf("strict"), events: 3);
        await Customers.SendAsync(id, "unknown-1", new User("7", "Ann Archer", "ann@example.com"));
        await Customers.SendAsync(id, "unknown-2", new User("8", "Ben Baker", "ben@example.com"));
        await Customers.SendAsync(id, "known-4");
        await Window.SignInAsync(DashboardCluster.Key);
        await Window.GoAsync(button == "New subscription" ? "/subscriptions" : $"/subscriptions/{id}");
        await Window.OpenDialogAsync(button);
        await Window.Page.GoBackAsync();
        await Expect(Dialogs).ToHaveCountAsync(0);

        await Window.OpenDialogAsync(button);
        if (button == "Edit filter")
        {
            await Window.Labelled("Lessons with a minimum score").CheckAsync();
        }

        await Window.Labelled(label).FillAsync("7");
        await PressAsync("Escape");
        await KeepEditingAsync();
        await Expect(Window.Labelled(label)).ToHaveValueAsync("7");
        await Window.LeaveDialogAsync("Cancel");
        Window.AssertQuiet();
    }

    [Fact]
    public async Task Enter_at_the_question_returns_to_the_field_and_saves_nothing()
    {
        await Customers.CreateAsync("guarded-5", Endpoint.UrlOf("well"));
        await OpenSettingsAsync("guarded-5");
        await Window.Labelled("Authorization header").FillAsync("Bearer half");
        await PressAsync("Escape");
        await Expect(Window.By(AriaRole.Button, "Keep editing")).ToBeFocusedAsync();

        await PressAsync("Enter");

        await Expect(Window.Labelled("Authorization header")).ToBeFocusedAsync();
        Assert.False((await Customers.ViewAsync("guarded-5")).GetProperty("authorization_set").GetBoolean());
    }

    [Fact]
    public async Task Going_back_by_several_pages_asks_too()
    {
        await Customers.CreateAsync("guarded-6", Endpoint.UrlOf("well"));
        await Window.SignInAsync(DashboardCluster.Key);
        await Window.By(AriaRole.Navigation, "Main").GetByText("Subscriptions").ClickAsync();
        await Window.OpenDialogAsync("New subscription");
        await Window.Labelled("ID").FillAsync("half");

        await Window.Page.EvaluateAsync("history.go(-2)");

        await KeepEditingAsync();
        await Expect(Window.Labelled("ID")).ToHaveValueAsync("half");
        Assert.EndsWith("/subscriptions", Window.Page.Url, StringComparison.Ordinal);
        await Window.LeaveDialogAsync("Cancel");
        await Window.Page.GoBackAsync();
        await Window.By(AriaRole.Heading, "Overview").WaitForAsync();
    }

    [Fact]
    public async Task Text_that_is_too_long_to_send_counts_as_an_edit()
    {
        await Customers.CreateAsync("guarded-3", Endpoint.UrlOf("well"));
        await OpenSettingsAsync("guarded-3");
        await Window.UnfoldAsync("Payload transformation");
        await Window.Labelled("Transformation").FillAsync(new string('a', 20_000));

        await PressAsync("Escape");

        await Expect(Question).ToBeVisibleAsync();
    }

    [Fact]
    public async Task Escape_in_an_open_list_closes_only_the_list()
    {
        await Customers.CreateAsync("guarded-4", Endpoint.UrlOf("well"));
        await OpenSettingsAsync("guarded-4");
        await Window.UnfoldAsync("Payload transformation");
        await Window.Labelled("Preview with").ClickAsync();
        await Expect(Window.Page.Locator("select:open")).ToHaveCountAsync(1);

        // Chromium's list keeps the key from the page, but another browser may pass it on.
        await Window.Labelled("Preview with").DispatchEventAsync("keydown", new { key = "Escape" });
        await PressAsync("Escape");

        await Expect(Window.Page.Locator("select:open")).ToHaveCountAsync(0);
        await Window.Labelled("Transformation").FillAsync("{who: user.name}");
        await Expect(Window.By(AriaRole.Region, "Result")).ToContainTextAsync("who");
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Escape_and_Back_ask_while_a_new_signing_secret_is_shown()
    {
        await Customers.CreateAsync("guarded-7", Endpoint.UrlOf("well"));
        await OpenSettingsAsync("guarded-7");
        var secret = Window.By(AriaRole.Region, "New signing secret");
        await Window.By(AriaRole.Button, "Create secret").PressAsync("Enter");
        await Expect(secret).ToBeFocusedAsync();

        await PressAsync("Escape");
        await Expect(Window.By(AriaRole.Button, "Keep open")).ToBeFocusedAsync();
        await Expect(Window.Page.Locator(".discard")).ToContainTextAsync("already active");
        await PressAsync("Enter");
        await Expect(secret).ToBeFocusedAsync();
        Assert.Equal(0, await Window.Page.EvaluateAsync<int>("sessionStorage.length"));

        await GoBackAsync();
        await Window.LeaveDialogAsync("Close anyway");
    }

    [Theory]
    [InlineData(BrowserWindow.Hand, 664)]
    [InlineData(BrowserWindow.Desk, 900)]
    public async Task Cancel_and_Save_ask_while_a_new_signing_secret_is_shown_and_Copy_is_in_view(int width, int height)
    {
        var id = $"guarded-10-{width}";
        var copy = Window.By(AriaRole.Button, "Copy secret");
        await Window.Page.SetViewportSizeAsync(width, height);
        await Customers.CreateAsync(id, Endpoint.UrlOf("well"));
        await OpenSettingsAsync(id);
        await Window.Labelled("Callback URL").FillAsync(Endpoint.UrlOf("other"));
        await Window.By(AriaRole.Button, "Create secret").ClickAsync();
        await Expect(copy).ToBeInViewportAsync(new() { Ratio = 1 });
        await Window.ShootAsync($"new-secret-{width}", isWhole: false);

        foreach (var button in new[] { "Cancel", "Save" })
        {
            await Window.By(AriaRole.Button, button).DblClickAsync();
            await Expect(Window.By(AriaRole.Button, "Keep open")).ToBeFocusedAsync();
            await Expect(copy).ToBeInViewportAsync(new() { Ratio = 1 });
            await Window.ShootAsync($"new-secret-{button}-{width}", isWhole: false);
            await PressAsync("Enter");
            await Expect(Window.By(AriaRole.Button, button)).ToBeFocusedAsync();
        }

        Assert.Equal(Endpoint.UrlOf("well"), (await Customers.ViewAsync(id)).GetProperty("callback_url").GetString());
        await Window.Labelled("Callback URL").PressAsync("Enter");
        await Window.LeaveDialogAsync("Save and close");
        Assert.Equal(Endpoint.UrlOf("other"), (await Customers.ViewAsync(id)).GetProperty("callback_url").GetString());
        Window.AssertQuiet();
    }

    [Theory]
    [InlineData("reload")]
    [InlineData("offline")]
    [InlineData("revoked")]
    public async Task A_new_signing_secret_can_still_be_copied_if_the_user_stays_on_the_page(string cause)
    {
        var id = $"guarded-11-{cause}";
        var asked = new TaskCompletionSource<string>();
        Window.Page.Dialog += async (_, question) =>
        {
            await question.DismissAsync();
            asked.TrySetResult(question.Type);
        };
        await Customers.CreateAsync(id, Endpoint.UrlOf("well"));
        await OpenSettingsAsync(id);
        await Window.By(AriaRole.Button, "Create secret").ClickAsync();
        var secret = await Window.Labelled("New signing secret").TextContentAsync();

        if (cause == "offline")
        {
            await CauseAsync(cause, id);
        }

        if (cause == "revoked")
        {
            (await Cluster.Nodes[0].Api.DeleteAsync($"/v1/subscriptions/{id}/links")).EnsureSuccessStatusCode();
        }
        else
        {
            await Window.Page.EvaluateAsync("() => { setTimeout(() => location.reload()); }");
        }

        Assert.Equal(DialogType.BeforeUnload, await asked.Task.WaitAsync(TimeSpan.FromSeconds(30)));
        Assert.Equal(secret, await Window.ClipboardAfterAsync(async () =>
        {
            await Window.By(AriaRole.Button, "Copy secret").ClickAsync();
            await Window.SaysAsync("Copied.");
        }));
        await Window.ShootAsync($"new-secret-{cause}", isWhole: false);
    }

    [Theory]
    [InlineData(320, 640)]
    [InlineData(BrowserWindow.Desk, 900)]
    public async Task The_question_hides_the_other_buttons_without_taking_their_place_and_an_edit_ends_it(int width, int height)
    {
        await Window.SignInAsync(DashboardCluster.Key);
        await Window.Page.SetViewportSizeAsync(width, height);
        await Customers.CreateAsync("guarded-8", Endpoint.UrlOf("well"));
        await Window.GoAsync("/subscriptions");
        await Window.OpenDialogAsync("New subscription");
        await Window.Labelled("ID").FillAsync("half");
        var cancel = (await Window.By(AriaRole.Button, "Cancel").BoundingBoxAsync())!;

        await PressAsync("Escape");

        await Expect(Dialogs.GetByRole(AriaRole.Button)).ToHaveTextAsync(["Keep editing", "Discard"]);
        var discard = (await Window.By(AriaRole.Button, "Discard").BoundingBoxAsync())!;
        Assert.True(discard.Y + discard.Height <= cancel.Y, "the question's buttons are above the place where Cancel was");

        await Window.Labelled("ID").PressAsync("2");
        await Expect(Dialogs.GetByRole(AriaRole.Button)).ToHaveTextAsync(["Cancel", "Create"]);
        await Expect(Window.Labelled("ID")).ToBeFocusedAsync();
    }

    [Theory]
    [InlineData("offline")]
    [InlineData("crashed")]
    [InlineData("revoked")]
    public async Task Back_leaves_a_form_that_the_server_can_no_longer_close_and_the_draft_comes_back(string fault)
    {
        var id = $"guarded-9-{fault}";
        await Customers.CreateAsync(id, Endpoint.UrlOf("well"));
        await OpenSettingsAsync(id);
        await Window.Labelled("Callback URL").FillAsync("https://example.com/half");
        await Window.Page.WaitForFunctionAsync("() => sessionStorage.length > 0");
        await CauseAsync(fault, id);

        await Window.Page.GoBackAsync();
        if (fault == "revoked")
        {
            // That press has returned to the subscription's URL, which says again that the session has ended.
            await Window.Page.GoBackAsync();
        }

        await Window.Page.WaitForURLAsync("**/link");
        await Window.Page.UnrouteAllAsync();
        await Window.Page.GotoAsync("about:blank");
        await Window.Page.GotoAsync(Link.Url + await Customers.LinkAsync(id));
        if (fault == "revoked")
        {
            await Window.By(AriaRole.Button, "Open portal").ClickAsync();
        }

        await Expect(Window.Labelled("Callback URL")).ToHaveValueAsync("https://example.com/half");
    }

    private async Task CauseAsync(string fault, string id)
    {
        switch (fault)
        {
            case "offline":
                await Window.Page.RouteAsync("**/_blazor/**", route => route.AbortAsync());
                Link.Drop();
                await Window.SaysAsync("Connection lost");
                break;
            case "crashed":
                await Window.Page.EvaluateAsync("() => { window.focusError = () => { throw new Error('broken'); }; }");
                await Window.Labelled("Authorization header").FillAsync(new string('a', 5_000));
                await Window.By(AriaRole.Button, "Save").ClickAsync();
                await Expect(Dialogs.GetByRole(AriaRole.Button, new() { Name = "Reload" })).ToBeVisibleAsync();
                break;
            default:
                (await Cluster.Nodes[0].Api.DeleteAsync($"/v1/subscriptions/{id}/links")).EnsureSuccessStatusCode();
                await Window.SaysAsync("Your session has ended");
                break;
        }
    }

    private Task PressAsync(string key) => Window.Page.Keyboard.PressAsync(key);

    private async Task OpenSettingsAsync(string id)
    {
        await Window.OpenPortalAsync(Link.Url + await Customers.LinkAsync(id));
        await Window.OpenDialogAsync("Settings");
    }

    private async Task KeepEditingAsync()
    {
        await Window.By(AriaRole.Button, "Keep editing").ClickAsync();
        await Expect(Question).ToHaveCountAsync(0);
    }

    private async Task GoBackAsync()
    {
        await Window.Page.GoBackAsync();
        await Eventually.TrueAsync(
            () => Window.Page.EvaluateAsync<bool>("history.state?.dialog === true"), "the dialog has its history entry again");
    }
}
