using Microsoft.Playwright;
using Webhook.Harness.Nodes;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

[Collection(nameof(Browsers))]
public sealed class RestartedNodePageTests(Chromium chromium) : IClassFixture<Chromium>
{
    [Fact]
    public async Task A_new_secret_can_be_copied_after_the_page_has_given_up_reconnecting()
    {
        using var folder = new TempFolder();
        var url = new Uri($"http://127.0.0.1:{Ports.Free()}");
        await using var window = await chromium.OpenAsync(url);
        var secret = window.By(AriaRole.Region, "New signing secret");
        await using (var before = await ApiNode.StartAsync(folder, $"--Webhook:Http:Url={url}"))
        {
            await before.CreateAsync("customer-1", "https://127.0.0.1/hook");
            await window.GoAsync("/subscriptions/customer-1");
            await window.OpenDialogAsync("Settings");
            await window.By(AriaRole.Button, "Create secret").ClickAsync();
            await secret.WaitForAsync();
        }

        await window.SaysAsync("Reconnecting");
        await using var after = await ApiNode.StartAsync(folder, $"--Webhook:Http:Url={url}");

        // Blazor waits up to 30 s between its attempts to reconnect.
        await Expect(window.Text("Copy your new secret, then reload")).ToBeVisibleAsync(new() { Timeout = 60_000 });
        await Expect(window.Text("Reconnecting")).ToBeHiddenAsync();
        Assert.Equal(await secret.InnerTextAsync(), await window.ClipboardAfterAsync(async () =>
        {
            await window.By(AriaRole.Button, "Copy secret").ClickAsync();
            await window.SaysAsync("Copied.");
        }));
        await window.ShootAsync("secret-after-restart", isWhole: false);

        window.Page.Dialog += (_, question) => _ = question.AcceptAsync();
        await window.Page.Locator(".ended button").ClickAsync();
        await Expect(secret).ToHaveCountAsync(0);
        await window.By(AriaRole.Button, "Settings").WaitForAsync();
    }

    [Fact]
    public async Task A_delay_that_a_pause_caused_leads_staff_to_the_changes()
    {
        using var folder = new TempFolder();
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using (var before = await ApiNode.StartAsync(folder))
        {
            await before.CreateAsync("customer-1", endpoint.Url);
            await before.OkAsync(HttpMethod.Post, "/v1/subscriptions/customer-1/pause");
            await before.SendAsync("customer-1", "lesson-1");
        }

        await using var node = await ApiNode.StartAsync(folder, new LaterClock(TimeSpan.FromHours(1)).AddTo);
        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/customer-1/resume");
        await node.AwaitAsync("customer-1", view => view.GetProperty("delivered").GetInt32() == 1, "the event is delivered");
        await using var window = await chromium.OpenAsync(node.Http.BaseAddress!);
        await window.GoAsync("/subscriptions/customer-1");
        await window.OpenDialogAsync("Show event lesson-1");
        await window.SaysAsync("whether delivery was paused");
        await window.ShootAsync("delay-by-pause", isWhole: false);

        await window.By(AriaRole.Link, "Changes tab").ClickAsync();

        await Expect(window.Page.GetByRole(AriaRole.Dialog)).ToHaveCountAsync(0);
        await Expect(window.By(AriaRole.Region, "Recent changes")).ToContainTextAsync("pause", new() { IgnoreCase = true });
    }
}
