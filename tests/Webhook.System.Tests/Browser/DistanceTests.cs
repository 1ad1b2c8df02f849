using System.Text;
using Microsoft.Playwright;
using Webhook.Messages;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

/// <summary>The customer portal over a connection that is slow, stalls and drops.</summary>
[Collection(nameof(Browsers))]
public sealed class DistanceTests(DashboardCluster cluster, Chromium chromium) : OnCluster(cluster, chromium), IDisposable
{
    private DistantLink Link => field ??= new DistantLink(Cluster.Nodes[0].Setup.Url);

    private ILocator Dialogs => Window.Page.GetByRole(AriaRole.Dialog);

    private ILocator Token => Window.Labelled("Authorization header");

    public void Dispose() => Link.Dispose();

    [Fact]
    public async Task A_distant_customer_corrects_the_endpoint_and_replays_an_event_despite_a_dropped_connection()
    {
        await Customers.CreateAsync("distant-1", Endpoint.UrlOf("crm"), events: 1);
        await Customers.SendAsync("distant-1", "lesson-2", new User("7", "Ann Ander", "ann@example.com"), "Fire Safety");
        await Endpoint.CountAsync(2);
        Link.RoundTrip = TimeSpan.FromMilliseconds(300);
        await OpenAsync("distant-1");

        await Button("Settings").ClickAsync();
        await Window.Labelled("Callback URL").ClickAsync();
        await PressAsync("End");
        await TypeAsync("-2");
        await PressAsync("Tab");
        await TypeAsync("Bearer 7f3k");
        await DropAsync(unnoticed: () => TypeAsync("9q2m"), noticed: () => TypeAsync("8x4w"));
        await PressAsync("Enter");
        await Window.SaysAsync("Changes saved");

        await Button("Send test").DblClickAsync();
        await Window.SaysAsync("Test delivered");
        await Expect(Window.Text("Changes saved")).ToHaveCountAsync(0);
        await Window.LeaveDialogAsync("Close");

        await Window.Page.GetByRole(AriaRole.Searchbox).First.ClickAsync();
        await TypeAsync("ann@");
        await Expect(Window.Page.Locator("url-field.search")).ToHaveAttributeAsync("rendered", "ann@");
        await Expect(Button("Show event lesson-1")).ToHaveCountAsync(0);
        await Button("Show event lesson-2").ClickAsync();
        await Expect(Dialogs.GetByRole(AriaRole.Definition)).ToContainTextAsync(["Ann Ander", "Fire Safety"]);
        await Window.ShootAsync("event", isWhole: false);
        await Button("Replay event").DblClickAsync();
        await Window.SaysAsync("1 event queued for replay");

        await Eventually.TrueAsync(() => Endpoint.Has("crm-2", "lesson-2"), "the event reaches the new URL");
        var tokens = Endpoint.All.Where(post => post.Subscription == "crm-2").Select(post => post.Headers["Authorization"]);
        Assert.Equal(["Bearer 7f3k9q2m8x4w", "Bearer 7f3k9q2m8x4w"], tokens);
    }

    [Fact]
    public async Task A_choice_and_a_search_survive_a_dropped_connection()
    {
        await Customers.CreateAsync("distant-2", Endpoint.UrlOf("well"));
        await OpenAsync("distant-2");
        await Window.OpenDialogAsync("Edit filter");
        await DropAsync(() => Window.Labelled("Passed lessons").CheckAsync());
        await Window.LeaveDialogAsync("Save");
        await Window.SaysAsync("Passed and unscored lessons");

        await DropAsync(async () =>
        {
            await Window.Page.GetByRole(AriaRole.Searchbox).First.FillAsync("nobody");
            await PressAsync("Enter");
        });
        await Window.SaysAsync("matches “nobody”");
    }

    [Fact]
    public async Task Save_refuses_while_a_file_is_uploading_or_a_secret_is_missing_from_a_draft()
    {
        await Customers.CreateAsync("distant-3", Endpoint.UrlOf("well"));
        await OpenAsync("distant-3");
        await Window.OpenDialogAsync("Settings");
        await Token.FillAsync("Bearer half");
        await Eventually.TrueAsync(() => Window.Page.EvaluateAsync<bool>("sessionStorage.length > 0"), "the draft is stored");
        await Window.Page.ReloadAsync();
        await Button("Save").ClickAsync();
        await Window.SaysAsync("Not saved");
        await Expect(Token).ToBeEmptyAsync();
        await Window.ShootAsync("restored-draft", isWhole: false);
        await Button("Leave blank: Authorization").ClickAsync();
        await Expect(Dialogs).Not.ToContainTextAsync("Not saved");

        // The browser never finishes reading the file.
        await Window.Page.EvaluateAsync("() => { Blob.prototype.arrayBuffer = () => new Promise(() => {}); }");
        await Window.UnfoldAsync("Trusted CA");
        var file = new FilePayload { Name = "root.crt", MimeType = "text/plain", Buffer = Encoding.ASCII.GetBytes("root") };
        await Window.Labelled("Upload CA certificate").SetInputFilesAsync(file);
        await Button("Save").ClickAsync();
        await Window.SaysAsync("Not saved");
        await Window.SaysAsync("still uploading");
        await Window.ShootAsync("uploading", isWhole: false);

        await Window.SaysAsync("was interrupted");
        await Expect(Window.Labelled("Upload CA certificate")).ToBeEnabledAsync();
    }

