using System.Text.RegularExpressions;
using Microsoft.Playwright;
using Webhook.Harness.Nodes;
using Webhook.Messages;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

/// <summary>Dialogs, confirmations and menus without a mouse.</summary>
[Collection(nameof(Browsers))]
[Trait("Category", "Gate")]
public sealed partial class KeyboardTests(DashboardCluster cluster, Chromium chromium) : OnCluster(cluster, chromium)
{
    private const string Confirmation = "ConfirmationDialog";

    private readonly SortedSet<string> _checked = new(StringComparer.Ordinal);

    private ILocator Dialogs => Window.Page.GetByRole(AriaRole.Dialog);

    [Theory]
    [InlineData(BrowserWindow.Desk, 900)]
    [InlineData(BrowserWindow.ZoomedWidth, BrowserWindow.ZoomedHeight)]
    public async Task In_every_dialog_Tab_reaches_and_shows_each_control_and_Escape_returns_to_the_opener(int width, int height)
    {
        var id = $"keyboard-1-{width}";
        await Window.Page.SetViewportSizeAsync(width, height);
        await Customers.CreateAsync(id, Endpoint.UrlOf("strict"), events: 3);
        await Customers.SendAsync(id, "unknown-1", new User("7", "Ann Archer", "ann@example.com"));
        await Customers.SendAsync(id, "unknown-2", new User("8", "Ben Baker", "ben@example.com"));
        await Customers.SendAsync(id, "known-4");
        (await Cluster.Nodes[0].Api.PostAsJsonAsync($"/v1/subscriptions/{id}/secret", new { })).EnsureSuccessStatusCode();
        await Window.SignInAsync(DashboardCluster.Key);

        await CheckListDialogsAsync(id);
        await Window.GoAsync("/cluster");
        await CheckAsync(Confirmation, $"Actions for {Cluster.Nodes[2].ContactPoint}", item: "Leave …");
        await Customers.UntilAsync(id, view => view.GetProperty("parked").GetInt32() == 2, "two events are parked");
        await Window.GoAsync($"/subscriptions/{id}?state=parked");
        await CheckSubscriptionDialogsAsync(id);
        await CheckCustomerPauseAsync(id);

        Assert.Equal(FindDialogComponents(), _checked);
        Window.AssertQuiet();
    }

    [Fact]
    public async Task A_held_key_acts_once()
    {
        await Customers.CreateAsync("keyboard-2", Endpoint.UrlOf("well"));
        (await Cluster.Nodes[0].Api.PostAsJsonAsync("/v1/subscriptions/keyboard-2/secret", new { })).EnsureSuccessStatusCode();
        await Window.OpenPortalAsync(await Customers.LinkAsync("keyboard-2"));
        await Window.OpenDialogAsync("Settings");
        await Button("Rotate secret").FocusAsync();

        // Pressing a key that is already down repeats it.
        await Window.Page.Keyboard.DownAsync("Enter");
        await Expect(Button("Keep current secret")).ToBeFocusedAsync();
        await Window.Page.Keyboard.DownAsync("Enter");
        await Window.Page.Keyboard.UpAsync("Enter");
        await PressAsync("Tab");
        await PressAsync("Enter");
        await Window.SaysAsync("Copy it now");
        await Button("Cancel").ClickAsync();
        await Window.LeaveDialogAsync("Close anyway");

        await Window.OpenDialogAsync("Settings");
        await Button("Rotate secret").PressAsync("Enter");
        await Expect(Dialogs).ToHaveCountAsync(2);
        await Window.Page.Keyboard.DownAsync("Escape");
        await Expect(Dialogs).ToHaveCountAsync(1);
        await Window.Page.Keyboard.DownAsync("Escape");
        await Window.Page.Keyboard.UpAsync("Escape");
        await Button("Rotate secret").PressAsync("Enter");
        await Expect(Dialogs).ToHaveCountAsync(2);
    }

