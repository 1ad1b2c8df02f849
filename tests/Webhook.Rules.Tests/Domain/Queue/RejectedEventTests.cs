using Webhook.Domain;
using Webhook.Messages;

namespace Webhook.Tests.Domain;

public sealed class RejectedEventTests
{
    [Theory]
    [InlineData("event-1", "user.ext_uid-2", true)]
    [InlineData("ann@example.com", "user.ann@example.com", false)]
    [InlineData("Ann Example", "Ann Example", false)]
    public void An_id_or_field_name_is_kept_only_if_it_cannot_be_personal_data(string eventId, string field, bool isKept)
    {
        var receipt = new Rejected(TestSubscription.Id, eventId, RejectReason.Invalid, field, "");
        var rejected = RejectedEvent.From(receipt, TestSubscription.Epoch);
        Assert.Equal(isKept ? eventId : null, rejected.EventId);
        Assert.Equal(isKept ? field : null, rejected.Field);
    }

    [Theory]
    [InlineData(RejectReason.OutboxFull, false, true)]
    [InlineData(RejectReason.OutboxFull, true, false)]
    [InlineData(RejectReason.NoSubscription, false, false)]
    public void A_rejection_is_final_unless_it_is_retried_or_nobody_subscribes(RejectReason reason, bool retryable, bool isFinal)
    {
        var rejected = new RejectedEvent("a", reason, null, retryable, TestSubscription.Epoch);
        Assert.Equal(isFinal, rejected.IsFinal);
        Assert.Equal(retryable, rejected.Detail.Contains("retry", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("user.nmae", "unknown", "user.nmae is unknown")]
    [InlineData(null, "unknown", "field is unknown")]
    [InlineData(null, null, "payload")]
    public void The_detail_names_the_field_and_its_problem_if_they_are_known(string? field, string? problem, string expected)
    {
        var rejected = new RejectedEvent("a", RejectReason.Invalid, field, false, TestSubscription.Epoch) { Problem = problem };
        Assert.Contains(expected, rejected.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, false)]
    [InlineData(true, true)]
    public void A_rejection_records_whether_the_sender_left_more_unreported(bool? reported, bool hasMore)
    {
        var receipt = new Rejected(TestSubscription.Id, "a", RejectReason.Invalid, null, "") { HasMore = reported };
        Assert.Equal(hasMore, RejectedEvent.From(receipt, TestSubscription.Epoch).HasMore);
    }
}
