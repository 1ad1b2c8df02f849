using System.Security.Claims;
using Webhook.Cluster.Security;
using Webhook.Delivery;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Api;

/// <summary>
/// Answers as the role <c>reader</c> gets them: without what endpoints said, since that may repeat learners' data.
/// </summary>
internal static class ReaderView
{
    /// <summary>What <paramref name="user"/> may see of <paramref name="answer"/>.</summary>
    public static object Of(object answer, ClaimsPrincipal user) =>
        Policies.SeesAll(user)
            ? answer
            : answer switch
            {
                SubscriptionView { Retry: { } retry } view => view with
                {
                    Retry = retry with { LastError = AnswerReader.WithoutAnswer(retry.LastError) },
                },
                SubscriptionListRow row => row with { LastError = AnswerReader.WithoutAnswer(row.LastError) },
                AttemptList latest => new AttemptList(
                    [
                        .. latest.Attempts.Select(attempt =>
                            attempt with { Excerpt = null, Error = AnswerReader.WithoutAnswer(attempt.Error) }),
                    ]),
                _ => answer,
            };
}
