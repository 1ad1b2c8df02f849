using System.Text.Json;
using Webhook.Cluster.Subscriptions.Learners;
using Webhook.Domain;
using Webhook.Domain.Events;

namespace Webhook.Tests.Subscriptions.Learners;

public sealed class LearnerCandidatesTests
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch;
    private static readonly LearnerKey ByEmail = new("zoë.o'brien+lms@example.com", null);
    private static readonly LearnerKey ById = new(null, "Learner-7");
    private static readonly LearnerCandidates Candidates = new([ByEmail, ById, ById, new("other@example.com", null)]);

    [Theory]
    [InlineData("ZOË.O'BRIEN+LMS@EXAMPLE.COM", true)]
    [InlineData(" zoe\u0308.o\u2019brien+lms@example.com\u200b", true)]
    [InlineData("jo.zoë.o'brien+lms@example.com", false)]
    [InlineData("", false)]
    public void An_address_is_found_in_payloads_hashes_and_responses(string stored, bool isFound)
    {
        var payload = Payload(stored, "8");
        var attempt = new AttemptRecord("e1", 1, Now, 0, Outcome.Delivered, 200, null, null, false);
        SubscriptionEvent[] records =
        [
            new EventsAccepted(null, [new("e0", Now, Payload("", "9")), new("e1", Now, payload)]),
            new ParkedEventReplayed("e1", Now, payload),
            new EventsDelivered([new(attempt, false) { Late = new(Now, payload) }], Now),
            new EventsSummarized([new EventSummary(1, "e1").Accepted(Now, payload)], Now),
            new EventDropped("e1", Now) { Learner = LearnerHash.FromPayload(payload) },
            new EventsDelivered([new(attempt with { Excerpt = $"Saved {stored}" }, false)], Now),
            new TransformationFailed(attempt with { Error = $"Not a number: {stored}" }, Now),
        ];

        Assert.All(records, record => Assert.Equal(isFound ? [ByEmail] : [], Collect(record)));
    }

    [Fact]
    public void One_record_can_concern_several_learners_and_ids_are_case_sensitive()
    {
        Assert.Equal([ByEmail, ById], Collect(new EventAccepted("e1", Now, Payload(ByEmail.Email!, " Learner-7"))));
        Assert.Empty(Collect(new EventAccepted("e1", Now, Payload("", "learner-7"))));
    }

    private static HashSet<LearnerKey> Collect(SubscriptionEvent record)
    {
        var found = new HashSet<LearnerKey>();
        Candidates.Collect(record, found);
        return found;
    }

    private static byte[] Payload(string email, string id) =>
        JsonSerializer.SerializeToUtf8Bytes(new { user = new { id, email } });
}