    [Fact]
    public async Task A_menu_opens_on_its_first_item_and_its_keys_follow_the_order_on_the_screen()
    {
        await Customers.CreateAsync("keyboard-3", Endpoint.UrlOf("locked"), events: 1);
        await Window.SignInAsync(DashboardCluster.Key);
        await Window.GoAsync("/subscriptions/keyboard-3");
        await Window.Page.Locator(".subscription .tone-warn, .subscription .tone-bad").WaitForAsync();
        var items = Window.Page.GetByRole(AriaRole.Menuitem);

        await Button("More").PressAsync("Enter");

        await Expect(items).ToHaveTextAsync(["Check my endpoint", "Pause", "Customer portal link …", "Cancel subscription …"]);
        foreach (var index in new[] { 0, 1, 2, 3, 0 })
        {
            await Expect(items.Nth(index)).ToBeFocusedAsync();
            await PressAsync("ArrowDown");
        }

        await PressAsync("Enter");
        await Window.By(AriaRole.Dialog, "Pause?").WaitForAsync();
    }

    /// <summary>MudBlazor's message box counts too, so that using it fails the test.</summary>
    [GeneratedRegex(@"<MudDialog[\s>]|MessageBox")]
    private static partial Regex DialogMarkup { get; }

    private static IEnumerable<string> FindDialogComponents() =>
        Directory.EnumerateFiles(Repository.PathOf("src/Webhook.Cluster/Dashboard"), "*", SearchOption.AllDirectories)
            .Where(file => DialogMarkup.IsMatch(File.ReadAllText(file)))
            .Select(file => Path.GetFileNameWithoutExtension(file))
            .Order(StringComparer.Ordinal);

    private async Task CheckListDialogsAsync(string id)
    {
        await Window.GoAsync($"/subscriptions?search={id}");
        await Window.By(AriaRole.Link, id).WaitForAsync();
        await CheckAsync(
            "BulkDialog", "Bulk actions", item: "Pause all …", prepare: () => Window.SaysAsync("Pause 1 subscription"));
        await CheckAsync("CreateDialog", "New subscription", prepare: EnterSecretAsync, asks: true);
        await CheckAsync("InviteDialog", "Invite customer", prepare: async () =>
        {
            await Window.Labelled("ID").FillAsync("keyboard-invited");
            await Expect(Button("Revoke")).ToBeEnabledAsync();
            await CheckAsync(Confirmation, "Revoke");
        });
    }

    private async Task CheckSubscriptionDialogsAsync(string id)
    {
        await CheckAsync("SettingsDialog", "Settings", asks: true, prepare: async () =>
        {
            await CheckAsync(Confirmation, "Rotate secret");
            (await Cluster.Nodes[0].Api.PostAsJsonAsync($"/v1/subscriptions/{id}/secret", new { })).EnsureSuccessStatusCode();
            await CheckAsync("RotationDialog", "Rotate secret", prepare: async () =>
            {
                await AssertFocusIsShownAsync(Dialogs.Last.GetByRole(AriaRole.Button, new() { Name = "Cancel" }));
                await Dialogs.Last.GetByRole(AriaRole.Radio).First.PressAsync("Space");
                await Expect(Button("Rotate")).ToBeEnabledAsync();
            });
            await Dialogs.Locator("details").EvaluateAllAsync<bool[]>("folds => folds.map(fold => fold.open = true)");
            await EnterSecretAsync();
        });
        await CheckAsync("FilterDialog", "Edit filter", asks: true, prepare: async () =>
        {
            await Window.Labelled("Lessons with a minimum score").PressAsync("Space");
            await Window.Labelled("Minimum score (%)").WaitForAsync();
        });
        await CheckAsync("TransformationDialog", "Edit transformation …", prepare: () => Window.SaysAsync("Succeeds for all"));
        await CheckAsync("TestDialog", "Send test", prepare: () => Expect(Button("Send another test")).ToBeEnabledAsync());
        await CheckAsync("CheckDialog", "More", item: "Check my endpoint");
        await CheckAsync(
            "LinkDialog", "More", item: "Customer portal link …", prepare: () => CheckAsync(Confirmation, "Revoke all links"));
        await CheckAsync("ReplayDialog", "Replay time range …", prepare: () => Window.SaysAsync("events in this range"));
        await CheckAsync("EventDialog", "Show event unknown-1", prepare: () => CheckAsync(Confirmation, "Discard event"));
        await CheckAsync(Confirmation, "More", item: "Pause");
        await CheckAsync(Confirmation, "More", item: "Cancel subscription …");
        await CheckAsync(Confirmation, "Replay parked");
        await CheckAsync(Confirmation, "Discard all parked");

        var list = JsonContent.Create(new { event_types = (string[])["course.completed", "lesson.completed"] });
        (await Cluster.Nodes[0].Api.PutAsync($"/v1/subscriptions/{id}", list)).EnsureSuccessStatusCode();
        await CheckAsync("EventTypesDialog", "Edit event types", asks: true, prepare: async () =>
        {
            await Window.By(AriaRole.Checkbox, "lesson.completed").PressAsync("Space");
            await Window.SaysAsync("What changes");
            await CheckAsync(Confirmation, "Save");
        });
        await CheckAsync("FilterDialog", "Edit filter", asks: true, prepare: async () =>
        {
            await Window.Labelled("Passed lessons").PressAsync("Space");
            await Button("Copy the filter of lesson.completed").PressAsync("Enter");
            await Window.SaysAsync("Check the filter");
        });
    }

