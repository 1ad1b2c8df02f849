using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using Webhook.Persistence;

namespace Webhook.Tests.Subscriptions.History;

/// <summary>A node reads histories that were written in virtual time, because they need an exact order or exact times.</summary>
public sealed class StoredHistoryTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private readonly ApiNode _node = shared.Node;

    [Fact]
    public async Task A_summarized_event_at_midnight_counts_for_the_day_that_begins()
    {
        const string id = "stored-midnight";
        var midnight = new DateTimeOffset(DateTime.UtcNow.Date.AddDays(-10), TimeSpan.Zero);
        using var journal = CreateJournal(id, midnight);
        journal.Deliver(journal.Accept(1));
        journal.Now += TimeSpan.FromSeconds(1);
        journal.Deliver(journal.Accept(1));
        journal.Now = DateTimeOffset.UtcNow;
        await journal.SweepAsync();

        var counts = await _node.Services.GetRequiredService<EventCounter>()
            .CountAsync(id, [midnight.AddDays(-1), midnight, midnight.AddDays(1)], CancellationToken.None);

        Assert.Equal([0, 2], counts.Value!.Select(count => count.Events));
    }

    [Fact]
    public async Task A_lesson_is_still_blamed_after_a_single_refusal_of_another_lesson()
    {
        const string id = "stored-comparison";
        using var journal = CreateJournal(id, DateTimeOffset.UtcNow.AddHours(-1));
        for (var i = 0; i < 10; i++)
        {
            journal.Park(Accept(lesson: "900"));
            journal.Deliver(Accept(lesson: "100"));
        }

        journal.Park(Accept(lesson: "100"));
        await journal.FlushAsync();

        var compared = await _node.GetAsync($"/v1/subscriptions/{id}/comparison");

        Assert.Contains("lesson.id", compared.GetProperty("differences").GetRawText(), StringComparison.Ordinal);

        QueuedEvent Accept(string lesson)
        {
            var number = journal.State.LastNumber + 1;
            var payload = JsonSerializer.SerializeToUtf8Bytes(new { user = new { id = "1" }, lesson = new { id = lesson } });
            journal.Now += TimeSpan.FromSeconds(1);
            journal.Write(new EventAccepted($"e{number}", journal.Now, payload) { Number = number });
            return journal.State.Held.Find($"e{number}")!;
        }
    }

    [Fact]
    public async Task A_statement_is_unavailable_if_only_its_first_query_times_out()
    {
        const string id = "stored-statement";
        using var journal = CreateJournal(id, DateTimeOffset.UtcNow);
        await journal.FlushAsync();
        var client = UnansweredClient.Create<GetGenerationStart>(_node);

        var statement = await ActivatorUtilities.CreateInstance<StatementReader>(_node.Services, client)
            .OpenAsync(id, since: null, until: null, CancellationToken.None);

        Assert.Equal(CommandError.Unavailable, statement.Rejection?.Reason);
        Assert.Contains("timed out", statement.Rejection!.Detail, StringComparison.Ordinal);
    }

    private SimulatedJournal CreateJournal(string id, DateTimeOffset now) =>
        new(_node.Services.GetRequiredService<Database>(), id) { Now = now };
}
