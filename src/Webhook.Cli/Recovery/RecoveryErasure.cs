using System.Text.Json;
using Webhook.Cli.Transfer;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cli.Recovery;

/// <summary>Erases the learners of <c>--erase</c> in every subscription, without another scan of the whole journal.</summary>
/// <param name="api">The recovery's node.</param>
/// <param name="throttle">Retries the requests.</param>
/// <param name="candidates">The subscriptions in which the verification has found each learner.</param>
/// <param name="eraseRejections">Erases the rejections, which are not in the journal.</param>
internal sealed class RecoveryErasure(
    ApiConnection api, RequestThrottle throttle, ILookup<LearnerKey, string> candidates, RejectionEraser eraseRejections)
{
    private readonly List<RelatedEvent> _related = [];

    /// <exception cref="ApiException">A request failed.</exception>
    /// <exception cref="RecoveryException">A subscription did not confirm an erasure.</exception>
    public async Task RunAsync(IReadOnlyList<ListedLearner> learners, RecoveryReport report)
    {
        if (learners.Count == 0)
        {
            return;
        }

        try
        {
            await EraseAsync(learners, report);
        }
        finally
        {
            // Not in the report, which a failed run does not print. The next run cannot find these by the erased events.
            PrintRelated();
        }
    }

    private async Task EraseAsync(IReadOnlyList<ListedLearner> learners, RecoveryReport report)
    {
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
        var withMentions = learner.WithMentions ? true : (bool?)null;
        var erased = 0;
        string? after = null;
        while (true)
        {
            var body = new { learner.Email, learner.Id, subscription, with_mentions = withMentions, after };
            var page = await throttle.SendAsync(() => api.PostAsync("/v1/erasures", body));
            // Another line, such as one with the learner's id, may erase what an earlier line has left.
            var eventIds = page.GetProperty("events").EnumerateArray()
                .Select(e => e.GetProperty("event_id").GetString()).ToHashSet();
            _related.RemoveAll(e => e.Subscription == subscription && eventIds.Contains(e.EventId));
            _related.AddRange(RelatedOutput.Read(page));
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

    private void PrintRelated()
    {
        if (_related.Count == 0)
        {
            return;
        }

        Console.WriteLine();
        foreach (var line in RelatedOutput.Describe(_related.DistinctBy(e => e.Key)))
        {
            Console.WriteLine(TerminalText.Escape(line));
        }

        Console.WriteLine("To erase related events before the nodes start and deliver them, recover with --keep-running.");
    }
}

/// <summary>Erases the learners' rejections in all subscriptions, and returns each learner's count, in order.</summary>
internal delegate Task<IReadOnlyList<int>> RejectionEraser(IEnumerable<LearnerKey> learners);
