using System.Text.Json;
using Spectre.Console;
using Webhook.Cli;

namespace Webhook.Tests.Cli;

public sealed class NarrowTerminalTests
{
    private const string EventId = "0e0a7c1c-9f0f-4f57-a7dc-3f9a0f3c1e55";

    [Fact]
    public void Event_list_never_wraps_ids_or_times()
    {
        var minutesAgo = DateTimeOffset.UtcNow.AddMinutes(-3);
        var page = JsonSerializer.SerializeToElement(new
        {
            events = new[]
            {
                new
                {
                    event_id = EventId,
                    state = "delivered",
                    accepted_at = minutesAgo.AddHours(-5),
                    delivered_at = minutesAgo,
                    refusals = 2,
                    next_due_at = (DateTimeOffset?)null,
                    learner = new { name = "Sample Sampleson of Sampleshire", email = "sample@example.com" },
                },
            },
            next = (long?)null,
        });
        var lines = Print(width: 80, () => EventOutput.PrintList(page)).Split('\n');
        Assert.Contains(lines, line => line.Contains($"{EventId}  delivered  3 min ago", StringComparison.Ordinal));
        Assert.All(lines, line => Assert.InRange(line.TrimEnd().Length, 0, 80));
        Assert.Contains("sample@example.com", Print(width: 200, () => EventOutput.PrintList(page)), StringComparison.Ordinal);
    }

    [Fact]
    public void Next_page_cursor_is_not_wrapped()
    {
        var next = new string('x', 128);
        var page = JsonSerializer.SerializeToElement(new { subscriptions = Array.Empty<object>(), next });
        Assert.Contains(
            $"Next page: --after {next}", Print(width: 80, () => SubscriptionOutput.PrintList(page)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(40)]
    [InlineData(80)]
    [InlineData(120)]
    public void Ids_and_host_names_are_never_broken(int width)
    {
        const string id = "customer-0e0a7c1c-9f0f-4f57-a7dc-3f9a0f3c1e55";
        const string host = "prod-33.westeurope.environment.api.powerplatform.example.com";
        var error = $"HTTP 404 Not Found. {string.Concat(Enumerable.Repeat("Check the URL. ", 12))}";
        var row = new { id, host, phase = "Waiting", last_error = error, subscription = id, detail = $"event {EventId}", at = DateTimeOffset.UtcNow };
        var page = JsonSerializer.SerializeToElement(new { subscriptions = new[] { row }, changes = new[] { row }, next = (string?)null });

        Assert.Superset(new HashSet<string> { id, host, "Waiting" }, Words(() => SubscriptionOutput.PrintList(page)));
        Assert.Superset(new HashSet<string> { id, EventId }, Words(() => AuditCommands.Print(page)));
        Assert.Superset(new HashSet<string> { id, host, EventId }, Words(() => ConsoleOutput.Fields(JsonSerializer.SerializeToElement(row))));

        HashSet<string> Words(Action print) => [.. Print(width, print).Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)];
    }

    [Fact]
    public void Cells_that_do_not_fit_are_printed_below_their_row()
    {
        var table = new TextTable(["id", "phase", "error"], [["a", "Idle", "none"], ["山田", "Waiting", "HTTP 500 Internal Server Error"]]);
        string[] lines =
        [
            "id    phase    error", new('─', 30), "a     Idle     none", "山田  Waiting", "  error: HTTP 500 Internal",
            "         Server Error", ""
        ];
        Assert.Equal(lines, Print(width: 30, table.Print).Split(Environment.NewLine));
    }

    private static string Print(int width, Action print)
    {
        using var console = new CapturedConsole();
        AnsiConsole.Profile.Width = width;
        print();
        return console.Output;
    }
}
