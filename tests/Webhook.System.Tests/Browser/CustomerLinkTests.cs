using System.Net;
using System.Text.Json;
using Microsoft.Playwright;
using Webhook.Delivery;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

/// <summary>What customers can and cannot do with a portal link.</summary>
[Collection(nameof(Browsers))]
public sealed class CustomerLinkTests(DashboardCluster cluster, Chromium chromium) : OnCluster(cluster, chromium)
{
    [Fact]
    [Trait("Category", "Gate")]
    public async Task A_link_grants_customer_access_to_one_subscription_until_it_is_recreated()
    {
        await Customers.CreateAsync("linked-1", Endpoint.UrlOf("well"));
        await Customers.CreateAsync("linked-2", Endpoint.UrlOf("well"));
        await OpenAsync(await Customers.LinkAsync("linked-1"));
        await Window.SaysAsync("Ready for the first event");
        Assert.EndsWith("/subscriptions/linked-1", Window.Page.Url, StringComparison.Ordinal);
        await Expect(Window.By(AriaRole.Button, "Pause")).ToHaveCountAsync(0);
        await Expect(Window.By(AriaRole.Button, "More")).ToHaveCountAsync(0);
        await Expect(Window.By(AriaRole.Navigation, "Main")).ToHaveCountAsync(0);
        await Window.GoAsync("/subscriptions/linked-1?tab=changes");
        await Window.SaysAsync("No events yet");
        await Expect(Window.By(AriaRole.Link, "Changes")).ToHaveCountAsync(0);
        await Window.AssertAccessibleAsync();

        await Window.OpenDialogAsync("Send test");
        await Window.SaysAsync("Test delivered");
        await Window.LeaveDialogAsync("Close");
        await Window.OpenDialogAsync("Settings");
        await Expect(Window.Labelled("Max concurrent requests")).ToHaveCountAsync(0);
        await Window.Labelled("Callback URL").FillAsync(Endpoint.UrlOf("refuses"));
        await Window.By(AriaRole.Button, "Save").ClickAsync();
        await Window.SaysAsync("Changes saved");
        await Expect(Window.Text("customer's link")).ToHaveCountAsync(0);
        Window.AssertQuiet();
        await Customers.ChangedAsync("linked-1", "change of settings", by: "customer's link");

        foreach (var path in new[] { "/subscriptions/linked-2", "/subscriptions/linked-1x", "/subscriptions", "/learners", "/cluster", "/audit", "/" })
        {
            Assert.Equal((int)HttpStatusCode.Forbidden, (await Window.Page.GotoAsync(path))!.Status);
        }

        Assert.Equal((int)HttpStatusCode.Unauthorized, (await Window.Page.APIRequest.GetAsync("/v1/subscriptions/linked-1")).Status);
        await Window.GoAsync("/subscriptions/linked-1");
        await Customers.RecreateAsync("linked-1", Endpoint.UrlOf("well"));
        await Window.SaysAsync("not valid for this subscription");
    }

