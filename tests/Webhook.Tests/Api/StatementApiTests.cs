using System.Net;
using System.Text.Json;
using System.Text.RegularExpressions;
using LinqToDB;
using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.Web;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Cluster.Dashboard.Subscription;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using Webhook.Persistence;
using Webhook.Persistence.Journal;
using Webhook.Tests.Subscriptions.History;

namespace Webhook.Tests.Api;

[HasSystemTests]
public sealed class StatementApiTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private readonly string _id = $"statement-{Guid.NewGuid():N}";

    private ApiNode Node => shared.Node;

    [Theory]
    [InlineData(null, "text/csv")]
    [InlineData("*/*", "text/csv")]
    [InlineData("text/html", "text/csv")]
    [InlineData("not a type", "text/csv")]
    [InlineData("application/json, text/plain, */*", "text/csv")]
    [InlineData("application/json;q=0.5, text/csv", "text/csv")]
    [InlineData("application/json", "application/json")]
    [InlineData("Application/JSON; charset=utf-8", "application/json")]
    [InlineData("application/json, */*;q=0.5", "application/json")]
    [InlineData("*/*, text/csv;q=0", "application/json")]
    public async Task The_statement_is_CSV_unless_the_request_prefers_JSON(string? accept, string expected)
    {
        await Node.CreateAsync(_id, "https://example.com/hook");
        using var request = new HttpRequestMessage(HttpMethod.Get, $"/v1/subscriptions/{_id}/statement");
        request.Headers.TryAddWithoutValidation("Accept", accept);
        using var response = await Node.Http.SendAsync(request);
        Assert.Equal((HttpStatusCode.OK, expected), (response.StatusCode, response.Content.Headers.ContentType?.MediaType));
    }

    [Fact]
    public async Task JSON_output_has_plain_ids_and_nulls_for_removed_events()
    {
        await Node.CreateAsync(_id, "https://example.com/hook");
        await Node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{_id}/pause");
        await Node.SendAsync(_id, "gone");
        await Node.SendAsync(_id, "0012");
        await Node.OkAsync(HttpMethod.Delete, $"/v1/subscriptions/{_id}/events/gone");

        var (code, output, error) = await CommandRunner.RunAsync(
            "event", "statement", _id, "--output", "json", "--url", $"{Node.Http.BaseAddress}");
        Assert.True(code == 0, error);
        var events = JsonElement.Parse(output).GetProperty("events");
        Assert.Equal("""{"number":1,"event_id":null,"accepted_at":null,"delivered_at":null,"state":"removed"}""", events[0].GetRawText());
        Assert.Matches("""^{"number":2,"event_id":"0012","accepted_at":"[^"]+","delivered_at":null,"state":"undelivered"}$""", events[1].GetRawText());
    }

    [Theory]
    [InlineData("until=0001-01-02T00:00:00Z", HttpStatusCode.OK)]
    [InlineData("until=0001-01-01T00:00:00Z", HttpStatusCode.UnprocessableEntity)]
    [InlineData("until=0001-01-01T00:00:00%2B05:00", HttpStatusCode.UnprocessableEntity)]
    [InlineData("since=0001-01-01T00:00:00Z&until=9999-12-31T23:59:59Z", HttpStatusCode.OK)]
    [InlineData("until=9999-12-31T23:59:59Z", HttpStatusCode.OK)]
    public async Task Times_at_the_ends_of_the_calendar_cause_no_server_error(string query, HttpStatusCode expected)
    {
        await Node.CreateAsync(_id, "https://example.com/hook");
        await Node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{_id}/pause");
        await Node.SendAsync(_id, "event-1");
        using var response = await Node.Http.GetAsync(new Uri($"/v1/subscriptions/{_id}/statement?{query}", UriKind.Relative));
        Assert.Equal(expected, response.StatusCode);
    }

    [Theory]
    [SystemTest]
    [InlineData(1_200_000, HttpStatusCode.OK)]
    [InlineData(60_000_000, HttpStatusCode.UnprocessableEntity)]
    public async Task A_busy_month_is_downloaded_or_rejected_with_a_reason(long events, HttpStatusCode expected)
    {
        // Only the first and the last event have a record, which is enough to estimate the size.
        var now = DateTimeOffset.UtcNow;
        SubscriptionEvent[] records =
        [
            new SubscriptionCreated(1, new SubscriptionSettings("https://example.com/hook", null, 1, null, null, null), now),
            new EventAccepted("", now, default) { Number = 1 },
            new EventAccepted("", now, default) { Number = events },
        ];
        await Node.Services.GetRequiredService<Database>().WriteAsync(async connection =>
        {
            foreach (var (index, record) in records.Index())
            {
                await connection.InsertAsync(new JournalRecord
                {
                    PersistenceId = $"subscription-{_id}",
                    SequenceNumber = index + 1,
                    Created = now.UtcTicks,
                    Message = JournalRecords.Table.Write(record),
                    Manifest = JournalRecords.Table.ManifestOf(record),
                    Identifier = JournalSerializer.Number,
                    Writer = "test",
                });
            }
        });

        using var response = await Node.Http.GetAsync(new Uri($"/subscriptions/{_id}/statement/{now.Year}/{now.Month}", UriKind.Relative));
        Assert.Equal(expected, response.StatusCode);
        Assert.Contains(expected == HttpStatusCode.OK ? $"\n{events}," : "shorter", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(1, 2)]
    public async Task The_page_offers_no_month_before_the_subscription_was_created(int monthsAgo, int expected)
    {
        using var journal = new SimulatedJournal(Node.Services.GetRequiredService<Database>(), _id);
        journal.Write(new SubscriptionCancelled(journal.Now));
        var start = DateTimeOffset.UtcNow;
        journal.Now = start.AddMonths(-monthsAgo);
        journal.Create();
        await journal.FlushAsync();

        var view = await Node.Services.GetRequiredService<SubscriptionClient>().AskAsync(new GetSubscription(_id), CancellationToken.None);
        await using var scope = Node.Services.CreateAsyncScope();
        await using var renderer = new HtmlRenderer(scope.ServiceProvider, NullLoggerFactory.Instance);
        var parameters = ParameterView.FromDictionary(new Dictionary<string, object?> { [nameof(Statement.View)] = view.Value });
        var page = await renderer.Dispatcher.InvokeAsync(async () => (await renderer.RenderComponentAsync<Statement>(parameters)).ToHtmlString());
        Assert.InRange(Regex.Count(page, @"/statement/\d{4}/"), expected, DateTimeOffset.UtcNow.Month == start.Month ? expected : expected + 1);
    }
}
