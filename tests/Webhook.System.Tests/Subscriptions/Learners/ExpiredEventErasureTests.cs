using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Cluster.Subscriptions.Learners;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using Webhook.Persistence;
using Webhook.Tests.Subscriptions.History;

namespace Webhook.Tests.Subscriptions.Learners;

/// <summary>Erasures of events whose payloads are gone, so that only a hash or a response names the learner.</summary>
[Trait("Category", "Gate")]
public sealed class ExpiredEventErasureTests(OwnNode own) : IClassFixture<OwnNode>
{
    private readonly ApiNode _node = own.Node;

    [Fact]
    public async Task A_hash_match_is_not_erased_if_the_subscription_does_not_reply_to_the_check_for_collisions()
    {
        const string id = "unchecked";
        using var journal = new SimulatedJournal(_node.Services.GetRequiredService<Database>(), id);
        journal.Now = DateTimeOffset.UtcNow;
        var summarized = new EventSummary(1, "summarized").Accepted(journal.Now, """{"user":{"id":"gil"}}"""u8.ToArray());
        journal.Write(new EventsSummarized([summarized.Delivered(journal.Now)], journal.Now));
        await journal.FlushAsync();
        var erasure = ActivatorUtilities.CreateInstance<LearnerErasure>(
            _node.Services, UnansweredClient.Create<GetGenerationStart>(_node), TimeSpan.Zero);

        var page = await erasure.RunAsync(
            new LearnerKey(null, "gil"), id, after: null, isDryRun: false, _ => Task.CompletedTask, CancellationToken.None);

        Assert.Equal([id], page.Value!.Unanswered);
        Assert.Equal(1, await CountRecordsAsync(id, "summarized"));
    }

    [Fact]
    public async Task A_response_that_names_the_learner_is_erased_after_its_event_was_dropped_and_has_expired()
    {
        const string id = "echoed";
        using var journal = new SimulatedJournal(_node.Services.GetRequiredService<Database>(), id);
        journal.Now = DateTimeOffset.UtcNow.AddDays(-5);
        journal.Deliver(journal.Accept(1));
        var dropped = journal.Accept(1)[0];
        journal.Now = DateTimeOffset.UtcNow;
        var attempt = new AttemptRecord(
            dropped.EventId, dropped.PayloadRecord, journal.Now, 0, Outcome.Refused, 422, null, "Same as hal@example.com", false);
        journal.Write(new EventRefused(attempt, Deferral: null, ResetsRetries: false, journal.Now));
        journal.Write(new EventDropped(dropped.EventId, journal.Now));
        await journal.SweepAsync();
        Assert.Empty(await _node.Services.GetRequiredService<JournalReader>().RowsAsync(id, [dropped.PayloadRecord]));
        Assert.Equal(1, await CountRecordsAsync(id, "hal@"));

        var erasure = await _node.OkAsync(HttpMethod.Post, "/v1/erasures", """{"email":"hal@example.com"}""");

        var erased = Assert.Single(erasure.GetProperty("events").EnumerateArray());
        Assert.Equal("dropped", erased.GetProperty("state").GetString());
        Assert.Equal(0, await CountRecordsAsync(id, "hal@"));
    }

    private ValueTask<int> CountRecordsAsync(string id, string text) => _node.Services.GetRequiredService<JournalReader>()
        .ReadAsync(new(id, 1, long.MaxValue) { Containing = Encoding.UTF8.GetBytes(text) }).CountAsync();
}
