namespace Webhook.Tests.Domain;

/// <summary>Which lesson a probe is taken from. An event's id is its learner's digit and its lesson's letter.</summary>
[HasSystemTests]
public class ProbeRulesTests
{
    [Theory]
    [InlineData("1x 2a 3x 4x", "4x 2a")]
    [InlineData("1x 2a 3x 4y", "4y 3x")]
    [InlineData("1x 2x 3x 4x", "4x 3x")]
    public void A_probe_avoids_a_lesson_once_two_of_its_events_have_failed(string queue, string probes) =>
        Assert.Equal(probes, FirstTwoProbes(queue));

    [Theory]
    [InlineData("1x 2a 3x 3a 4x", "4x 2a")]
    [InlineData("1x 2x 2a 3x 4x", "4x 2a")]
    [InlineData("1x 2x 2a 2a-retake 4x", "4x 2a")]
    [InlineData("1x 2x 2a 2x-retake 2b 4x", "4x 2a")]
    public void A_probe_overtakes_nothing_if_it_can_and_otherwise_only_suspect_lessons(string queue, string probes) =>
        Assert.Equal(probes, FirstTwoProbes(queue));

    [Fact]
    public void Refusals_make_a_lesson_suspect_even_after_a_restart()
    {
        var subscription = Queue("1x 2x 3y 4a 5x");
        subscription.Finish("1x", End.Refused);
        subscription.Finish("2x", End.Refused);
        subscription.Restart();
        subscription.Finish("3y", End.Broken);
        Assert.Equal(["4a"], subscription.OpenIds);
    }

    [Fact]
    public void A_good_event_that_the_last_probe_missed_is_the_first_probe_after_new_data()
    {
        var subscription = Queue("1x 2x");
        subscription.Endpoint = post => post.EventId == "3a" ? End.Ok : End.Broken;
        subscription.Finish("1x", End.Broken);
        subscription.Minutes(12);
        subscription.Accept("3a", Timeline.Payload(3, "a"));
        subscription.Accept("4x", Timeline.Payload(4, "x"));
        subscription.Minutes(60);
        Assert.Equal((true, 0), (subscription.Durable.IsSuspended, subscription.Durable.Delivered));

        subscription.Accept("5x", Timeline.Payload(5, "x"));

        Assert.Equal(1, subscription.Durable.Delivered);
    }

    [Fact]
    [SystemTest]
    public void With_one_bad_event_the_lessons_do_not_change_the_order_of_any_queue_of_four()
    {
        // Two bits for each event choose its learner and its lesson.
        Assert.All(Enumerable.Range(0, 256), bits => Assert.All(Enumerable.Range(0, 4), bad =>
        {
            Assert.Equal(Posts(i => "abcd"[i]), Posts(i => "ab"[(bits >> (4 + i)) & 1]));

            string Posts(Func<int, char> lesson)
            {
                var ids = Enumerable.Range(0, 4).Select(i => $"{(bits >> i) & 1}{lesson(i)}{i}").ToList();
                var subscription = Queue(string.Join(' ', ids));
                subscription.Endpoint = post => post.EventId == ids[bad] ? End.Broken : End.Ok;
                subscription.Finish(ids[0], bad == 0 ? End.Broken : End.Ok);
                subscription.Minutes(30);
                return string.Concat(subscription.Posts.Select(post => post.EventId[^1]));
            }
        }));
    }

    private static string FirstTwoProbes(string queue)
    {
        var subscription = Queue(queue);
        subscription.Endpoint = _ => End.Broken;
        subscription.Finish("1x", End.Broken);
        subscription.Minutes(5);
        return string.Join(' ', subscription.Posts.Where(post => post.Attempt.IsProbe).Select(post => post.EventId));
    }

    private static TestSubscription Queue(string ids)
    {
        var subscription = TestSubscription.Active();
        foreach (var id in ids.Split(' '))
        {
            subscription.Accept(id, Timeline.Payload(id[0], id[1..2]));
        }

        return subscription;
    }
}
