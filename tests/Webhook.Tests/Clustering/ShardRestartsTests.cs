using Microsoft.Extensions.Time.Testing;
using Webhook.Cluster.Clustering;

namespace Webhook.Tests.Clustering;

public sealed class ShardRestartsTests
{
    /// <summary>Each character is a round, five seconds apart: a letter for an incarnation, ? for a restart in progress, and - for no reply.</summary>
    [Theory]
    [InlineData("aaaaaaaaaaaaaaaaaaaa", false)]
    [InlineData("abcdefghijklm", false)]
    [InlineData("abcdefghijklmn", true)]
    [InlineData("?????????????", true)]
    [InlineData("abbbbbbccccccd", true)]
    [InlineData("a-b-c-d-e-f-g-h", true)]
    [InlineData("a--------------------bbbb", false)]
    [InlineData("abbbbbbbbbbbbc", false)]
    [InlineData("abcdefghijklmnnnnnnnnnnn", false)]
    public void A_shard_is_reported_after_a_minute_of_restarts_until_it_is_stable(string rounds, bool isReported)
    {
        var clock = new FakeTimeProvider();
        var restarts = new ShardRestarts(clock);
        IReadOnlyList<string> reported = [];
        foreach (var round in rounds)
        {
            clock.Advance(TimeSpan.FromSeconds(5));
            reported = restarts.Observe(round == '-' ? [] : [("7", round == '?' ? null : round)]);
        }

        Assert.Equal(isReported, reported.Contains("7"));
    }
}
