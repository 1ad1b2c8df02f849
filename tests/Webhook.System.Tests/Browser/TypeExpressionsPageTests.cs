using System.Text;
using System.Text.Json;
using Microsoft.Playwright;
using Webhook.Messages;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

/// <summary>A customer gives each event type its own filter and transformation.</summary>
[Collection(nameof(Browsers))]
public sealed class TypeExpressionsPageTests(CatalogNode platform, Chromium chromium)
    : IClassFixture<CatalogNode>, IClassFixture<Chromium>, IAsyncLifetime
{
    private const string Lesson = "lesson.completed";
    private const string Course = "course.completed";
    private const string Enrolment = "enrolment.created";
    private const string Passed = "score_percent >= `80`";
    private const string Sales = "user.custom_fields.Department == 'Sales'";
    private const string Scores = "{learner: user.id, score: score_percent}";
    private const string Courses = "{learner: user.id, course: data.course.id}";

    private static readonly string[] Both = [Course, Lesson];

    private readonly Customers _customers = new(platform.Node);
    private ScriptedEndpoint _endpoint = null!;
    private BrowserWindow _window = null!;
    private string _id = "";

    private ILocator Dialog => _window.Page.GetByRole(AriaRole.Dialog);

    private ILocator Summary => _window.By(AriaRole.Region, "What your endpoint will receive");

    private IEnumerable<string> Bodies => _endpoint.All.Select(post => Encoding.UTF8.GetString(post.Body));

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
    public async Task A_new_type_is_asked_for_by_keyboard_and_lessons_keep_their_expressions()
    {
        await CreateAsync("own-1", new { filter = Sales, transformation = Scores });
        await SendLessonsAsync();
        await OpenAsync("Edit event types");
        await _window.By(AriaRole.Checkbox, Course).PressAsync("Space");
        await Expect(Radio(Course, "All events")).Not.ToBeCheckedAsync();
        await Expect(Radio(Course, "Whole payload")).Not.ToBeCheckedAsync();
        await LookAsync("own-asks");

        await _window.Page.SetViewportSizeAsync(BrowserWindow.Hand, 700);
        await Button("Save").PressAsync("Enter");
        await Expect(Editor(Course).Locator(".mud-alert:focus")).ToContainTextAsync("which events");
        await Expect(Radio(Course, "All events")).ToBeInViewportAsync();
        await _window.ShootAsync("own-unanswered-phone", isWhole: false);
        await _window.Page.Keyboard.PressAsync("Tab");
        await Expect(Radio(Course, "All events")).ToBeFocusedAsync();
        await Button($"Copy the filter of {Lesson}").PressAsync("Enter");
        await Expect(Summary).ToContainTextAsync("would be sent for 1 of 3 recent learners");
        await Expect(Dialog.Locator("form .mud-alert")).ToHaveCountAsync(0);

        await Button("Save").PressAsync("Enter");
        await Expect(Editor(Course).Locator(".mud-alert:focus")).ToContainTextAsync("what the body contains");
        await Radio(Course, "Whole payload").PressAsync("Space");
        await Expect(Summary).ToContainTextAsync("the learner's name and an email address");
        await _window.Page.Keyboard.PressAsync("ArrowDown");
        await Field(Course, "Transformation").FillAsync(Courses);
        await Expect(_window.By(AriaRole.Region, $"Result for {Course}")).ToContainTextAsync("\"course\": \"3\"");
        await Expect(Summary).Not.ToContainTextAsync("name and an email address");
        await TabWalk.AssertCompleteAsync(_window.Page, "Event types");
        await LookAsync("own-answered");
        await Button("Save").PressAsync("Enter");
        await _window.SaysAsync("Test your endpoint");
        await _window.LeaveDialogAsync("Close");

        await SendCourseAsync("other-department", "8", "Legal");
        await SendCourseAsync("sales", "7", "Sales");
        await _customers.SendAsync(_id, "later", Learner("7", "Sales"));
        await DeliveredAsync(3);
        Assert.Equal(["""{"learner":"7","course":"3"}""", """{"learner":"7","score":100.0}"""], Bodies.Skip(1));
        await _window.UnfoldAsync("Credentials and details");
        await _window.SaysAsync(Courses);
        await LookAsync("own-card");
        _window.AssertQuiet();
    }

    [Fact]
    public async Task Narrowing_the_lessons_preset_shows_that_courses_are_still_sent_for_everyone()
    {
        await CreateAsync("own-2", new { event_types = Both, filter = Passed, expressions = Entry(Course, null, null) });
        await SendLessonsAsync();
        await OpenAsync("Edit filter");
        await Radio(Lesson, "Events that meet a condition").CheckAsync();
        await Expect(Field(Lesson, "Condition")).ToHaveValueAsync(Passed);

        await Field(Lesson, "Condition").FillAsync($"{Passed} && {Sales}");

        await Expect(Editor(Lesson)).ToContainTextAsync("1 of the last 3 events");
        await Expect(Editor(Course)).ToContainTextAsync("all events are sent");
        await Radio(Course, "Events that meet a condition").CheckAsync();
        await Field(Course, "Condition").FillAsync("user.id = 7");
        await Button("Save").ClickAsync();
        await Expect(Field(Course, "Condition")).ToBeFocusedAsync();
        await Field(Course, "Condition").FillAsync(Sales);
        await Expect(Editor(Course)).ToContainTextAsync("1 of 3 recent learners");
        await Expect(Dialog.Locator(".mud-alert")).ToHaveCountAsync(0);
        await TabWalk.AssertCompleteAsync(_window.Page, "Filter events");
        await LookAsync("own-filters");

        await _window.Page.ReloadAsync();
        await Expect(Field(Course, "Condition")).ToHaveValueAsync(Sales);
        await _window.LeaveDialogAsync("Save");
        Assert.Equal((Sales, $"{Passed} && {Sales}"), (await ReadAsync(Course, "filter"), await ReadAsync(Lesson, "filter")));
        await _window.Page.ReloadAsync();
        await _window.OpenDialogAsync("Settings");
        await Expect(Dialog).ToHaveCountAsync(1);
        _window.AssertQuiet();
    }

    [Fact]
    public async Task A_third_type_gets_no_other_types_transformation_unasked_and_a_copy_is_warned_of()
    {
        await CreateAsync(
            "own-3", new { event_types = Both, transformation = Scores, expressions = Entry(Course, null, Courses) });
        await OpenAsync("Edit event types");
        await _window.By(AriaRole.Checkbox, Enrolment).CheckAsync();
        await Expect(Radio(Enrolment, "All events")).ToBeCheckedAsync();
        await Expect(Editor(Enrolment).GetByRole(AriaRole.Textbox)).ToHaveCountAsync(0);

        await Button($"Copy the transformation of {Course}").ClickAsync();

        await _window.SaysAsync($"could not tell {Course}, {Enrolment} apart");
        await Field(Enrolment, "Transformation").FillAsync("{learner: user.id, course: data.course.id, score: score_percent}");
        await _window.SaysAsync("Check the transformation");
        await _window.SaysAsync("sends null as score");
        await LookAsync("own-warnings");
        await Field(Enrolment, "Transformation").FillAsync("{type: type, learner: user.id}");
        await Expect(Dialog.Locator("form .mud-alert")).ToHaveCountAsync(0);
        await Button("Save").ClickAsync();
        await _window.SaysAsync("Test your endpoint");
        Assert.Equal((Scores, Courses), (await ReadAsync(Lesson, "transformation"), await ReadAsync(Course, "transformation")));
    }

    [Fact]
    public async Task A_colleagues_filter_stops_a_restored_form_which_then_asks()
    {
        await CreateAsync("own-4", new { });
        await OpenAsync("Edit event types");
        await _window.By(AriaRole.Checkbox, Course).CheckAsync();
        await _window.Page.WaitForFunctionAsync("() => Object.keys(sessionStorage).some(key => key.includes('-draft/'))");
        await PutAsync(new { filter = Sales });
        await Button("Save").ClickAsync();
        await Expect(_window.By(AriaRole.List, "Current settings")).ToContainTextAsync(Sales);
        await Expect(Radio(Course, "All events")).Not.ToBeCheckedAsync();
        await LookAsync("own-conflict");

        await _window.Page.ReloadAsync();
        await Button($"Copy the filter of {Lesson}").ClickAsync();
        await Button("Save").ClickAsync();
        await Button("Save anyway").ClickAsync();

        await _window.SaysAsync("Test your endpoint");
        Assert.Equal(Sales, await ReadAsync(Course, "filter"));
    }

    [Fact]
    public async Task After_a_return_to_lessons_a_course_is_parked_until_its_type_is_selected_again()
    {
        await CreateAsync("own-5", new { event_types = Both });
        (await platform.Node.Api.PostAsync($"/v1/subscriptions/{_id}/pause", null)).EnsureSuccessStatusCode();
        await SendCourseAsync("queued", "7", "Sales");
        await PutAsync(new { event_types = (string[]?)null });
        await PutAsync(new { transformation = Scores });
        (await platform.Node.Api.PostAsync($"/v1/subscriptions/{_id}/resume", null)).EnsureSuccessStatusCode();
        await OpenAsync("Settings");
        await _window.Labelled("Preview with").SelectOptionAsync("queued");
        await _window.SaysAsync("does not apply");
        await _window.LeaveDialogAsync("Cancel");
        await LookAsync("own-parked");

        await _window.OpenDialogAsync("Select event types");
        await _window.By(AriaRole.Checkbox, Course).CheckAsync();
        await Radio(Course, "Transformed payload").CheckAsync();
        await Field(Course, "Transformation").FillAsync(Courses);
        await Button("Save").ClickAsync();
        await _window.LeaveDialogAsync("Close");
        await _window.OpenDialogAsync("Replay parked");
        await _window.LeaveDialogAsync("Replay parked");

        await DeliveredAsync(1);
        Assert.Equal(["""{"learner":"7","course":"3"}"""], Bodies);
    }

    [Fact]
    public async Task A_parked_events_own_transformation_is_corrected_and_each_types_is_in_Settings()
    {
        await CreateAsync("own-6", new { event_types = Both, expressions = Entry(Course, null, "{n: length(user.ext_uid)}") });
        await SendCourseAsync("broken", "7", "Sales");
        await OpenAsync("Edit transformation");
        await Expect(Field(Course, "Preview with")).ToHaveValueAsync("broken");
        await Expect(Editor(Lesson)).ToHaveCountAsync(0);
        await LookAsync("own-failed");
        await Field(Course, "Transformation").FillAsync(Courses);
        await Button("Save").ClickAsync();
        await _window.LeaveDialogAsync("Replay parked");
        await DeliveredAsync(1);

        await _window.OpenDialogAsync("Settings");
        await Field(Lesson, "Transformation").FillAsync(Scores);
        await Field(Course, "Transformation").FillAsync("{id: ");
        await Button("Save").ClickAsync();
        await Expect(Field(Course, "Transformation")).ToBeFocusedAsync();
        await Field(Course, "Transformation").FillAsync("{type: type}");
        await LookAsync("own-settings");
        await _window.LeaveDialogAsync("Save");

        Assert.Equal(Scores, await ReadAsync(Lesson, "transformation"));
        Assert.Equal("{type: type}", await ReadAsync(Course, "transformation"));
        _window.AssertQuiet();
    }

    [Fact]
    public async Task Check_filter_starts_at_the_troubled_type_among_many_and_claims_nothing_without_an_example()
    {
        var entries = Enumerable.Range(0, 98)
            .ToDictionary(i => $"badge{i}.earned", object (i) => new { filter = $"data.level > `{i}`", transformation = "" });
        entries[Course] = new { filter = "user.id == 'nobody'", transformation = "" };
        await CreateAsync("own-7", new { event_types = entries.Keys.Append(Lesson), expressions = entries });
        for (var i = 0; i < 10; i++)
        {
            await SendCourseAsync($"course-{i}", "7", "Sales");
        }

        await OpenAsync("Check filter");

        await Expect(Radio(Course, "Events that meet a condition")).ToBeFocusedAsync();
        await Expect(Editor(Course)).ToContainTextAsync("leaves out every recent event");
        await Expect(Editor("badge7.earned")).ToContainTextAsync("could not be tried");
        await Expect(_window.Page.Locator(".copy-expression option")).ToHaveCountAsync(0);
        await Editor(Course).GetByText("Copy another type's filter").ClickAsync();
        await Field(Course, "Type to copy the filter from").SelectOptionAsync("badge7.earned");
        await Editor(Course).GetByText("Copy this type's filter").ClickAsync();
        await Expect(Field(Course, "Condition")).ToHaveValueAsync("data.level > `7`");
        await _window.ShootAsync("own-many", isWhole: false);
        await Field(Course, "Condition").FillAsync(Sales);
        await Button("Save").ClickAsync();
        await _window.LeaveDialogAsync("Replay 10 events");
        await DeliveredAsync(10);
        await _window.ShootAsync("own-many-card", isWhole: false);
        _window.AssertQuiet();
    }

    private static Dictionary<string, object> Entry(string type, string? filter, string? transformation) =>
        new() { [type] = new { filter, transformation } };

    private static User Learner(string id, string department) => new(id, $"Learner {id}", $"learner-{id}@example.com")
    {
        CustomFields = new CustomFields().Add("Department", department),
    };

    private ILocator Button(string name) => _window.By(AriaRole.Button, name);

    private ILocator Editor(string type) => _window.By(AriaRole.Group, type);

    private ILocator Radio(string type, string name) =>
        Editor(type).GetByRole(AriaRole.Radio, new() { Name = name, Exact = true });

    private ILocator Field(string type, string label) => Editor(type).GetByLabel(label, new() { Exact = true });

    private async Task CreateAsync(string id, object settings)
    {
        _id = id;
        await _customers.CreateAsync(id, _endpoint.UrlOf("well"));
        await PutAsync(settings);
    }

    private async Task PutAsync(object settings) =>
        (await platform.Node.Api.PutAsJsonAsync($"/v1/subscriptions/{_id}", settings)).EnsureSuccessStatusCode();

    private async Task OpenAsync(string button)
    {
        await _window.OpenPortalAsync(await _customers.LinkAsync(_id));
        await _window.OpenDialogAsync(button);
    }

    private async Task SendLessonsAsync()
    {
        foreach (var (id, department) in new[] { ("7", "Sales"), ("8", "Legal"), ("9", "Support") })
        {
            await _customers.SendAsync(_id, $"lesson-{id}", Learner(id, department));
        }
    }

    private async Task SendCourseAsync(string eventId, string learner, string department)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"/v1/subscriptions/{_id}/events");
        request.Headers.Add("Idempotency-Key", eventId);
        request.Content = JsonContent.Create(
            new
            {
                type = Course,
                timestamp = "2026-03-01T09:30:00Z",
                user = new { id = learner, name = $"Learner {learner}", custom_fields = new { Department = department } },
                data = new { course = new { id = "3", title = "Fire safety" } },
            },
            options: JsonSerializerOptions.Default);
        (await platform.Node.Api.SendAsync(request)).EnsureSuccessStatusCode();
    }

    private Task DeliveredAsync(int count) =>
        _customers.UntilAsync(_id, view => view.GetProperty("delivered").GetInt64() == count, $"{count} are delivered");

    private async Task<string?> ReadAsync(string type, string field)
    {
        var view = await _customers.ViewAsync(_id);
        return (type == Lesson ? view : view.GetProperty("expressions").GetProperty(type)).GetProperty(field).GetString();
    }

    private async Task LookAsync(string name)
    {
        await _window.Page.SetViewportSizeAsync(BrowserWindow.Hand, 2400);
        await _window.AssertNoSidewaysScrollAsync();
        await _window.ShootAsync($"{name}-phone", isWhole: false);
        await _window.Page.SetViewportSizeAsync(BrowserWindow.Desk, 1700);
        await _window.ShootAsync(name, isWhole: false);
        await _window.AssertAccessibleAsync();
    }
}