    [Fact]
    public async Task A_customer_adds_a_header_creates_a_secret_and_previews_a_transformation()
    {
        await Customers.CreateAsync("linked-4", Endpoint.UrlOf("well"), events: 1);
        await Customers.UntilAsync("linked-4", v => v.GetProperty("delivered").GetInt64() == 1, "there is a real event");
        await OpenAsync(await Customers.LinkAsync("linked-4"));
        await Window.OpenDialogAsync("Settings");
        await Window.UnfoldAsync("Custom headers");
        await Window.By(AriaRole.Button, "Add header").ClickAsync();
        await Window.Labelled("Header name").FillAsync("X-Api-Key");
        await Window.Labelled("Header value").FillAsync("of-this-test");
        await Window.By(AriaRole.Button, "Create secret").ClickAsync();
        await Expect(Window.By(AriaRole.Region, "New signing secret")).ToContainTextAsync("whsec_");
        await Window.UnfoldAsync("Payload transformation");
        await Window.Labelled("Transformation").FillAsync("{who: user.name");
        await Window.SaysAsync("Unexpected end of expression");
        await Window.Labelled("Preview with").SelectOptionAsync("lesson-1");
        await Window.Labelled("Transformation").FillAsync("{who: user.name}");
        await Expect(Window.By(AriaRole.Region, "Result")).ToContainTextAsync("\"who\": \"Sample Sampleson\"");
        await Window.AssertAccessibleAsync();
        await Window.By(AriaRole.Button, "Save").ClickAsync();
        await Window.LeaveDialogAsync("Save and close");
        await Window.Text("Credentials and details").ClickAsync();
        await Window.SaysAsync("{who: user.name}");
        var view = await Customers.ViewAsync("linked-4");
        Assert.True(view.GetProperty("secret_set").GetBoolean());
        Assert.Equal("X-Api-Key", Assert.Single(view.GetProperty("headers_set").EnumerateArray()).GetString());

        await Window.OpenDialogAsync("Settings");
        await Expect(Window.Page.Locator(".settings details[open]")).ToHaveCountAsync(2);
        await Window.Labelled("Callback URL").PressAsync("Escape");
        await Expect(Window.Page.GetByRole(AriaRole.Dialog)).ToHaveCountAsync(0);
        await Window.OpenDialogAsync("Settings");
        await Window.Labelled("Authorization header").FillAsync("Bearer of-this-test");
        await Window.Labelled("Authorization header").PressAsync("Enter");
        await Expect(Window.Page.GetByRole(AriaRole.Dialog)).ToHaveCountAsync(0);
        await Customers.UntilAsync("linked-4", v => v.GetProperty("authorization_set").GetBoolean(), "the header value alone is saved");
        Window.AssertQuiet();
    }

    [Fact]
    public async Task The_signing_secret_is_rotated_only_after_confirmation_even_if_it_was_created_while_the_dialog_was_open()
    {
        await Customers.CreateAsync("linked-5", Endpoint.UrlOf("well"));
        await OpenAsync(await Customers.LinkAsync("linked-5"));
        await Window.OpenDialogAsync("Settings");
        using var created = await Cluster.Nodes[0].Api.PostAsync(new Uri("/v1/subscriptions/linked-5/secret", UriKind.Relative), null);
        await Window.By(AriaRole.Button, "Create secret").ClickAsync();
        await Window.By(AriaRole.Button, "Keep current secret").ClickAsync();
        await Expect(Window.Page.GetByRole(AriaRole.Dialog)).ToHaveCountAsync(1);
        await Window.LeaveDialogAsync("Cancel");
        Assert.False((await Customers.ViewAsync("linked-5")).TryGetProperty("previous_secret_until", out _));

        await Window.Text("Credentials and details").ClickAsync();
        await Window.SaysAsync("Set (hidden)");
        await Window.OpenDialogAsync("Settings");
        await Window.By(AriaRole.Button, "Rotate secret").ClickAsync();
        await Window.By(AriaRole.Button, "Rotate").ClickAsync();
        await Expect(Window.By(AriaRole.Region, "New signing secret")).ToContainTextAsync("whsec_");
        Assert.True((await Customers.ViewAsync("linked-5")).TryGetProperty("previous_secret_until", out _));
    }

    [Theory]
    [InlineData("The previous secret, from before that rotation", 0)]
    [InlineData("The current secret, from that rotation", 1)]
    public async Task A_second_rotation_asks_which_secret_the_endpoint_uses_and_keeps_it(string choice, int kept)
    {
        var id = $"linked-rotated-{kept}";
        await Customers.CreateAsync(id, Endpoint.UrlOf("well"));
        Webhook.Domain.Secret[] secrets = [await RotateAsync(), await RotateAsync()];
        await Window.Page.SetViewportSizeAsync(BrowserWindow.Hand, 664);
        await Window.OpenPortalAsync(await Customers.LinkAsync(id));
        await Window.OpenDialogAsync("Settings");

        await Window.By(AriaRole.Button, "Rotate secret").ClickAsync();
        await Expect(Window.By(AriaRole.Button, "Rotate")).ToBeDisabledAsync();
        await Window.Labelled(choice).CheckAsync();
        await Window.AssertAccessibleAsync();
        await Window.ShootAsync("second-rotation", isWhole: false);
        await Window.By(AriaRole.Button, "Rotate").ClickAsync();

        await Expect(Window.By(AriaRole.Button, "Copy secret")).ToBeInViewportAsync(new() { Ratio = 1 });
        await Window.ShootAsync("second-rotation-done", isWhole: false);
        (await Cluster.Nodes[0].Api.PostAsync($"/v1/subscriptions/{id}/test", null)).EnsureSuccessStatusCode();
        var post = Assert.Single(Endpoint.All);
        var timestamp = long.Parse(post.Headers["webhook-timestamp"], null);
        Assert.Equal(
            WebhookSignature.Sign([secrets[kept]], post.WebhookId, timestamp, post.Body),
            post.Headers["webhook-signature"].Split(' ')[1]);

        async Task<Webhook.Domain.Secret> RotateAsync()
        {
            using var response = await Cluster.Nodes[0].Api.PostAsync($"/v1/subscriptions/{id}/secret", null);
            return new(JsonElement.Parse(await response.Content.ReadAsStringAsync()).GetProperty("secret").GetString()!);
        }
    }

