using System.Text;
using System.Text.Json;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using Webhook.Messages;

namespace Webhook.Tests.Domain;

/// <summary>Erasing a learner's events in any state.</summary>
public sealed class ErasureTests
{
    private const string Payload =
        """{"user":{"id":"7","name":"ben@example.com","email":"Ann@example.com","custom_fields":{"id":"8"}},"lesson":{"id":"9","title":"T"}}""";

    [Theory]
    [InlineData("ann@EXAMPLE.com", null, true)]
    [InlineData(null, "7", true)]
    [InlineData("ben@example.com", null, false)]
    [InlineData("ann@example.co", null, false)]
    [InlineData(null, "8", false)]
    [InlineData(null, "9", false)]
    [InlineData("", "", false)]
    public void A_learner_matches_only_by_complete_email_address_or_id(string? email, string? id, bool isFound) =>
        Assert.Equal(isFound, new LearnerKey(email, id).IsIn(Encoding.UTF8.GetBytes(Payload)));

    [Theory]
    [InlineData("ann@example.com", " Ann@example.com\t", true)]
    [InlineData("ann@example.com\n", "ann@example.com", true)]
    [InlineData("ann@example.com", "\u200Bann@example.com\u00A0", true)]
    [InlineData("ann@example.com", "an n@example.com", false)]
    [InlineData(" ", "", false)]
    public void Stray_whitespace_does_not_prevent_a_learner_from_matching(string wanted, string stored, bool isFound)
    {
        var byEmail = JsonSerializer.SerializeToUtf8Bytes(new { user = new { id = "7", email = stored } });
        var byId = JsonSerializer.SerializeToUtf8Bytes(new { user = new { id = stored.ToLowerInvariant(), email = "" } });
        Assert.Equal(isFound, new LearnerKey(wanted, null).IsIn(byEmail));
        Assert.Equal(isFound, new LearnerKey(null, wanted).IsIn(byId));
    }

    [Theory]
    [InlineData("No user Ann@example.com.", true)]
    [InlineData("<ann@example.com>", true)]
    [InlineData("joann@example.com, then ann@example.com", true)]
    [InlineData("'ann@example.com'", true)]
    [InlineData("Ask...ann@example.com...", true)]
    [InlineData("certificates/ann@example.com_2026.pdf", true)]
    [InlineData("joann@example.com", false)]
    [InlineData("jo.ann@example.com", false)]
    [InlineData("d’ann@example.com", false)]
    [InlineData("ann@example.com-mail.net", false)]
    [InlineData("ann@example.com.au", false)]
    [InlineData("ann@example.community", false)]
    [InlineData(null, false)]
    public void A_response_mentions_a_learner_only_by_the_complete_email_address(string? answer, bool isMentioned) =>
        Assert.Equal(isMentioned, new LearnerKey("ann@example.com", null).IsMentioned(answer));

    [Fact]
    public void A_payload_that_is_not_a_lesson_matches_no_learner()
    {
        foreach (var payload in new[] { "", "[", "{}", """{"user":"7"}""", """{"type":"event.parked"}""" })
        {
            Assert.False(new LearnerKey(null, "7").IsIn(Encoding.UTF8.GetBytes(payload)));
        }
    }

    [Fact]
    public void Erased_events_are_neither_sent_nor_accepted_again_and_the_others_are_delivered()
    {
        var subscription = TestSubscription.Active();
        subscription.Pause();
        subscription.Accept("a", Payload);
        subscription.Accept("b");
        subscription.Accept("c", Payload);
        EventKey[] keys = [new("a", subscription.Now), new("c", subscription.Now), new("of-long-ago", subscription.Now)];
        Assert.IsType<ExpiredDeleted>(subscription.Do(new EraseLearnerEvents(TestSubscription.Id, new(null, "7"), keys)));
        subscription.Restart();
        Assert.Equal(["b"], subscription.QueuedIds);
        Assert.IsType<Duplicate>(subscription.Accept("a", Payload));
        subscription.Endpoint = _ => End.Ok;
        subscription.Resume();
        Assert.Equal("b", Assert.Single(subscription.Posts).EventId);
    }

    [Theory]
    [InlineData("7", 0, true)]
    [InlineData("7", -1, false)]
    [InlineData("8", -1, false)]
    // Another learner's hash collided with this learner's.
    [InlineData("8", 0, false)]
    public void A_queued_event_is_erased_only_if_its_time_and_its_learner_match(string learner, int minutesLater, bool isErased)
    {
        var subscription = TestSubscription.Active();
        subscription.Pause();
        subscription.Accept("a", Payload);
        var key = new EventKey("a", subscription.Now.AddMinutes(minutesLater));
        Assert.IsType<ExpiredDeleted>(subscription.Do(new EraseLearnerEvents(TestSubscription.Id, new LearnerKey(null, learner), [key])));
        subscription.Restart();
        Assert.Equal(isErased, !subscription.QueuedIds.Any());

        // Older versions read only the ids, and must leave the same queue.
        var record = Assert.Single(subscription.Recorded<EventsErased>());
        Assert.Equal(isErased, record.EventIds.Contains("a"));
        Assert.Equal(isErased || minutesLater != 0, record.GetKeys().Contains(key));
    }

