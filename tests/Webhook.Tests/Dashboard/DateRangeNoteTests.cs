using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.Web;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.JSInterop;
using MudBlazor.Services;
using Webhook.Cluster.Dashboard.Subscription;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Dashboard;

/// <summary>Rendered without a browser, because the outage must last for days.</summary>
public sealed class DateRangeNoteTests
{
    private static readonly DateTimeOffset Friday = new(2026, 1, 2, 0, 0, 0, TimeSpan.Zero);
    private static readonly PastOutage Weekend = new(Friday.AddHours(15), Friday.AddDays(3).AddHours(9), true, "HTTP 401.");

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
        var html = await RenderAsync(Friday.AddDays(endsAfterDays), new EventFilter(state) { By = by });

        Assert.Equal(warns, html.Contains("interrupted", StringComparison.Ordinal));
        Assert.Equal(warns, html.Contains("?to=2026-01-05", StringComparison.Ordinal));
        Assert.Contains("?by=completed", html, StringComparison.Ordinal);
    }

    private static async Task<string> RenderAsync(DateTimeOffset until, EventFilter filter)
    {
        await using var services = new ServiceCollection()
            .AddLogging()
            .AddMudServices()
            .AddSingleton(TimeProvider.System)
            .AddSingleton<IJSRuntime>(new UtcBrowser())
            .BuildServiceProvider();
        await using var renderer = new HtmlRenderer(services, NullLoggerFactory.Instance);
        var parameters = ParameterView.FromDictionary(new Dictionary<string, object?>
        {
            [nameof(DateRangeNote.Outages)] = new[] { Weekend },
            [nameof(DateRangeNote.Until)] = until,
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