    [Fact]
    public async Task A_customer_cannot_end_a_pause_even_from_a_dialog_that_was_opened_before_it()
    {
        await Customers.CreateAsync("linked-6", Endpoint.UrlOf("fails"), events: 1);
        await OpenAsync(await Customers.LinkAsync("linked-6"));
        await Customers.WaitForPhaseAsync(Window, "linked-6", "Suspended");
        Endpoint.Answer = _ => 200;
        await Window.OpenDialogAsync("Send test");
        await Window.SaysAsync("Test delivered");

        using var paused = await Cluster.Nodes[0].Api.PostAsync(new Uri("/v1/subscriptions/linked-6/pause", UriKind.Relative), null);
        await Window.By(AriaRole.Button, "Deliver 1 queued event now").ClickAsync();
        await Expect(Window.Page.GetByRole(AriaRole.Dialog)).ToContainTextAsync("paused");
        await Window.LeaveDialogAsync("Close");
        await Customers.WaitForPhaseAsync(Window, "linked-6", "Paused");
        await Expect(Window.By(AriaRole.Button, "Resume")).ToHaveCountAsync(0);
        await Expect(Window.By(AriaRole.Button, "Retry now")).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task The_landing_page_keeps_its_link_through_a_reload_until_the_link_is_used()
    {
        await Customers.CreateAsync("linked-reload", Endpoint.UrlOf("well"));
        await Window.Page.GotoAsync(await Customers.LinkAsync("linked-reload"));
        await Window.By(AriaRole.Button, "Open portal").WaitForAsync();

        await Window.Page.ReloadAsync();

        await Window.By(AriaRole.Button, "Open portal").ClickAsync();
        await Window.SaysAsync("Ready for the first event");
        await Window.Page.GoBackAsync();
        await Window.By(AriaRole.Link, "Open linked-reload").WaitForAsync();
    }

    [Fact]
    public async Task A_link_needs_a_click_and_an_intact_token_and_the_token_is_removed_from_the_URL()
    {
        await Customers.CreateAsync("linked-3", Endpoint.UrlOf("well"));
        var link = await Customers.LinkAsync("linked-3");
        await Window.Page.GotoAsync(link);
        await Window.By(AriaRole.Button, "Open portal").WaitForAsync();
        Assert.EndsWith("/link", Window.Page.Url, StringComparison.Ordinal);
        await Window.AssertAccessibleAsync();
        await Window.Page.GotoAsync("/subscriptions/linked-3");
        await Window.By(AriaRole.Heading, "Webhook.Actors").WaitForAsync();
        Assert.Contains("/sign-in", Window.Page.Url, StringComparison.Ordinal);

        await OpenAsync($"{link[..^9]}{(link[^9] == 'A' ? 'B' : 'A')}{link[^8..]}");
        await Window.SaysAsync("This link has expired");
        await Window.Page.GotoAsync("/link");
        await Window.SaysAsync("The link is incomplete.");

        // Opening the link in the same tab changes only the URL fragment.
        await Window.Page.GotoAsync(link);
        await Window.By(AriaRole.Button, "Open portal").ClickAsync();
        await Window.SaysAsync("Ready for the first event");
        await Window.Page.GotoAsync("/link");
        await Window.By(AriaRole.Link, "Open linked-3").ClickAsync();
        await Window.SaysAsync("Ready for the first event");
    }

    private async Task OpenAsync(string link)
    {
        await Window.Page.GotoAsync("about:blank");
        await Window.Page.GotoAsync(link);
        await Window.By(AriaRole.Button, "Open portal").ClickAsync();
    }
}
