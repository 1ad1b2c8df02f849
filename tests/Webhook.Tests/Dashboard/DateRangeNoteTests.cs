using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.Web;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Webhook.Cluster.Dashboard.Subscription;
using Webhook.Domain.Commands;
using Webhook.Tests.Subscriptions.History;

namespace Webhook.Tests.Dashboard;

public sealed class DateRangeNoteTests
{
    [Theory]
    [InlineData(EventFilter.All, 4, true)]
    [InlineData(EventFilter.Filtered, 4, true)]
    [InlineData(EventFilter.All, 2, false)]
    [InlineData(EventFilter.Parked, 4, false)]
    public async Task A_range_that_starts_before_the_retention_cutoff_says_so(string state, int daysAgo, bool warns)
    {
        var html = await RenderAsync(new EventFilter(state, Since: DateTimeOffset.UtcNow.AddDays(-daysAgo)));

        Assert.Equal(warns, html.Contains("3 days", StringComparison.Ordinal));
    }

    private static async Task<string> RenderAsync(EventFilter filter)
    {
        await using var services = new ServiceCollection()
            .AddSingleton(TimeProvider.System)
            .AddSingleton(SimulatedJournal.Policy)
            .BuildServiceProvider();
        await using var renderer = new HtmlRenderer(services, NullLoggerFactory.Instance);
        var parameters = ParameterView.FromDictionary(new Dictionary<string, object?>
        {
            [nameof(DateRangeNote.SubscriptionId)] = "a",
            [nameof(DateRangeNote.Filter)] = filter,
        });
        return await renderer.Dispatcher.InvokeAsync(
            async () => (await renderer.RenderComponentAsync<DateRangeNote>(parameters)).ToHtmlString());
    }
}
