using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

[Collection(nameof(Browsers))]
public sealed class InvitationPageTests(DashboardCluster cluster, Chromium chromium) : OnCluster(cluster, chromium)
{
    private readonly Chromium _chromium = chromium;

    [Fact]
    public async Task An_invited_customer_creates_tests_and_checks_a_subscription_on_a_phone()
    {
        await Customers.CreateAsync("inviting-1", Endpoint.UrlOf("well"));
        await Window.SignInAsync(DashboardCluster.Key);
        await Window.GoAsync("/subscriptions");
        await Window.OpenDialogAsync("Invite customer");
        await Window.Labelled("ID").FillAsync("invited-1");
        await Window.By(AriaRole.Button, "Create invitation").ClickAsync();
        var link = new Uri(await Window.By(AriaRole.Region, "New invitation").InnerTextAsync());

        await using var phone = await _chromium.OpenAsync(Cluster.Nodes[1].Setup.Url, BrowserWindow.Hand);
        await phone.Page.GotoAsync(link.PathAndQuery + link.Fragment);
        await phone.Labelled("Callback URL").FillAsync("example.com/hook");
        await phone.Labelled("Authorization header (optional)").FillAsync("Bearer of-this-test");
        await phone.By(AriaRole.Button, "Create webhook").ClickAsync();
        await Expect(phone.Labelled("Callback URL")).ToHaveAttributeAsync("aria-invalid", "true");
        await phone.AssertAccessibleAsync();
        await phone.AssertNoLoginAsync();
        await phone.AssertNoSidewaysScrollAsync();

        await phone.Labelled("Callback URL").FillAsync(Endpoint.UrlOf("well"));
        await phone.By(AriaRole.Button, "Create webhook").ClickAsync();
        await phone.SaysAsync("Copy it now");
        var secret = await phone.By(AriaRole.Textbox, "Signing secret").InputValueAsync();
        await phone.AssertAccessibleAsync();
        await phone.AssertNoSidewaysScrollAsync();
        await phone.By(AriaRole.Button, "Send test").ClickAsync();
        await phone.SaysAsync("Test delivered");
        var test = Assert.Single(Endpoint.All);
        byte[] signed = [.. Encoding.UTF8.GetBytes($"{test.WebhookId}.{test.Headers["webhook-timestamp"]}."), .. test.Body];
        var signature = HMACSHA256.HashData(Convert.FromBase64String(secret["whsec_".Length..]), signed);
        Assert.Equal($"v1,{Convert.ToBase64String(signature)}", test.Headers["webhook-signature"]);
        await phone.By(AriaRole.Link, "Open portal").ClickAsync();
        await phone.OpenDialogAsync("Check my endpoint");
        await phone.SaysAsync("several test events");
        Assert.Equal("Bearer of-this-test", Assert.Single(Endpoint.All).Headers["Authorization"]);

        await phone.By(AriaRole.Button, "Run check").ClickAsync();
        await phone.SaysAsync("5 of 10 checks passed");
        await phone.SaysAsync("Anyone who knows this URL");
        await phone.AssertAccessibleAsync();
        await Customers.ChangedAsync("invited-1", "create", by: "customer's link");
    }

