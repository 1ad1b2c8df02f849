using System.Text.Json;
using Webhook.Cli.Transfer;
using Webhook.Domain;

namespace Webhook.Cli.Recovery;

/// <summary>Erases the learners of <c>--erase</c> in every subscription, without another scan of the whole journal.</summary>
/// <param name="api">The recovery's node.</param>
/// <param name="throttle">Retries the requests.</param>
/// <param name="candidates">The subscriptions in which the verification has found each learner.</param>
/// <param name="eraseRejections">Erases the rejections, which are not in the journal.</param>
internal sealed class RecoveryErasure(
    ApiConnection api, RequestThrottle throttle, ILookup<LearnerKey, string> candidates, RejectionEraser eraseRejections)
{
    /// <exception cref="ApiException">A request failed.</exception>
    /// <exception cref="RecoveryException">A subscription did not confirm an erasure.</exception>
    public async Task RunAsync(IReadOnlyList<ListedLearner> learners, RecoveryReport report)
    {
        if (learners.Count == 0)
        {
            return;
        }

        var rejections = await eraseRejections(learners.Select(learner => learner.Key));
        foreach (var (learner, rejected) in learners.Zip(rejections))
        {
            var erased = rejected;
            foreach (var subscription in candidates[learner.Key])
            {
                erased += await EraseAsync(learner, subscription);
            }

            report.Erased += erased;
            if (erased == 0)
            {
                report.UnmatchedLines.Add(learner.Line);
            }
        }
    }

    /// <summary>Returns the number of erased events.</summary>
    private async Task<int> EraseAsync(ListedLearner listed, string subscription)
    {
        var learner = listed.Key;
        var erased = 0;
        string? after = null;
        while (true)
        {
            var page = await throttle.SendAsync(
                () => api.PostAsync("/v1/erasures", new { learner.Email, learner.Id, subscription, after }));
            Recoverer.RequireAnswers(page.GetProperty("unanswered").Deserialize<string[]>()!, "erase a learner in");
            erased += page.GetProperty("events").GetArrayLength();
            after = page.GetProperty("next").GetString();
            if (after is null)
            {
                return erased;
            }

            Console.Error.WriteLine($"Still erasing the learner of line {listed.Line} in {subscription}");
        }
    }
}

/// <summary>Erases the learners' rejections in all subscriptions, and returns each learner's count, in order.</summary>
internal delegate Task<IReadOnlyList<int>> RejectionEraser(IEnumerable<LearnerKey> learners);
