using Microsoft.Playwright;
using Webhook.Messages;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

/// <summary>The erasure goes through another node than the one that serves the page.</summary>
[Collection(nameof(Browsers))]
public sealed class ErasedLearnerPageTests(DashboardCluster cluster, Chromium chromium) : OnCluster(cluster, chromium)
{
    private readonly string _id = $"erased-{Guid.NewGuid():N}";

    private User Learner => new(_id, "Erased Learner", $"{_id}@example.com");

    [Fact]
    public async Task An_open_search_loses_the_learners_events()
    {
        await DeliverAsync();
        await Window.GoAsync("/learners");
        await Window.Labelled("Email address or learner ID").FillAsync(Learner.Email!);
        await Window.By(AriaRole.Button, "Search").ClickAsync();
        await Window.SaysAsync(Learner.Name);

        await EraseAsync();

        await Window.SaysAsync("No events found");
        await Expect(Window.Text(Learner.Name)).ToHaveCountAsync(0);
        Window.AssertQuiet();
    }

    [Fact]
    public async Task An_open_event_loses_its_payload()
    {
        await DeliverAsync();
        await Window.GoAsync($"/subscriptions/{_id}?event=private-1");
        var dialog = Window.Page.GetByRole(AriaRole.Dialog);
        await Expect(dialog).ToContainTextAsync(Learner.Email!);

        await EraseAsync();

        await Expect(dialog).ToContainTextAsync("erased");
        await Expect(dialog).Not.ToContainTextAsync(Learner.Email!);
        await Expect(Window.Text(Learner.Name)).ToHaveCountAsync(0);
        Window.AssertQuiet();
    }

    [Fact]
    public async Task The_failed_attempts_lose_the_events_id()
    {
        Endpoint.Answer = _ => 401;
        await Customers.CreateAsync(_id, Endpoint.Url);
        await Customers.SendAsync(_id, "private-1", Learner);
        await Customers.UntilAsync(_id, view => view.GetProperty("phase").ValueEquals("Suspended"), "delivery is suspended");
        // A reload for the latest failure would hide the fault.
        await Customers.SendAsync(_id, "other-1");
        (await Cluster.Nodes[0].Api.PostAsync($"/v1/subscriptions/{_id}/resume", null)).EnsureSuccessStatusCode().Dispose();
        await Customers.UntilAsync(_id, view => view.GetProperty("phase").ValueEquals("Suspended"), "delivery is suspended");
        await Window.SignInAsync(DashboardCluster.Key);
        await Window.GoAsync($"/subscriptions/{_id}?tab=attempts&failed=true");
        var failed = Window.By(AriaRole.Table, "Failed attempts");
        await Expect(failed).ToContainTextAsync("private-1");

        await EraseAsync();

        await Expect(failed).Not.ToContainTextAsync("private-1");
        Window.AssertQuiet();
    }

    private async Task DeliverAsync()
    {
        await Customers.CreateAsync(_id, Endpoint.Url);
        await Customers.SendAsync(_id, "private-1", Learner);
        await Customers.UntilAsync(_id, view => view.GetProperty("delivered").GetInt32() == 1, "the event is delivered");
        await Window.SignInAsync(DashboardCluster.Key);
    }

    private async Task EraseAsync()
    {
        using var response = await Cluster.Nodes[1].Api.PostAsJsonAsync("/v1/erasures", new { email = Learner.Email });
        response.EnsureSuccessStatusCode();
    }
}