    // old data: 0.5
    [Theory]
    [InlineData("The endpoint answered 302 and redirects to https://example.com/ann@example.com.", ErrorKind.WrongUrl, "HTTP 302 Found.")]
    [InlineData(null, ErrorKind.Other, "HTTP 302 Found.")]
    public void A_last_error_in_the_wording_of_an_older_snapshot_is_classified_and_erased(string? error, ErrorKind kind, string afterErasure)
    {
        var suspended = TestSubscription.Suspended().Durable;
        var attempt = suspended.Attempts[^1] with { Status = 302, Error = error, ErrorKind = kind, Excerpt = "Ann is unknown" };
        var snapshot = suspended with { Attempts = [attempt], LastError = error ?? "The endpoint answered 302." };
        Assert.Equal(kind, SubscriptionViews.LastErrorKind(snapshot));

        var erased = SubscriptionRules.Apply(snapshot, new EventsErased([attempt.EventId], TestSubscription.Epoch.AddHours(1)));

        Assert.Equal(afterErasure, erased.LastError);
        Assert.Equal(attempt with { Error = null, ErrorKind = ErrorKind.Other, Excerpt = null }, Assert.Single(erased.Attempts));
    }

    [Fact]
    public void An_erasure_is_reported_as_finished_only_once_its_payloads_are_deleted()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a", Payload);
        subscription.Finish("a", End.Ok);
        subscription.HoldsDeletions = true;
        subscription.Do(new EraseLearnerEvents(TestSubscription.Id, new(null, "7"), [new("a", subscription.Now)]));
        Assert.Null(FinishedErasure());

        subscription.EndDeletion();

        Assert.Equal(subscription.Durable.ErasureRecord, FinishedErasure());

        long? FinishedErasure() =>
            Assert.IsType<GenerationStart>(subscription.Do(new GetGenerationStart(TestSubscription.Id))).FinishedErasure;
    }

    [Fact]
    public void Responses_to_an_erased_event_are_never_stored()
    {
        var subscription = TestSubscription.Active(maxInFlight: 2);
        subscription.AcceptLessons("before", "after");
        subscription.Finish("before", End.Refused with { Excerpt = "Ann is unknown" });
        Assert.Equal("Ann is unknown", Assert.Single(subscription.Durable.Attempts).Excerpt);
        subscription.Erase("before");
        subscription.Erase("after");
        subscription.Finish("after", End.Refused with { Excerpt = "Ann is unknown" });
        Assert.Equal(2, subscription.Durable.Attempts.Length);
        Assert.All(subscription.Durable.Attempts, attempt => Assert.Null(attempt.Excerpt));
    }

    [Fact]
    public void A_response_to_an_erased_event_is_not_stored_even_if_it_extends_a_wait()
    {
        var subscription = TestSubscription.Active(maxInFlight: 2);
        subscription.AcceptLessons("other", "erased");
        subscription.Finish("other", End.Unreached);
        subscription.Erase("erased");
        subscription.Finish("erased", End.Busy(TimeSpan.FromHours(1)) with { Excerpt = "Ann is unknown" });
        Assert.Equal(TestSubscription.Epoch.AddHours(1), subscription.View.Retry!.DueAt);
        Assert.All(subscription.Durable.Attempts, attempt => Assert.Null(attempt.Excerpt));
    }

    [Fact]
    public void A_dropped_event_keeps_the_hash_by_which_an_erasure_finds_its_learner()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a", Payload);
        subscription.Drop("a");
        var dropped = Assert.Single(subscription.Recorded<EventDropped>());
        Assert.Equal(LearnerHash.From(new LearnerKey("ann@example.com", "7")), dropped.Learner);
    }

    [Fact]
    public void An_erasure_in_an_unknown_subscription_returns_not_found_and_writes_no_record()
    {
        var subscription = TestSubscription.Missing();
        var reply = subscription.Do(new EraseLearnerEvents(TestSubscription.Id, new LearnerKey(null, "7"), []));
        Assert.Equal(CommandError.NotFound, Assert.IsType<CommandRejected>(reply).Reason);
        Assert.Empty(subscription.Journal);
    }

    [Fact]
    public void An_unfinished_erasure_gets_a_temporary_rejection_when_the_actor_stops()
    {
        var subscription = TestSubscription.Active();
        subscription.AcceptLessons("a");
        subscription.HoldsDeletions = true;
        Assert.Null(subscription.Erase("a"));
        subscription.Machine.Stopped();
        Assert.Equal(CommandError.Unavailable, Assert.IsType<CommandRejected>(subscription.Answers[^1]).Reason);
    }
}
