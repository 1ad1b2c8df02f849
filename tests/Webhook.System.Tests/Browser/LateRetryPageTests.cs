using System.Text.Json;

namespace Webhook.Tests.Browser;

[Collection(nameof(Browsers))]
public sealed class LateRetryPageTests(Chromium chromium) : IClassFixture<Chromium>
{
    private const string Id = "customer-1";

    [Theory]
    [InlineData("5m", "3d", "Retrying until at least", "retry in")]
    [InlineData("5m", "1m", "(last retry)", "retry in")]
    [InlineData("0.05s", "0.1s", "Last retry failed", "no retry left")]
    public async Task The_card_and_the_list_say_which_late_retries_are_left(
        string interval, string period, string card, string list)
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 503);
        await using var node = await ApiNode.StartAsync(
            "--Webhook:Delivery:Retries=0", $"--Webhook:Delivery:Interval={interval}",
            $"--Webhook:Delivery:RetrySuspendedFor={period}");
        await node.CreateAsync(Id, endpoint.Url);
        await node.SendAsync(Id, "event-1");
        await node.AwaitAsync(Id, view => view.GetProperty("retry").ValueKind != JsonValueKind.Null, "the first failure");
        await using var window = await chromium.OpenAsync(node.Http.BaseAddress!);

        await window.GoAsync($"/subscriptions/{Id}");
        await window.SaysAsync(card);
        await window.AssertAccessibleAsync();

        // At this width, the Next attempt column is hidden.
        await window.Page.SetViewportSizeAsync(1280, 800);
        await window.GoAsync("/subscriptions");
        await window.SaysAsync(list);
        await window.AssertAccessibleAsync();
    }
}
