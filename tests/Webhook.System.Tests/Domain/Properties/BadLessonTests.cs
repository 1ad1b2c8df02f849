using Webhook.Domain;

namespace Webhook.Tests.Domain.Properties;

/// <summary>The endpoint cannot handle a lesson that everyone completes. The other lessons' results must still arrive.</summary>
public class BadLessonTests
{
    private static readonly bool[] Either = [false, true];

    public static TheoryData<int, int, int, bool> Queues()
    {
        var queues = new TheoryData<int, int, int, bool>();
        foreach (var (badLessons, status) in new[] { (1, 422), (1, 500), (3, 422), (3, 500) })
        {
            foreach (var hasLaterTraffic in Either)
            {
                queues.Add(badLessons, status, 0, hasLaterTraffic);
                queues.Add(badLessons, status, 10, hasLaterTraffic);
            }
        }

        return queues;
    }

    [Theory]
    [MemberData(nameof(Queues))]
    public void Good_results_arrive_among_220_bad_ones_and_a_retake_stays_behind_its_first_try(
        int badLessons, int status, int gap, bool hasLaterTraffic)
    {
        Assert.All(Either.SelectMany(_ => Either, (same, restarts) => (SameLearners: same, Restarts: restarts)), run =>
        {
            var results = Results(badLessons, run.SameLearners);
            var arrivals = results.Select((result, i) => (result.Id, TimeSpan.FromSeconds(i * gap))).ToList();
            for (var hour = 1; hasLaterTraffic && hour <= 6; hour++)
            {
                results.Add(new Result($"later-{hour}", 2_000 + hour, "good"));
                arrivals.Add((results[^1].Id, TimeSpan.FromHours(hour)));
            }

            var byId = results.ToDictionary(result => result.Id);
            var timeline = new Timeline(arrivals, (id, _) => byId[id].Lesson == "good" ? 200 : status)
            {
                LearnerOf = id => byId[id].Learner,
                LessonOf = id => byId[id].Lesson,
                CrashAt = run.Restarts ? TimeSpan.FromMinutes(7) : null,
            };

            var subscription = timeline.LiveUntil(TimeSpan.FromDays(1));

            Assert.Null(Liveness.CheckSilence(subscription));
            Assert.Equal(results.Count, timeline.Delivered.Count + subscription.Durable.Held.Count);
            if ((badLessons, status, gap, hasLaterTraffic) is (3, 500, 0, false))
            {
                // The accepted limit: four probes are too few to identify three lessons.
                Assert.Equal("suspended", StatusRules.AddTo(subscription.View, subscription.Policy, subscription.Now).Status);
                return;
            }

            Assert.DoesNotContain(results, result => result.Lesson == "good" && !timeline.Delivered.ContainsKey(result.Id));
            Assert.True(timeline.Delivered["good-170"] < timeline.Delivered["retake"], "the retake arrives first");
        });
    }

    private static List<Result> Results(int badLessons, bool sameLearners)
    {
        var results = new List<Result>();
        var offset = sameLearners ? 0 : 1_000;
        for (var i = 0; i < 220; i++)
        {
            results.Add(new Result($"bad-{i}", i, $"bad-{i % badLessons}"));
            if (i % 20 == 10)
            {
                results.Add(i == 190 ? new Result("retake", offset + 170, "good") : new Result($"good-{i}", offset + i, "good"));
            }
        }

        return results;
    }

    private sealed record Result(string Id, int Learner, string Lesson);
}
