using Webhook.Domain;

namespace Webhook.Tests.Domain;

/// <summary>A scripted result for a POST.</summary>
internal sealed record End(Outcome Outcome, int? Status, string? Error = null, TimeSpan? RetryAfter = null, bool TimedOut = false, string Excerpt = "")
{
    public static readonly End Ok = new(Outcome.Delivered, 200);
    public static readonly End Refused = new(Outcome.Refused, 422);
    public static readonly End Broken = new(Outcome.Failed, 500);
    public static readonly End Unreached = new(Outcome.Failed, null, "Connection refused.") { Kind = ErrorKind.NoResponse };
    public static readonly End TransformationFailed = new(Outcome.TransformationFailed, null, "Not sent.") { Kind = ErrorKind.Transformation };
    public static readonly End Timeout = new(Outcome.Failed, null, "No answer within 15 s.", TimedOut: true) { Kind = ErrorKind.NoResponse };

    public ErrorKind Kind { get; init; }

    public static End Busy(TimeSpan? retryAfter, int status = 429) => new(Outcome.Failed, status, RetryAfter: retryAfter);

    public PostResult Result(DateTimeOffset startedAt, TimeSpan duration) =>
        new(Outcome, Status, Error, Excerpt, RetryAfter, TimedOut, startedAt, duration) { Reached = Status is not null || TimedOut, ErrorKind = Kind };
}
