using System.Net.Http.Headers;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Mail;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Security;
using Webhook.Cluster.Subscriptions;
using Webhook.Domain.Commands;
using Webhook.Tests.Mail;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Dashboard.Links;

/// <summary>The page that an emailed link opens while the contact address is unverified.</summary>
public sealed class StatePageTests(KeyedNode keyed, Chromium chromium) : IClassFixture<KeyedNode>, IClassFixture<Chromium>
{
    [Theory]
    [InlineData(ColorScheme.Light)]
    [InlineData(ColorScheme.Dark)]
    [Trait("Category", "Gate")]
    public async Task An_address_can_be_verified_only_once_the_portal_is_open_in_the_same_browser(ColorScheme theme)
    {
        var id = $"contact-{theme}";
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => new Reply(422, "no licence"));
        var link = await MailedLinkAsync(id, endpoint.UrlOf("results"));
        await using var window = await chromium.OpenAsync(keyed.Node.Http.BaseAddress!, BrowserWindow.Hand, theme);
        await window.Page.GotoAsync(link);
        await window.By(AriaRole.Button, "Open portal").ClickAsync();
        await window.SaysAsync("No portal link");
        await window.AssertAccessibleAsync();
        await window.AssertNoSidewaysScrollAsync();
        await window.ShootAsync($"state-{theme}");

        await Expect(window.Page.GetByRole(AriaRole.Textbox)).ToHaveCountAsync(0);
        await window.By(AriaRole.Button, "Verify address").ClickAsync();
        await window.SaysAsync("not open in this browser");
        await window.AssertAccessibleAsync();
        await window.ShootAsync($"state-denied-{theme}");

