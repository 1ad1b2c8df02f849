using System.Text.Json;
using Webhook.Cli.Transfer;

namespace Webhook.Tests.Cli.Transfer;

public sealed class ExportReaderTests
{
    private const int PageSize = 10;

    private static readonly DateTimeOffset Start = new(2026, 3, 1, 12, 0, 0, TimeSpan.Zero);
    private static readonly int[] Customers = [.. Enumerable.Range(0, 3 * PageSize)];

    private int _requests;

    [Fact]
    public async Task An_export_retries_for_as_long_as_it_makes_progress_and_keeps_its_first_time()
    {
        // Only every third request gets a reply, and from only one subscription.
        var export = await ReadAsync(customer => _requests == 3 * customer);

        Assert.Equal(Customers.Select(IdOf), IdsIn(export));
        Assert.Empty(export.Unanswered);
        Assert.Equal(Start, export.NodeTime);
    }

    [Fact]
    public async Task A_retried_page_has_each_subscription_once_and_in_order()
    {
        var export = await ReadAsync(customer => customer != 4 || _requests > 0);

        Assert.Equal(Customers.Select(IdOf), IdsIn(export));
        Assert.Equal(4, _requests);
    }

    [Fact]
    public async Task Subscriptions_that_never_reply_are_named_and_cost_later_pages_one_retry_each()
    {
        var export = await ReadAsync(customer => customer % PageSize != 4);

        Assert.Equal([IdOf(4), IdOf(14), IdOf(24)], export.Unanswered);
        Assert.Equal(Customers.Select(IdOf).Except(export.Unanswered), IdsIn(export));
        Assert.Equal(3 + ExportReader.MaxRetriesWithoutProgress + 2, _requests);
    }

    private static string IdOf(int customer) => $"customer-{customer:00}";

    private static IEnumerable<string> IdsIn(ExportReader export) =>
        export.Subscriptions.Select(subscription => subscription.GetProperty("id").GetString()!);

    private async Task<ExportReader> ReadAsync(Func<int, bool> replies)
    {
        using var throttle = new RequestThrottle(TextWriter.Null, new SkippingClock());
        var export = new ExportReader(throttle, after =>
        {
            var page = Customers.Where(customer => string.CompareOrdinal(IdOf(customer), after) > 0).Take(PageSize).ToList();
            var response = JsonSerializer.SerializeToElement(new
            {
                subscriptions = page.Where(replies).Select(customer => new { id = IdOf(customer) }),
                unanswered = page.Where(customer => !replies(customer)).Select(IdOf),
                next = page[^1] == Customers[^1] ? null : IdOf(page[^1]),
                exported_at = Start.AddSeconds(_requests),
            });
            _requests++;
            return Task.FromResult(response);
        });
        await export.ReadAsync();
        return export;
    }
}
