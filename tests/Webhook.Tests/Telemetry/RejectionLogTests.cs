using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Webhook.Cluster.Telemetry;
using Webhook.Domain;
using Webhook.Messages;

namespace Webhook.Tests.Telemetry;

public sealed class RejectionLogTests : IDisposable
{
    private readonly FakeTimeProvider _clock = new();
    private readonly LogLines _lines = new();
    private readonly List<RejectedEvent> _stored = [];
    private readonly LoggerFactory _logs;
    private readonly RejectionLog _log;

    public RejectionLogTests()
    {
        _logs = new LoggerFactory([_lines]);
        _log = new RejectionLog((_, rejected) => _stored.Add(rejected), _clock, _logs.CreateLogger<RejectionLog>());
    }

    public void Dispose()
    {
        _logs.Dispose();
        _lines.Dispose();
    }

    [Theory]
    [InlineData(
        "customer-1",
        "event-1",
        """{"user":{"id":"1","name":"A"},"lesson":{"id":"1","title":"T"},"completed_at":"ann@example.com"}""",
        "customer-1.*event-1.*Invalid.*completed_at")]
    [InlineData("customer-1", "event-1", """{"ann@example.com":1}""", "customer-1.*event-1.*Invalid")]
    [InlineData("customer-1", "ann@example.com", "{}", "customer-1.*Invalid.*event_id")]
    [InlineData("ann@example.com", "event-1", "{}", "event-1.*Invalid.*subscription_id")]
    public void A_rejection_is_logged_without_learner_data(string subscription, string eventId, string payload, string line)
    {
        _log.Record(EventCheck.Check(new RenderedEvent(subscription, eventId, System.Text.Encoding.UTF8.GetBytes(payload))).Fault!);
        Assert.Matches(line, Assert.Single(_lines));
        Assert.DoesNotContain(
            "ann@",
            string.Join(' ', [.. _lines, _log.Warning, .. _stored.Select(rejected => rejected.ToString())]),
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"user":{"name":"A"},"lesson":{"id":"1","title":"T"},"completed_at":"2026-01-01T00:00:00Z"}""", "user.id is missing.")]
    [InlineData("""{"user":{"id":"1","name":"A","team":"Ops"}}""", "user.team is unknown.")]
    [InlineData("""{"user":{"id":"1","name":"A"},"lesson":{"id":"1","title":"T"},"completed_at":"soon"}""", "completed_at is invalid.")]
    [InlineData("""{"ann@example.com":1}""", "A field is unknown.")]
    [InlineData("[]", "payload is invalid.")]
    public void A_rejection_says_whether_its_field_is_missing_unknown_or_invalid(string payload, string detail)
    {
        _log.Record(EventCheck.Check(new RenderedEvent("customer-1", "event-1", System.Text.Encoding.UTF8.GetBytes(payload))).Fault!);
        Assert.EndsWith(detail, Assert.Single(_stored).Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("utf-8", """{"lesson":{"id":"9"},"user":{"custom_fields":{"id":"8"},"id":7,"email":" ann@example.com"},"typo":1}""", "ann@example.com", "7")]
    [InlineData("utf-8", """{"User":{"Id":"7","Email":"ann@example.com"}}""", "ann@example.com", "7")]
    [InlineData("utf-8", """{"user":{"email":"ann@example.com","id":{"id":"8"},"name":"Ann""", "ann@example.com", null)]
    [InlineData("utf-8", """{"user":{"id":"","email":"ann@example.com"}}""", "ann@example.com", null)]
    [InlineData("utf-16", """{"user":{"id":"7"}}""", null, "7")]
    [InlineData("latin1", """{"user":{"name":"Zoë Ann","id":"7","email":"ann@example.com"}}""", "ann@example.com", "7")]
    [InlineData("utf-8", """{"user":"ann@example.com","lesson":{"id":"9"}}""", null, null)]
    [InlineData("utf-8", "user=7", null, null)]
    public void As_much_of_the_learner_is_stored_as_an_invalid_payload_yields(string encoding, string payload, string? email, string? id)
    {
        var rendered = new RenderedEvent("customer-1", "event-1", System.Text.Encoding.GetEncoding(encoding).GetBytes(payload));
        _log.Record(EventCheck.Check(rendered).Fault!, rendered.Payload);
        var stored = Assert.Single(_stored);
        Assert.Equal((email, id), (stored.Learner?.Email, stored.Learner?.Id));
        Assert.DoesNotContain("ann@", string.Join(' ', [.. _lines, stored.ToString()]), StringComparison.Ordinal);
    }

    [Fact]
    public void Lines_are_rate_limited_and_an_overload_neither_hides_other_rejections_nor_is_stored()
    {
        for (var i = 0; i < 100; i++)
        {
            _log.Record(new Rejected("customer-1", $"event-{i}", RejectReason.Overloaded, null, ""));
            _log.Record(new Rejected("customer-1", $"event-{i}", RejectReason.Conflict, null, ""));
        }

        Assert.Equal(20, _lines.Count(line => line.Contains("Conflict", StringComparison.Ordinal)));
        Assert.InRange(_lines.Count, 0, 40);
        Assert.Equal(Enumerable.Repeat(RejectReason.Conflict, 100), _stored.Select(rejected => rejected.Reason));
        _clock.Advance(TimeSpan.FromSeconds(1));
        _log.Record(new Rejected("customer-1", "event-1", RejectReason.Conflict, null, ""));
        Assert.Contains(_lines, line => line.StartsWith("Suppressed 80 ", StringComparison.Ordinal));
    }

    [Fact]
    public void The_latest_unknown_subscriptions_are_a_warning_for_an_hour_and_are_not_stored()
    {
        foreach (var id in new[] { "a1", "a2", "a3", "a4", "a5", "a6", "a6", Ids.Operations })
        {
            _log.Record(new Rejected(id, "event-1", RejectReason.NoSubscription, null, SubscriptionRules.NoSubscription));
        }

        Assert.Contains(": a2, a3, a4, a5, a6.", _log.Warning, StringComparison.Ordinal);
        Assert.Empty(_stored);
        _clock.Advance(TimeSpan.FromHours(1));
        Assert.Null(_log.Warning);
    }
}