    [Fact]
    public async Task A_replay_range_stays_as_typed_and_an_incomplete_end_is_refused()
    {
        await Customers.CreateAsync("distant-6", Endpoint.UrlOf("well"), events: 1);
        await Endpoint.CountAsync(1);
        await OpenAsync("distant-6");
        await Window.OpenDialogAsync("Replay time range …");
        await Expect(Button("Replay 1 event")).ToBeEnabledAsync();
        Link.RoundTrip = TimeSpan.FromMilliseconds(300);

        await Window.Labelled("From").FocusAsync();
        await TypeAsync("11112020");
        await Expect(Button("Replay 1 event")).ToBeEnabledAsync();
        await Expect(Window.Labelled("From")).ToHaveValueAsync("2020-11-11T12:00");

        await Window.Labelled("To (optional)").FocusAsync();
        await TypeAsync("12122020");
        await Button("Replay 1 event").PressAsync("Enter");
        await Expect(Window.Labelled("To (optional)")).ToBeFocusedAsync();
        await Window.SaysAsync("complete date and time");
        await Window.ShootAsync("replay-range", isWhole: false);
    }

    [Fact]
    public async Task A_ticked_lesson_does_not_overwrite_an_id_that_is_being_typed()
    {
        await Customers.CreateAsync("distant-7", Endpoint.UrlOf("well"), events: 1);
        await OpenAsync("distant-7");
        await Window.OpenDialogAsync("Edit filter");
        await Window.Labelled("Selected lessons").CheckAsync();
        var lesson = Dialogs.GetByRole(AriaRole.Checkbox);
        var id = await lesson.GetAttributeAsync("data-lesson");

        await Link.StallAsync(async () =>
        {
            await lesson.ClickAsync();
            await Window.Labelled("Lesson IDs").PressAsync("End");
            await TypeAsync(", 555");
        });

        await Window.LeaveDialogAsync("Save");
        await Window.SaysAsync($"Lessons {id}, 555");
    }