    private async Task CheckCustomerPauseAsync(string id)
    {
        var settings = new { customer = "keyboard", name = "HR system" };
        (await Cluster.Nodes[0].Api.PutAsJsonAsync($"/v1/subscriptions/{id}", settings)).EnsureSuccessStatusCode();
        await Cluster.Nodes[0].CommandAsync(id, "customer-pause");
        await Window.SaysAsync("paused by the customer");
        await CheckAsync(Confirmation, "More", item: "End customer's pause");

        await Window.Page.Context.ClearCookiesAsync();
        await Window.OpenPortalAsync(await Customers.LinkAsync(id));
        await Button("Resume").PressAsync("Enter");
        await CheckAsync(Confirmation, "Pause");
    }

    /// <summary>Opens a dialog by a button or its menu, goes round it, and leaves it with Escape.</summary>
    private async Task CheckAsync(
        string component, string button, string? item = null, Func<Task>? prepare = null, bool asks = false)
    {
        var depth = await Dialogs.CountAsync();
        var dialog = Dialogs.Nth(depth);
        await Button(button).PressAsync("Enter");
        if (item is not null)
        {
            await ChooseAsync(item);
        }

        await dialog.And(Window.Page.Locator(":focus-within")).WaitForAsync();
        if (component == Confirmation)
        {
            await AssertFocusIsShownAsync(dialog.GetByRole(AriaRole.Button).First);
            await Expect(dialog.GetByRole(AriaRole.Button).First).ToHaveTextAsync(new Regex(@"^(Cancel|Keep .*)$"));
            await Expect(dialog).ToHaveAccessibleDescriptionAsync(await dialog.Locator("p").InnerTextAsync());
        }

        await (prepare?.Invoke() ?? Task.CompletedTask);
        await TabWalk.AssertCompleteAsync(Window.Page, item ?? button);

        // A screen reader can leave the focus on the body.
        await Window.Page.EvaluateAsync("document.activeElement.blur()");
        await PressAsync("Escape");
        if (asks)
        {
            await AssertFocusIsShownAsync(Button("Keep editing"));
            await TabWalk.AssertCompleteAsync(Window.Page, $"{button}, while it asks");
            await Button("Keep editing").PressAsync("Enter");
            await Expect(Button("Keep editing")).ToHaveCountAsync(0);
            await Expect(dialog.Locator(":focus")).ToBeInViewportAsync();
            await PressAsync("Escape");
            await Button("Discard").PressAsync("Enter");
        }

        await Expect(Dialogs).ToHaveCountAsync(depth);
        await Expect(Window.Page.GetByRole(AriaRole.Menu)).ToHaveCountAsync(0);
        await Expect(Button(button)).ToBeFocusedAsync();
        _checked.Add(component);
    }

    private async Task ChooseAsync(string item)
    {
        var items = Window.Page.GetByRole(AriaRole.Menuitem);
        await AssertFocusIsShownAsync(items.First);
        foreach (var _ in (await items.AllInnerTextsAsync()).TakeWhile(text => text != item))
        {
            await PressAsync("ArrowDown");
        }

        await AssertFocusIsShownAsync(Window.By(AriaRole.Menuitem, item));
        await PressAsync("Enter");
    }

    private static async Task AssertFocusIsShownAsync(ILocator control)
    {
        await Expect(control).ToBeFocusedAsync();
        await Expect(control).ToBeInViewportAsync(new() { Ratio = 0.9f });
    }

    private async Task EnterSecretAsync()
    {
        await Window.Labelled("Authorization header").FillAsync("Bearer 7f3k");
        await Button("Show value").WaitForAsync();
    }

    private ILocator Button(string name) => Window.By(AriaRole.Button, name);

    private Task PressAsync(string key) => Window.Page.Keyboard.PressAsync(key);
}
