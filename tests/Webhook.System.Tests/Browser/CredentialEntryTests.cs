using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

[Collection(nameof(Browsers))]
public sealed class CredentialEntryTests(DashboardCluster cluster, Chromium chromium) : OnCluster(cluster, chromium)
{
    [Fact]
    public async Task A_custom_header_named_Authorization_is_an_error_and_no_conflict()
    {
        await OpenSettingsAsync("entered-1", new { callback_url = Endpoint.UrlOf("well"), authorization = "Bearer old" });
        await Window.UnfoldAsync("Custom headers");
        await AddHeaderAsync("authorization", "Bearer new");

        await Window.By(AriaRole.Button, "Save").ClickAsync();

        await Window.SaysAsync("cannot be a custom header");
        await Expect(Window.By(AriaRole.Button, "Save anyway")).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task A_header_is_removed_and_added_in_one_save_even_at_the_limit()
    {
        var headers = Enumerable.Range(0, 10).ToDictionary(i => $"X-Key-{i}", _ => "old");
        await OpenSettingsAsync("entered-2", new { callback_url = Endpoint.UrlOf("well"), headers });
        await Expect(Window.By(AriaRole.Button, "Add header")).ToBeDisabledAsync();

        await Window.By(AriaRole.Button, "Remove X-Key-3").ClickAsync();
        await AddHeaderAsync("X-Key-3", "new");
        await Window.LeaveDialogAsync("Save");

        Assert.Equal("new", (await DeliverAsync("entered-2")).Headers["X-Key-3"]);
    }

    [Fact]
    public async Task A_pasted_secret_is_refused_for_a_line_break_inside_it_but_not_at_its_end()
    {
        await OpenSettingsAsync("entered-3", new { callback_url = Endpoint.UrlOf("well") });

        await PasteAsync("Bearer abc\r\ndef");
        await Window.SaysAsync("Character 11 is a line break");
        await Window.By(AriaRole.Button, "Save").ClickAsync();
        await Window.SaysAsync("Not saved");
        await Window.ShootAsync("pasted-line-break", isWhole: false);

        await PasteAsync("Bearer abcdef\n");
        await Window.LeaveDialogAsync("Save");
        Assert.Equal("Bearer abcdef", (await DeliverAsync("entered-3")).Headers["Authorization"]);
        Window.AssertQuiet();
    }

    [Fact]
    public async Task An_invitation_refuses_a_pasted_line_break_too()
    {
        await Customers.CreateAsync("entered-4", Endpoint.UrlOf("well"));
        await Window.SignInAsync(DashboardCluster.Key);
        await Window.GoAsync("/subscriptions");
        await Window.OpenDialogAsync("Invite customer");
        await Window.Labelled("ID").FillAsync("entered-5");
        await Window.By(AriaRole.Button, "Create invitation").ClickAsync();
        var link = new Uri(await Window.By(AriaRole.Region, "New invitation").InnerTextAsync());
        await Window.Page.GotoAsync(link.PathAndQuery + link.Fragment);
        await Window.Labelled("Callback URL").FillAsync(Endpoint.UrlOf("well"));

        await PasteAsync("Bearer abc\ndef");
        await Window.Page.Keyboard.PressAsync("Enter");

        await Window.SaysAsync("Character 11 is a line break");
    }

    private async Task OpenSettingsAsync(string id, object settings)
    {
        (await Cluster.Nodes[0].Api.PutAsJsonAsync($"/v1/subscriptions/{id}", settings)).EnsureSuccessStatusCode();
        await Window.OpenPortalAsync(await Customers.LinkAsync(id));
        await Window.OpenDialogAsync("Settings");
    }

    private async Task AddHeaderAsync(string name, string value)
    {
        await Window.By(AriaRole.Button, "Add header").ClickAsync();
        await Window.Labelled("Header name").FillAsync(name);
        await Window.Labelled("Header value").FillAsync(value);
    }

    private Task<string> PasteAsync(string text) => Window.ClipboardAfterAsync(async () =>
    {
        await Window.Page.EvaluateAsync("text => navigator.clipboard.writeText(text)", text);
        await Window.Page.Locator("input[data-secret]").First.PressAsync("ControlOrMeta+A");
        await Window.Page.Keyboard.PressAsync("ControlOrMeta+V");
    });

    private async Task<Received> DeliverAsync(string id)
    {
        await Customers.SendAsync(id, "lesson-1");
        await Endpoint.CountAsync(1);
        return Endpoint.All[0];
    }
}
