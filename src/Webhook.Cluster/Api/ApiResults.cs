using Webhook.Cluster.Api.Events;
using Webhook.Cluster.Problems;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Cluster.Api;

/// <summary>Converts a subscription's reply to an HTTP result.</summary>
internal static class ApiResults
{
    public static IResult From(object reply) => reply switch
    {
        CommandRejected rejected => Problem.From(rejected),
        Rejected rejected => From(rejected),
        Receipt receipt => Results.Json(
            new ReceiptBody(receipt.EventId, receipt is Accepted ? "accepted" : "duplicate"),
            statusCode: StatusCodes.Status202Accepted),
        _ => Results.Ok(reply),
    };

    /// <summary>
    /// Names fields as HTTP clients see them: the event id is a header, and the subscription id is in the path.
    /// </summary>
    private static IResult From(Rejected rejected)
    {
        var (status, field) = rejected.Reason switch
        {
            RejectReason.NoSubscription => (StatusCodes.Status404NotFound, EventEndpoints.SubscriptionField),
            RejectReason.Conflict => (StatusCodes.Status409Conflict, EventEndpoints.IdHeader),
            RejectReason.TooLarge => (StatusCodes.Status413PayloadTooLarge, rejected.Field),
            RejectReason.Invalid => (StatusCodes.Status422UnprocessableEntity, rejected.Field),
            RejectReason.OutboxFull => (StatusCodes.Status429TooManyRequests, rejected.Field),
            _ => (StatusCodes.Status503ServiceUnavailable, rejected.Field),
        };
        return Problem.Create(status, field, rejected.Detail, retryAfter: rejected.RetryAfter);
    }
}

/// <summary>The response to an accepted event.</summary>
/// <param name="EventId">The event id.</param>
/// <param name="Receipt"><c>accepted</c>, or <c>duplicate</c> if the event was already accepted.</param>
internal sealed record ReceiptBody(string EventId, string Receipt);