    [Fact]
    public async Task An_invited_customer_comes_back_on_another_device_with_the_saved_link_and_is_told_what_to_do_without_it()
    {
        using var invited = await Cluster.Nodes[0].Api.PostAsJsonAsync("/v1/subscriptions/invited-7/link", new { invite = true });
        var invitation = (await invited.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("link").GetString()!;
        await Window.Page.GotoAsync(AsRewrittenByAGateway(invitation));
        await Window.Labelled("Callback URL").FillAsync(Endpoint.UrlOf("well"));
        await Window.Labelled("Contact email (optional)").FillAsync("ann");
        await Window.By(AriaRole.Button, "Create webhook").ClickAsync();
        await Expect(Window.Labelled("Contact email (optional)")).ToBeFocusedAsync();
        await Window.Labelled("Contact email (optional)").FillAsync(" ann@example.com ");
        await Window.By(AriaRole.Button, "Create webhook").ClickAsync();
        await Window.SaysAsync("Copy it now");
        await Window.AssertAccessibleAsync();

        // A phone may reload the page while the customer switches to another app.
        var secret = await Window.Page.Locator("#secret").InputValueAsync();
        await Window.Page.ReloadAsync();
        await Expect(Window.Page.Locator("#secret")).ToHaveValueAsync(secret);

        // After an hour, only the session is left.
        await Window.Page.Context.ClearCookiesAsync(new() { Name = "webhook-setup" });
        await Window.Page.ReloadAsync();
        await Window.SaysAsync("If you did not save it");
        await Expect(Window.Page.Locator("#secret")).ToHaveValueAsync("");
        var saved = await Window.ClipboardAfterAsync(async () =>
        {
            await Window.By(AriaRole.Button, "Copy link").ClickAsync();
            await Window.SaysAsync("Copied.");
        });

        await using var phone = await _chromium.OpenAsync(Cluster.Nodes[1].Setup.Url, BrowserWindow.Hand, ColorScheme.Dark);
        foreach (var url in new[] { invitation, "/subscriptions/invited-7" })
        {
            await phone.Page.GotoAsync(url);
            await phone.SaysAsync("Need a new link?");
            await phone.AssertAccessibleAsync();
        }

        var leaks = new ConcurrentQueue<string>();
        phone.Page.Request += (_, request) => leaks.Enqueue(request.Headers.GetValueOrDefault("referer", ""));
        await phone.Page.GotoAsync(AsRewrittenByAGateway(saved));
        await Expect(phone.Page).ToHaveURLAsync(new Regex("/link$"));
        await phone.By(AriaRole.Button, "Open portal").ClickAsync();
        await phone.SaysAsync("ann@example.com");
        Assert.DoesNotContain(leaks, referrer => referrer.Contains(new Uri(saved).Fragment[1..], StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_retry_after_a_lost_response_shows_the_secret_and_the_link_and_a_refused_test_keeps_them()
    {
        using var invited = await Cluster.Nodes[0].Api.PostAsJsonAsync("/v1/subscriptions/invited-8/link", new { invite = true });
        var invitation = (await invited.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("link").GetString()!;
        await using var phone = await _chromium.OpenAsync(Cluster.Nodes[0].Setup.Url, BrowserWindow.Hand);
        await phone.Page.RouteAsync("**/accept", async route =>
        {
            await route.FetchAsync();
            await phone.Page.Context.ClearCookiesAsync(new() { Name = "webhook-session" });
            await route.AbortAsync();
        });
        await phone.Page.GotoAsync(invitation);
        await phone.Labelled("Callback URL").FillAsync(Endpoint.UrlOf("well"));
        await phone.By(AriaRole.Button, "Create webhook").ClickAsync();
        await phone.SaysAsync("The request failed");

        await phone.By(AriaRole.Button, "Create webhook").ClickAsync();

        await phone.SaysAsync("already created");
        await phone.By(AriaRole.Button, "Send test").ClickAsync();
        await phone.SaysAsync("Test delivered");
        await phone.ShootAsync("invitation-retried");
        using var revoked = await Cluster.Nodes[0].Api.DeleteAsync(new Uri("/v1/subscriptions/invited-8/links", UriKind.Relative));
        await phone.By(AriaRole.Button, "Send test").ClickAsync();
        await phone.SaysAsync("was revoked");
        await Expect(phone.By(AriaRole.Textbox, "Signing secret")).ToHaveValueAsync(new Regex("^whsec_"));
        await Expect(phone.By(AriaRole.Textbox, "Portal link")).ToBeVisibleAsync();
    }

    private static string AsRewrittenByAGateway(string link) => link.Replace("#", "%23", StringComparison.Ordinal);
}