        var portal = await window.Page.Context.NewPageAsync();
        await portal.GotoAsync(await PortalLinkAsync(keyed.Node, id));
        await portal.GetByRole(AriaRole.Button, new() { Name = "Open portal" }).ClickAsync();
        await portal.WaitForURLAsync($"**/subscriptions/{id}");
        await window.By(AriaRole.Button, "Verify address").ClickAsync();
        await window.SaysAsync("Ready for the first event");
        Assert.EndsWith($"/subscriptions/{id}", window.Page.Url, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_customer_finds_a_typo_and_verifies_the_corrected_address_and_an_operator_verifies_another()
    {
        await using var server = await EximServer.StartAsync();
        await using var node = await ApiNode.StartAsync([.. KeyedNode.Keys, .. server.NodeSettings]);
        node.Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", KeyedNode.OperatorKey);
        await node.CreateAsync("customer-1", "https://127.0.0.1/results");
        await using var window = await chromium.OpenAsync(node.Http.BaseAddress!);
        await window.Page.GotoAsync(await PortalLinkAsync(node, "customer-1"));
        await window.By(AriaRole.Button, "Open portal").ClickAsync();

        await EnterAsync("unknown@example.com");
        await window.SaysAsync("rejected unknown@example.com");
        await EnterAsync("ann@example.com");
        await window.SaysAsync("sent to ann@example.com");
        await Expect(window.By(AriaRole.Button, "Mark as verified")).ToHaveCountAsync(0);
        await window.By(AriaRole.Button, "Send verification email").ClickAsync();
        await window.SaysAsync("rate-limited");
        await window.AssertAccessibleAsync();

        var mail = Assert.Single(await server.MailsAsync());
        await window.Page.GotoAsync(LocalPart(mail.TextBody!.Split('\n').Single(line => line.StartsWith("https://", StringComparison.Ordinal)).Trim()));
        await window.By(AriaRole.Button, "Verify address").ClickAsync();
        await Expect(window.Page.Locator(".contact")).ToHaveTextAsync("Verified");

        // The portal link's session is still in use, so another address needs no warning, and ends nothing.
        await EnterAsync("bob@example.com");
        await window.GoAsync("/subscriptions/customer-1");
        await window.SaysAsync("bob@example.com");

        await node.OkAsync(HttpMethod.Put, "/v1/subscriptions/customer-1", """{"contact_email":"imported@example.com"}""");
        await using var staff = await chromium.OpenAsync(node.Http.BaseAddress!);
        await staff.SignInAsync(KeyedNode.OperatorKey);
        await staff.GoAsync("/subscriptions/customer-1");
        await staff.OpenDialogAsync("Mark as verified");
        await staff.LeaveDialogAsync("Mark as verified");
        await Expect(staff.Page.Locator(".contact")).ToHaveTextAsync("Verified");

        // An invited customer gets the verification email without asking for it.
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        var invitation = await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/customer-2/link", """{"invite":true}""");
        await window.Page.GotoAsync(LocalPart(invitation.GetProperty("link").GetString()!));
        await window.Labelled("Callback URL").FillAsync(endpoint.Url);
        await window.Labelled("Contact email (optional)").FillAsync("invited@example.com");
        await window.By(AriaRole.Button, "Create webhook").ClickAsync();
        await window.SaysAsync("sent to invited@example.com");

        async Task EnterAsync(string address)
        {
            await window.OpenDialogAsync("Settings");
            await window.Labelled("Contact email").FillAsync(address);
            await window.LeaveDialogAsync("Save");
        }
    }

    [Fact]
    public async Task A_stale_page_neither_emails_nor_verifies_an_address_that_it_does_not_show()
    {
        await using var server = await EximServer.StartAsync();
        await using var node = await ApiNode.StartAsync([.. KeyedNode.Keys, .. server.NodeSettings]);
        node.Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", KeyedNode.OperatorKey);
        await node.CreateAsync("customer-1", "https://127.0.0.1/results");
        await SetContactAsync("first@example.com");
        await using var staff = await chromium.OpenAsync(node.Http.BaseAddress!);
        await staff.SignInAsync(KeyedNode.OperatorKey);
        await staff.By(AriaRole.Switch, "Live updates").UncheckAsync();
        await staff.SaysAsync("Live updates are off");

        foreach (var (index, button) in new[] { "Send verification email", "Mark as verified" }.Index())
        {
            await staff.GoAsync("/subscriptions/customer-1");
            await staff.By(AriaRole.Button, button).WaitForAsync();
            await SetContactAsync($"changed-{index}@example.com");

            await staff.By(AriaRole.Button, button).ClickAsync();

            await staff.SaysAsync("address has changed");
        }

        Task SetContactAsync(string address) =>
            node.OkAsync(HttpMethod.Put, "/v1/subscriptions/customer-1", $$"""{"contact_email":"{{address}}"}""");
    }

    [Fact]
    public async Task A_customer_who_came_by_email_is_warned_before_another_address_ends_their_access()
    {
        var link = await MailedLinkAsync("moving-1", "https://127.0.0.1/results");
        var verified = await keyed.Node.Services.GetRequiredService<CustomerOperations>()
            .VerifyContactAsync(Operations.Callers.Staff(ApiRole.Operator), "moving-1", "ann@example.com", force: false);
        Assert.Null(verified.Rejection);
        await using var window = await chromium.OpenAsync(keyed.Node.Http.BaseAddress!);
        await window.OpenPortalAsync(link);
        await EnterAsync("Ann@example.com");
        await window.SaysAsync("Changes saved");
        await Expect(window.Page.GetByRole(AriaRole.Dialog)).ToHaveCountAsync(0);

        await EnterAsync("bob@example.com");

        await window.SaysAsync("cannot verify the new address");
        await Expect(window.By(AriaRole.Button, "Keep editing")).ToBeFocusedAsync();
        await window.AssertAccessibleAsync();
        await window.ShootAsync("contact-warning", isWhole: false);
        await window.By(AriaRole.Button, "Keep editing").ClickAsync();
        await Expect(window.Page.GetByRole(AriaRole.Dialog)).ToHaveCountAsync(1);
        await Expect(window.Labelled("Contact email")).ToHaveValueAsync("bob@example.com");
        Assert.Equal("Ann@example.com", (await ViewAsync("moving-1")).ContactEmail);

        await window.By(AriaRole.Button, "Save").ClickAsync();
        await window.By(AriaRole.Button, "Save and sign out").ClickAsync();
        await window.SaysAsync("Your session has ended");
        Assert.Equal("bob@example.com", (await ViewAsync("moving-1")).ContactEmail);

        async Task EnterAsync(string address)
        {
            await window.OpenDialogAsync("Settings");
            await window.Labelled("Contact email").FillAsync(address);
            await window.By(AriaRole.Button, "Save").ClickAsync();
        }
    }

    [Fact]
    public async Task A_recipient_who_was_emailed_by_mistake_can_opt_out()
    {
        var link = await MailedLinkAsync("mistyped-1", "https://127.0.0.1/results");
        await using var window = await chromium.OpenAsync(keyed.Node.Http.BaseAddress!);
        await window.Page.GotoAsync(link);
        await window.By(AriaRole.Button, "Open portal").ClickAsync();
        await window.By(AriaRole.Button, "Stop these emails").ClickAsync();
        await window.SaysAsync("no more emails");
        await window.AssertAccessibleAsync();
        await window.ShootAsync("declined");
        var view = await ViewAsync("mistyped-1");
        Assert.Equal(ContactStatus.Declined, await keyed.Node.Services.GetRequiredService<ContactTable>().GetStatusAsync(view, CancellationToken.None));
    }

    private static async Task<string> PortalLinkAsync(ApiNode node, string id) =>
        LocalPart((await node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/link")).GetProperty("link").GetString()!);

    private static string LocalPart(string link) => new Uri(link).PathAndQuery + new Uri(link).Fragment;

    /// <summary>Creates a subscription and returns the link that its contact would be emailed.</summary>
    private async Task<string> MailedLinkAsync(string id, string url)
    {
        keyed.Node.Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", KeyedNode.OperatorKey);
        await keyed.Node.OkAsync(
            HttpMethod.Put,
            $"/v1/subscriptions/{id}",
            JsonSerializer.Serialize(new { callback_url = url, contact_email = "ann@example.com" }));
        var issued = await keyed.Node.Services.GetRequiredService<LinkIssuer>().IssueToContactAsync(await ViewAsync(id), TimeSpan.FromDays(30));
        return new Uri(keyed.Node.Http.BaseAddress!, Assert.IsType<IssuedLink>(issued.Value).Link).ToString();
    }

    private async Task<SubscriptionView> ViewAsync(string id) =>
        Assert.IsType<SubscriptionView>(
            (await keyed.Node.Services.GetRequiredService<SubscriptionClient>()
                .AskAsync(new GetSubscription(id), CancellationToken.None)).Value);
}
