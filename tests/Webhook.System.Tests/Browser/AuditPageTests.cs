using System.Globalization;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

[Collection(nameof(Browsers))]
public sealed class AuditPageTests(DashboardCluster cluster, Chromium chromium) : OnCluster(cluster, chromium)
{
    private ILocator Rows => Window.Page.Locator("tbody tr");

    [Fact]
    public async Task Changes_are_filtered_by_subscription_and_by_date()
    {
        var firstDay = await DayAsync(0);
        await Customers.CreateAsync("audited-1", Endpoint.UrlOf("well"));
        await Customers.CreateAsync("audited-2", Endpoint.UrlOf("well"));
        await Window.SignInAsync(DashboardCluster.Key);
        await Window.GoAsync("/audit");
        await Window.By(AriaRole.Link, "audited-2").WaitForAsync();

        await Window.Labelled("Subscription ID").FillAsync("audited-1");
        await Expect(Rows).ToHaveCountAsync(1);

        await Expect(Rows.Locator("local-time")).ToHaveTextAsync(new Regex(@"^\d+ \w+, \d\d:\d\d:\d\d$"));
        await DateField("from").FillAsync(await DayAsync(2));
        await Window.SaysAsync("No changes in this date range");
        await DateField("from").FillAsync(firstDay);
        await Expect(Rows).ToHaveCountAsync(1);
        await DateField("to").FillAsync(await DayAsync(-2));
        await Window.SaysAsync("before the start date");
        await Expect(Rows).ToHaveCountAsync(0);
        await DateField("to").FillAsync(await DayAsync(0));
        await Expect(Rows).ToHaveCountAsync(1);
        await Window.AssertAccessibleAsync();
        await Window.ShootAsync("audit-filters");

        await Window.Page.SetViewportSizeAsync(BrowserWindow.ZoomedWidth, 800);
        await Window.AssertNoSidewaysScrollAsync();
        await Window.ShootAsync("audit-filters-phone");
        await Window.Labelled("Subscription ID").FillAsync("audited 1");
        await Window.SaysAsync("not a valid subscription ID");
        await Window.By(AriaRole.Link, "Show all").ClickAsync();
        await Window.By(AriaRole.Link, "audited-2").WaitForAsync();
        await Expect(DateField("from")).ToBeEmptyAsync();
        Window.AssertQuiet();
    }

    private ILocator DateField(string name) => Window.Page.Locator($"url-field[name={name}] input");

    /// <summary>A date in the browser's time zone, relative to today.</summary>
    private async Task<string> DayAsync(int days)
    {
        var offset = await Window.Page.EvaluateAsync<int>("new Date().getTimezoneOffset()");
        return DateTime.UtcNow.AddMinutes(-offset).AddDays(days).ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
    }
}
