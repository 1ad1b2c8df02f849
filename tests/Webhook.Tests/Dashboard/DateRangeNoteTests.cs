using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.Web;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.JSInterop;
using MudBlazor.Services;
using Webhook.Cluster.Dashboard.Subscription;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Tests.Subscriptions.History;

namespace Webhook.Tests.Dashboard;

/// <summary>Rendered without a browser, because the outage must last for days.</summary>
public sealed class DateRangeNoteTests
{
    private static readonly DateTimeOffset Friday = new(2026, 1, 2, 0, 0, 0, TimeSpan.Zero);
    private static readonly DateTimeOffset Monday = Friday.AddDays(3);
    private static readonly PastOutage Weekend = new(Friday.AddHours(15), Monday.AddHours(9), true, "HTTP 401.");

    [Theory]
    [InlineData(1, EventFilter.All, EventTime.Delivered, true)]
    [InlineData(3, EventFilter.Delivered, EventTime.Delivered, true)]
    [InlineData(0, EventFilter.All, EventTime.Delivered, false)]
    [InlineData(4, EventFilter.All, EventTime.Delivered, false)]
    [InlineData(1, EventFilter.All, EventTime.Accepted, false)]
    [InlineData(1, EventFilter.Parked, EventTime.Delivered, false)]
    public async Task An_outage_that_outlasts_the_delivery_dates_links_to_the_longer_range(
        int endsAfterDays, string state, EventTime by, bool warns)
    {
        var html = await RenderAsync(new EventFilter(state, Until: Friday.AddDays(endsAfterDays)) { By = by }, Weekend);

        Assert.Equal(warns, html.Contains("interrupted", StringComparison.Ordinal));
        Assert.Equal(warns, html.Contains("?to=2026-01-05", StringComparison.Ordinal));
        Assert.Contains("?by=completed", html, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, "2026-01-05")]
    [InlineData(60, "2026-01-03")]
    public async Task The_longer_range_includes_an_outage_that_follows_immediately(int gapMinutes, string end)
    {
        var first = Weekend with { EndedAt = Friday.AddHours(30) };
        var second = Weekend with { StartedAt = first.EndedAt.AddMinutes(gapMinutes) };

        var html = await RenderAsync(new EventFilter(EventFilter.All, Until: Friday.AddDays(1)), second, first);

        Assert.Contains($"?to={end}", html, StringComparison.Ordinal);
    }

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

    private static async Task<string> RenderAsync(EventFilter filter, params PastOutage[] outages)
    {
        await using var services = new ServiceCollection()
            .AddLogging()
            .AddMudServices()
            .AddSingleton(TimeProvider.System)
            .AddSingleton(SimulatedJournal.Policy)
            .AddSingleton<IJSRuntime>(new UtcBrowser())
            .BuildServiceProvider();
        await using var renderer = new HtmlRenderer(services, NullLoggerFactory.Instance);
        var parameters = ParameterView.FromDictionary(new Dictionary<string, object?>
        {
            [nameof(DateRangeNote.Outages)] = outages,
            [nameof(DateRangeNote.Filter)] = filter,
            [nameof(DateRangeNote.HrefWith)] = (string name, string? value) => $"?{name}={value}",
        });
        return await renderer.Dispatcher.InvokeAsync(
            async () => (await renderer.RenderComponentAsync<DateRangeNote>(parameters)).ToHtmlString());
    }

    /// <summary>Implements the script's <c>localDate</c>.</summary>
    private sealed class UtcBrowser : IJSRuntime
    {
        public ValueTask<TValue> InvokeAsync<TValue>(string identifier, object?[]? args) =>
            new((TValue)(object)$"{DateTimeOffset.FromUnixTimeMilliseconds((long)args![0]!):O}"[..10]);

        public ValueTask<TValue> InvokeAsync<TValue>(string identifier, CancellationToken cancellationToken, object?[]? args) =>
            InvokeAsync<TValue>(identifier, args);
    }
}