    [Fact]
    public async Task Enter_saves_a_filter_or_says_why_not()
    {
        await Customers.CreateAsync("distant-8", Endpoint.UrlOf("well"));
        await OpenAsync("distant-8");
        await Window.OpenDialogAsync("Edit filter");
        await Window.SaysAsync("no recent events");
        await Window.Labelled("Lessons with a minimum score").CheckAsync();
        await Window.Labelled("Minimum score (%)").FillAsync("755");
        await PressAsync("Enter");
        await Window.SaysAsync("Not saved");
        await Window.ShootAsync("filter-not-saved", isWhole: false);

        await Link.StallAsync(async () =>
        {
            await PressAsync("Backspace");
            await PressAsync("Enter");
        });

        await Expect(Dialogs).ToHaveCountAsync(0);
        var view = await Customers.ViewAsync("distant-8");
        Assert.Contains("`75`", view.GetProperty("filter").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Tab_stays_in_a_dialog_and_a_late_error_leaves_the_focus_with_the_typist()
    {
        await Customers.CreateAsync("distant-4", Endpoint.UrlOf("well"));
        await OpenAsync("distant-4");
        await Window.OpenDialogAsync("Settings");
        await Link.StallAsync(async () =>
        {
            await PressAsync("Shift+Tab");
            await Expect(Button("Save")).ToBeFocusedAsync();
            await PressAsync("Tab");
            await Expect(Window.Labelled("Name")).ToBeFocusedAsync();
            await PressAsync("Tab");
            await PressAsync("ControlOrMeta+A");
            await TypeAsync("ftp://a");
            await PressAsync("Enter");
            await Token.ClickAsync();
        });
        await Window.SaysAsync("Not saved");
        await Expect(Token).ToBeFocusedAsync();
        Window.AssertQuiet();
    }

    [Fact]
    public async Task A_repeated_press_acts_once_unless_the_button_is_meant_to_repeat()
    {
        await Customers.CreateAsync("distant-5", Endpoint.UrlOf("well"));
        await OpenAsync("distant-5");
        await Button("Settings").FocusAsync();
        await Link.StallAsync(() => Window.Page.Keyboard.TypeAsync("\n\n"));
        await Window.UnfoldAsync("Custom headers");
        await Link.StallAsync(() => Button("Add header").DblClickAsync());
        await Expect(Window.Labelled("Header name")).ToHaveCountAsync(2);
        await Expect(Dialogs).ToHaveCountAsync(1);
    }

    [Theory]
    [InlineData("Enter")]
    [InlineData("Cancel")]
    [InlineData("Escape")]
    public async Task Closed_settings_leave_no_draft_although_renders_are_late(string exit)
    {
        var id = $"distant-9-{exit}";
        Task<string?> ReadDraftAsync() => Window.Page.EvaluateAsync<string?>($"sessionStorage.getItem('settings-draft/{id}')");
        await Customers.CreateAsync(id, Endpoint.UrlOf("well"));
        await OpenAsync(id);
        await Window.OpenDialogAsync("Settings");
        await Window.Labelled("Callback URL").FocusAsync();
        Link.RoundTrip = TimeSpan.FromMilliseconds(800);

        // Blazor stops rendering after ten unacknowledged renders. Constant typing therefore makes the dialog outlive its result.
        await Window.Labelled("Callback URL").EvaluateAsync("""
            field => {
              const url = field.value;
              window.typist = setInterval(() => {
                field.value = url + Date.now();
                field.dispatchEvent(new Event('input', { bubbles: true }));
              }, 25);
            }
            """);
        await Eventually.TrueAsync(async () => await ReadDraftAsync() is not null, "the draft is stored");
        await Link.StallAsync(async () =>
        {
            await TypeAsync("0123456789");
            if (exit == "Escape")
            {
                // Another edit would end the question.
                await Window.Page.EvaluateAsync("clearInterval(typist)");
            }

            await (exit == "Cancel" ? Button("Cancel").ClickAsync() : PressAsync(exit));
        });
        if (exit == "Escape")
        {
            await Button("Discard").ClickAsync();
        }

        await Expect(Dialogs).ToHaveCountAsync(0);

        // Whatever the closed dialog has sent arrives before the next dialog.
        Link.RoundTrip = TimeSpan.Zero;
        await Window.OpenDialogAsync("Edit filter");
        Assert.Null(await ReadDraftAsync());
    }

    [Fact]
    public async Task Keys_that_follow_a_dismissed_menu_or_question_are_not_lost()
    {
        var url = Endpoint.UrlOf("well");
        await Customers.CreateAsync("distant-10", url);
        await OpenAsync("distant-10");
        await Button("Theme").PressAsync("Enter");
        await Expect(Window.By(AriaRole.Menuitemradio, "System")).ToBeFocusedAsync();
        await Link.StallAsync(async () =>
        {
            await PressAsync("Escape");
            await PressAsync("Shift+Tab");
        });
        await Expect(Button("Theme")).ToHaveAttributeAsync("aria-expanded", "false");
        await Window.Page.GetByRole(AriaRole.Menu).WaitForAsync(new() { State = WaitForSelectorState.Detached });
        await Expect(Window.By(AriaRole.Link, "Docs")).ToBeFocusedAsync();

        await Window.OpenDialogAsync("Settings");
        await Window.Labelled("Callback URL").FillAsync($"{url}-");
        await PressAsync("Escape");
        await Expect(Button("Keep editing")).ToBeFocusedAsync();
        await Link.StallAsync(async () =>
        {
            await PressAsync("Enter");
            await TypeAsync("abc");
        });
        await Expect(Window.Labelled("Callback URL")).ToHaveValueAsync($"{url}-abc");
    }

    private ILocator Button(string name) => Window.By(AriaRole.Button, name);

    private Task PressAsync(string key) => Window.Page.Keyboard.PressAsync(key);

    private Task TypeAsync(string text) => Window.Page.Keyboard.TypeAsync(text, new() { Delay = 80 });

    private async Task OpenAsync(string id)
    {
        await Window.Page.GotoAsync(Link.Url + await Customers.LinkAsync(id));
        await Button("Open portal").ClickAsync();
        await Button("Settings").WaitForAsync();
    }

    /// <summary>Loses the connection, acts before and after the page has noticed that, and waits for the reconnection.</summary>
    private async Task DropAsync(Func<Task> unnoticed, Func<Task>? noticed = null)
    {
        await Link.StallAsync(async () =>
        {
            await unnoticed();
            Link.Drop();
            await Window.SaysAsync("Connection lost");
            await (noticed?.Invoke() ?? Task.CompletedTask);
        });
        await Expect(Window.Text("Connection lost")).ToBeHiddenAsync();
    }
}
