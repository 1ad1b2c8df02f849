using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using Webhook.Messages;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

[Collection(nameof(Browsers))]
public sealed class LearnersPageTests(DashboardCluster cluster, Chromium chromium) : OnCluster(cluster, chromium)
{
    [Fact]
    public async Task Related_events_have_their_own_list_that_says_how_to_erase_them()
    {
        var ida = new User("related-7", "Ida Berg", "ida@related.example.com");
        await Customers.CreateAsync("learners-related", Endpoint.Url);
        await Customers.SendAsync("learners-related", "own", ida);
        await Customers.SendAsync("learners-related", "no-address", ida with { Email = "" });
        await Window.SignInAsync(DashboardCluster.SupportKey);
        await Window.GoAsync("/learners");

        await SearchAsync(ida.Email!);

        await Window.SaysAsync("1 event, 1 related event");
        await Window.SaysAsync("--subscription");
        await Expect(Window.Page.Locator(".related-events tbody tr")).ToContainTextAsync("ID related-7");
        await Window.ShootAsync("learners-related");
        await Window.AssertAccessibleAsync();
        await Window.By(AriaRole.Link, "no-address").ClickAsync();
        await Expect(Window.Page.GetByRole(AriaRole.Dialog)).ToContainTextAsync("Ida Berg");
    }

    [Fact]
    public async Task Support_finds_a_parked_and_a_rejected_result_by_an_address_that_no_URL_contains()
    {
        var ines = new User("learners-7", "Ines Okafor", "ines@learners.example.com");
        await Customers.CreateAsync("learners-1", Endpoint.UrlOf("refuses"));
        await Customers.SendAsync("learners-1", "lesson-1", ines);
        await Customers.SendAsync("learners-1", "lesson-3");
        await Assert.ThrowsAsync<HttpRequestException>(() => Customers.SendAsync("learners-1", "lesson-4", ines with { Id = "" }));
        await Customers.UntilAsync("learners-1", view => view.GetProperty("parked").GetInt32() == 1, "one is parked");
        await Eventually.TrueAsync(
            async () => (await Cluster.Nodes[0].Api.GetFromJsonAsync<JsonElement>("/v1/subscriptions/learners-1/rejections"))
                .GetProperty("rejections").GetArrayLength() == 1,
            "the rejection is stored");
        await Window.SignInAsync(DashboardCluster.SupportKey);
        await Window.GoAsync("/learners");

        await SearchAsync("Ines Okafor");
        await Window.SaysAsync("Names are not searched");
        await Window.Labelled("Subscription ID").FillAsync("learners-unknown");
        await SearchAsync(ines.Email!);
        await Window.SaysAsync("No subscription has this id");
        await Window.Labelled("Subscription ID").FillAsync(" learners-1 ");
        await SearchAsync(ines.Email!);
        await Window.SaysAsync($"Searched learners-1 for {ines.Email}, with no start date.");
        await Expect(Window.Page.Locator(".learner-events .phase")).ToHaveCountAsync(2);
        await Window.ShootAsync("learners-one-subscription");
        await Window.Labelled("Subscription ID").ClearAsync();
        await SearchAsync("Ines Okafor <INES@learners.example.com>");
        await Expect(Window.Text("Searched learners-1 for")).ToBeHiddenAsync();
        await Window.SaysAsync("no such lesson here");
        await Window.SaysAsync("ID learners-7");
        await Expect(Window.Text("never sent")).ToBeHiddenAsync();
        await Window.ShootAsync("learners-found");
        await Window.Text("If a result is not listed").ClickAsync();
        await Expect(Window.Text("never sent")).ToBeVisibleAsync();
        await Expect(Window.Page.Locator(".learner-events .phase")).ToHaveTextAsync(["Rejected", "Parked"]);
        Assert.EndsWith("/learners", Window.Page.Url, StringComparison.Ordinal);
        await Window.AssertAccessibleAsync();

        await Window.By(AriaRole.Link, "lesson-4").ClickAsync();
        await Expect(Window.Page.GetByRole(AriaRole.Dialog)).ToContainTextAsync("was rejected");

        // The first Back closes the dialog.
        await Window.Page.GoBackAsync();
        await Expect(Window.Page).ToHaveURLAsync(new Regex("/learners-1$"));
        await Window.Page.GoBackAsync();
        await Window.By(AriaRole.Link, "lesson-1").WaitForAsync();
        await Window.Page.SetViewportSizeAsync(720, 900);
        var name = Window.Page.Locator(".learner-events").GetByText("Ines Okafor");
        Assert.InRange(await name.EvaluateAsync<int>("name => name.getClientRects().length"), 1, 2);
        await Window.Page.SetViewportSizeAsync(BrowserWindow.Hand, 900);
        await Window.AssertNoSidewaysScrollAsync();
        await Window.ShootAsync("learners-found-phone");

        await Window.GoAsync("/subscriptions/learners-1?search=ines@learners.example.com");
        await Expect(Window.By(AriaRole.Table, "Matching rejected events")).ToContainTextAsync("lesson-4");
        Window.AssertQuiet();
    }

    private async Task SearchAsync(string text)
    {
        await Window.Labelled("Email address or learner ID").FillAsync(text);
        await Window.Page.Keyboard.PressAsync("Enter");
    }
}
