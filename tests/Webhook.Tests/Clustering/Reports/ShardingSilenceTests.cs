using Microsoft.Extensions.Time.Testing;
using Webhook.Cluster.Clustering;

namespace Webhook.Tests.Clustering;

public sealed class ShardingSilenceTests
{
    /// <summary>Each character is a round, five seconds apart: x for no reply, o for a reply, and - for an absent shard.</summary>
    [Theory]
    [InlineData("xxxxxxxxxxxx", false)]
    [InlineData("xxxxxxxxxxxxx", true)]
    [InlineData("x--xx--xxx--x-", true)]
    [InlineData("xxxxxxoxxxxxxxx", false)]
    [InlineData("xxxxxxxxxxxxxo", false)]
    [InlineData("xxxxxxxxxxxxx-----", false)]
    public void A_shard_is_stuck_after_a_minute_without_a_reply_until_it_replies_or_has_moved(string rounds, bool isStuck)
    {
        var clock = new FakeTimeProvider();
        var silence = new ShardingSilence(clock);
        IReadOnlyList<string> stuck = [];
        foreach (var round in rounds)
        {
            clock.Advance(TimeSpan.FromSeconds(5));
            stuck = silence.Observe(round == 'x' ? ["7"] : [], round == 'o' ? ["7"] : []);
        }

        Assert.Equal(isStuck, stuck.Contains("7"));
    }
}
