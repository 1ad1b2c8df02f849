using System.Text;
using System.Text.Json;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

[Collection(nameof(Browsers))]
public sealed class EventTypesPageTests(CatalogNode platform, Chromium chromium)
    : IClassFixture<CatalogNode>, IClassFixture<Chromium>, IAsyncLifetime
{
    private const string Lesson = "lesson.completed";
    private const string Course = "course.completed";
    private const string Passed = "score_percent >= `80`";

    private readonly Customers _customers = new(platform.Node);
    private ScriptedEndpoint _endpoint = null!;
    private BrowserWindow _window = null!;

    public async Task InitializeAsync()
    {
        _endpoint = await ScriptedEndpoint.StartAsync(Customers.AnswerOf);
        _window = await chromium.OpenAsync(platform.Node.Setup.Url);
    }

    public async Task DisposeAsync()
    {
        await _window.DisposeAsync();
        await _endpoint.DisposeAsync();
    }

    [Fact]
    public async Task A_customer_selects_a_type_chooses_its_expressions_tests_it_and_goes_back_to_no_list()
    {
        const string id = "types-1";
        await OpenAsync(id, new { filter = Passed, transformation = "{title: lesson.title}" });
        await _window.SaysAsync(CatalogNode.Markup);
        await Box(Course).CheckAsync();
        await Expect(_window.Text("gains a first field")).ToBeInViewportAsync();
        await _window.By(AriaRole.Radio, "All events").CheckAsync();
        await _window.By(AriaRole.Radio, "Transformed payload").CheckAsync();
        await _window.By(AriaRole.Textbox, "Transformation").FillAsync("{title: data.course.title}");
        await Expect(_window.By(AriaRole.Region, $"Result for {Course}")).ToContainTextAsync("Fire safety");
        await Button("Save").ClickAsync();
        await Button($"Send test of {Course}").ClickAsync();
        await _window.SaysAsync("Test delivered");
        await LookAsync("types-tests");
        Assert.Equal("""{"title":"Fire safety"}""", Encoding.UTF8.GetString(Assert.Single(_endpoint.All).Body));
        Assert.Equal($"{Course} {Lesson}", await ReadListAsync(id));
        await _window.LeaveDialogAsync("Close");
        await _window.SaysAsync("Score of at least 80%");
        await LookAsync("types-card");

        await _window.OpenDialogAsync("Send test");
        await _window.SaysAsync($"{Lesson}: Test delivered");
        await _window.Labelled("Event type").SelectOptionAsync(Course);
        await Button("Send another test").ClickAsync();
        await _window.SaysAsync($"{Course}: Test delivered");
        await _window.LeaveDialogAsync("Close");

        var readsType = new
        {
            filter = $"type != '{Lesson}' || {Passed}",
            transformation = "{type: type}",
            expressions = new Dictionary<string, object> { [Course] = new { filter = "", transformation = "" } },
        };
        (await platform.Node.Api.PutAsJsonAsync($"/v1/subscriptions/{id}", readsType)).EnsureSuccessStatusCode();
        await _window.OpenDialogAsync("Edit event types");
        await Box(Course).UncheckAsync();
        await Box("Send lessons without the field type").CheckAsync();
        await _window.SaysAsync("sends the same lessons");
        await Button("Save").ClickAsync();
        await Expect(_window.By(AriaRole.Textbox, "Transformation")).ToBeFocusedAsync();
        await LookAsync("types-back");
        await _window.By(AriaRole.Textbox, "Transformation").FillAsync("{title: lesson.title}");
        await _window.LeaveDialogAsync("Save");
        Assert.Null(await ReadListAsync(id));
        Assert.Equal(Passed, (await _customers.ViewAsync(id)).GetProperty("filter").GetString());
        _window.AssertQuiet();
    }

    [Fact]
    public async Task Unticking_lessons_is_confirmed_and_a_name_that_the_catalog_lacks_is_kept()
    {
        const string id = "types-2";
        await OpenAsync(id, new { event_types = (string[])[Lesson, "badge.earned"] });
        await Expect(Box("badge.earned")).ToBeCheckedAsync();
        await _window.Page.Locator(".event-types summary").Nth(1).ClickAsync();
        await Box(Lesson).UncheckAsync();
        await _window.SaysAsync("cannot be replayed");
        await LookAsync("types-list");

        await Button("Save").ClickAsync();
        await _window.By(AriaRole.Dialog, "Stop receiving lessons?").WaitForAsync();
        Assert.Equal($"badge.earned {Lesson}", await ReadListAsync(id));
        await Button("Stop lessons").ClickAsync();

        await _window.SaysAsync("Test your endpoint");
        Assert.Equal("badge.earned", await ReadListAsync(id));
    }

    [Fact]
    public async Task A_customer_without_expressions_just_ticks_a_type()
    {
        const string id = "types-3";
        await OpenAsync(id, new { });
        await Box(Course).CheckAsync();
        await _window.SaysAsync("starts to receive");
        await Expect(_window.Page.GetByRole(AriaRole.Radio)).ToHaveCountAsync(0);
        await Button("Save").ClickAsync();

        await _window.SaysAsync("Test your endpoint");
        Assert.Equal($"{Course} {Lesson}", await ReadListAsync(id));
    }

    [Fact]
    public async Task An_untouched_invitation_saves_no_list()
    {
        await OpenInvitationAsync("types-4");
        await Button("Create webhook").ClickAsync();

        await _window.SaysAsync("Copy it now");
        Assert.Null(await ReadListAsync("types-4"));
    }

    [Fact]
    public async Task An_invited_customer_chooses_types_and_confirms_leaving_lessons_out()
    {
        await OpenInvitationAsync("types-5");
        await Box(Lesson).UncheckAsync();
        await Button("Create webhook").ClickAsync();
        await _window.SaysAsync("Select at least one");
        await Box(Course).CheckAsync();
        await Box("course.published").CheckAsync();
        await Button("Create webhook").ClickAsync();
        await _window.SaysAsync("Confirm this");
        await LookAsync("types-invitation", isWhole: true);

        await Box("I don't need the results of completed lessons").CheckAsync();
        await Button("Create webhook").ClickAsync();

        await _window.SaysAsync("Copy it now");
        Assert.Equal($"{Course} course.published", await ReadListAsync("types-5"));
    }

    [Fact]
    public async Task The_guide_shows_the_catalog_as_text()
    {
        await _window.Page.GotoAsync("/docs#type-course.completed");

        await _window.SaysAsync(CatalogNode.Markup);
        await _window.SaysAsync("Fire safety");
        await _window.By(AriaRole.Heading, "Choose event types").WaitForAsync();
        await LookAsync("types-guide");
    }

    private ILocator Box(string name) => _window.By(AriaRole.Checkbox, name);

    private ILocator Button(string name) => _window.By(AriaRole.Button, name);

    private async Task OpenAsync(string id, object settings)
    {
        await _customers.CreateAsync(id, _endpoint.UrlOf("well"));
        (await platform.Node.Api.PutAsJsonAsync($"/v1/subscriptions/{id}", settings)).EnsureSuccessStatusCode();
        await _window.OpenPortalAsync(await _customers.LinkAsync(id));
        await _window.OpenDialogAsync("Edit event types");
    }

    private async Task OpenInvitationAsync(string id)
    {
        using var invited = await platform.Node.Api.PostAsJsonAsync($"/v1/subscriptions/{id}/link", new { invite = true });
        await _window.Page.GotoAsync((await invited.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("link").GetString()!);
        await _window.Labelled("Callback URL").FillAsync(_endpoint.UrlOf("well"));
    }

    private async Task<string?> ReadListAsync(string id) =>
        (await _customers.ViewAsync(id)).TryGetProperty("event_types", out var list)
            ? string.Join(' ', list.EnumerateArray())
            : null;

    private async Task LookAsync(string name, bool isWhole = false)
    {
        await _window.Page.SetViewportSizeAsync(BrowserWindow.Hand, 1400);
        await _window.AssertNoSidewaysScrollAsync();
        await _window.ShootAsync($"{name}-phone", isWhole);
        await _window.Page.SetViewportSizeAsync(BrowserWindow.Desk, 1200);
        await _window.ShootAsync(name, isWhole);
        await _window.AssertAccessibleAsync();
    }
}
