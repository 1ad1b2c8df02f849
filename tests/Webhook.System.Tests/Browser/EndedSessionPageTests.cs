using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;
using Webhook.Harness.Nodes;
using Webhook.Persistence;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

/// <summary>What an open page does when its session ends, or cannot be checked.</summary>
public sealed class EndedSessionPageTests(Chromium chromium) : IClassFixture<Chromium>
{
    [Fact]
    [Trait("Category", "Gate")]
    public async Task Sign_out_closes_an_open_page_on_another_node()
    {
        var database = await new SharedPostgres().NewDatabaseAsync();
        var setup = new NodeSetup { Database = database, OperatorKey = KeyedNode.OperatorKey };
        await using var first = new LocalNode(setup);
        await first.StartAsync();
        await using var second = new LocalNode(
            new NodeSetup { Database = database, OperatorKey = KeyedNode.OperatorKey, SeedNodes = [setup.ContactPoint] });
        await second.StartAsync();
        await using var window = await chromium.OpenAsync(setup.Url);
        await window.SignInAsync(KeyedNode.OperatorKey);
        var elsewhere = await window.Page.Context.NewPageAsync();
        await elsewhere.GotoAsync(new Uri(second.Setup.Url, "/learners").ToString());
        await Expect(elsewhere.GetByRole(AriaRole.Button, new() { Name = "Sign out" })).ToBeVisibleAsync();

        await window.By(AriaRole.Button, "Sign out").ClickAsync();

        await Expect(elsewhere.GetByLabel("API key")).ToBeVisibleAsync();
    }

    [Fact]
    public async Task A_customer_whose_link_was_revoked_is_not_told_to_open_it_again()
    {
        await using var node = await ApiNode.StartAsync(KeyedNode.Keys);
        node.Http.DefaultRequestHeaders.Authorization = new("Bearer", KeyedNode.OperatorKey);
        await node.CreateAsync("customer-1", "https://127.0.0.1/hook");
        var link = (await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/customer-1/link")).GetProperty("link").GetString()!;
        await using var window = await chromium.OpenAsync(node.Http.BaseAddress!);
        await window.OpenPortalAsync(link);

        await node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/customer-1/links");

        await window.SaysAsync("your portal link is no longer valid");
        await Expect(window.Text("Open your portal link again")).ToHaveCountAsync(0);
    }

    [Theory]
    [InlineData(false, "API key")]
    [InlineData(true, "Your session has ended")]
    public async Task Sign_out_that_cannot_be_stored_says_so(bool isCustomer, string nextPage)
    {
        await using var node = await ApiNode.StartAsync(KeyedNode.Keys);
        node.Http.DefaultRequestHeaders.Authorization = new("Bearer", KeyedNode.OperatorKey);
        await node.CreateAsync("customer-1", "https://127.0.0.1/old");
        var link = (await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/customer-1/link")).GetProperty("link").GetString()!;
        await using var window = await chromium.OpenAsync(node.Http.BaseAddress!);
        await (isCustomer ? window.OpenPortalAsync(link) : window.SignInAsync(KeyedNode.OperatorKey));
        // A database that hangs gives the open page time to notice the sign-out before its response arrives.
        var locked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var released = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var outage = node.Services.GetRequiredService<Database>().WriteAsync(
            _ =>
            {
                locked.SetResult();
                return released.Task;
            },
            CancellationToken.None);
        await locked.Task;
        try
        {
            await window.By(AriaRole.Button, "Sign out").ClickAsync();
            await window.SaysAsync("could not be stored");
        }
        finally
        {
            released.SetResult();
            await outage;
        }

        Assert.DoesNotContain(await window.Page.Context.CookiesAsync(), cookie => cookie.Name == "webhook-session");
        await window.AssertAccessibleAsync();
        await window.ShootAsync("sign-out-not-stored");
        await window.By(AriaRole.Link, "Continue").ClickAsync();
        await window.SaysAsync(nextPage);
    }

    [Theory]
    [InlineData("--Webhook:ApiKeys:0:Role=reader")]
    [InlineData("--Webhook:ApiKeys:0:Key=another-key-of-these-tests")]
    public async Task Open_page_reaches_the_sign_in_page_after_its_key_is_demoted_or_removed(string change)
    {
        using var folder = new TempFolder();
        var url = new Uri($"http://127.0.0.1:{Ports.Free()}");
        string[] settings = [.. KeyedNode.Keys, $"--Webhook:Http:Url={url}"];
        await using var window = await chromium.OpenAsync(url);
        await using (await ApiNode.StartAsync(folder, settings))
        {
            await window.SignInAsync(KeyedNode.OperatorKey);
            await window.GoAsync("/learners");
        }

        await window.SaysAsync("Reconnecting");
        await using var after = await ApiNode.StartAsync(folder, [.. settings, change]);

        await Expect(window.Labelled("API key")).ToBeVisibleAsync();
        Assert.Contains("learners", window.Page.Url, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Portal_is_unavailable_while_its_session_cannot_be_checked_and_then_continues_with_its_form()
    {
        await using var node = await ApiNode.StartAsync(KeyedNode.Keys);
        var database = node.Services.GetRequiredService<Database>();
        node.Http.DefaultRequestHeaders.Authorization = new("Bearer", KeyedNode.OperatorKey);
        await node.CreateAsync("customer-1", "https://127.0.0.1/old");
        var issued = await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/customer-1/link");
        await using var window = await chromium.OpenAsync(node.Http.BaseAddress!);
        await window.OpenPortalAsync(issued.GetProperty("link").GetString()!);
        await window.OpenDialogAsync("Settings");
        await window.Labelled("Callback URL").FillAsync("https://127.0.0.1/new");

        await database.ExecuteAsync("ALTER TABLE webhook_links RENAME TO unreadable", []);
        await window.SaysAsync("This page will continue automatically");
        await Expect(window.Page.Locator(".subscription h1")).ToBeHiddenAsync();
        await window.By(AriaRole.Button, "Save").ClickAsync();
        await window.SaysAsync("Try again in a moment");
        await window.ShootAsync("portal-unavailable");
        Assert.EndsWith("old", await ReadUrlAsync(), StringComparison.Ordinal);

        await database.ExecuteAsync("ALTER TABLE unreadable RENAME TO webhook_links", []);
        await Expect(window.Page.Locator(".subscription h1")).ToBeVisibleAsync();
        await window.LeaveDialogAsync("Save");
        Assert.EndsWith("new", await ReadUrlAsync(), StringComparison.Ordinal);

        async Task<string?> ReadUrlAsync() =>
            (await node.GetAsync("/v1/subscriptions/customer-1")).GetProperty("callback_url").GetString();
    }
}
