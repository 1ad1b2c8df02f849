using Webhook.Messages;
using Webhook.Outbox;

namespace Webhook.Tests.Outbox;

public sealed class CheckpointRuleTests
{
    private static readonly DateTimeOffset Noon = new(2026, 3, 1, 12, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(-15_000, false, -5_000)]
    [InlineData(-15_000, true, 1)]
    [InlineData(-2_000, false, -2_000)]
    [InlineData(60_000, false, -5_000)]
    public void Only_the_final_checkpoint_has_no_margin_and_only_a_clock_step_moves_a_checkpoint_back(int lastWritten, bool isFinal, int expected)
    {
        var local = new LocalCheckpoint("lessons", Noon, Noon.AddMilliseconds(lastWritten), null);
        var cluster = new CheckpointState("epoch", new Checkpoint(local.LastWritten!.Value, "epoch"));
        Assert.Equal(Noon.AddMilliseconds(expected), CheckpointRule.Decide(local, cluster, isFinal).Time);
    }

    [Fact]
    public void Resend_covers_receipts_until_ten_minutes_after_the_last_write()
    {
        // A checkpoint's time is five seconds before its write.
        var local = new LocalCheckpoint("lessons", Noon.AddHours(1), Noon.AddSeconds(-5), null);
        var restored = new CheckpointState("current", new Checkpoint(Noon.AddHours(-1), "former"));

        var decision = CheckpointRule.Decide(local, restored, isFinal: false);

        Assert.Equal(Noon.AddHours(-1), decision.ResendSince);
        Assert.Equal(Noon.AddMinutes(10), decision.CoveredUntil);
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(-1, false)]
    public void Incomplete_status_lasts_until_an_earlier_backup_is_restored(int checkpointHours, bool isIncomplete)
    {
        var local = new LocalCheckpoint("lessons", Noon.AddDays(100), Noon, IncompleteAt: Noon);
        var cluster = new CheckpointState("epoch", new Checkpoint(Noon.AddHours(checkpointHours), "epoch"));

        Assert.Equal(isIncomplete, CheckpointRule.Decide(local, cluster, isFinal: false).IncompleteAt is not null);
    }

    [Theory]
    [InlineData(null, false)]
    [InlineData(-1, false)]
    [InlineData(0, true)]
    public void Loss_has_expired_only_if_one_of_its_events_was_purged(int? purgedSeconds, bool isExpired)
    {
        DateTimeOffset? purged = purgedSeconds is { } seconds ? Noon.AddSeconds(seconds) : null;
        var local = new LocalCheckpoint("lessons", Noon.AddDays(9), Noon.AddDays(9), null, purged);
        var restored = new CheckpointState("current", new Checkpoint(Noon, "former"));

        Assert.Equal(isExpired, CheckpointRule.Decide(local, restored, isFinal: false).IsExpired);
    }

    [Theory]
    [InlineData(null, false, -2)]
    [InlineData(-3, false, -5)]
    [InlineData(-31, false, -32)]
    [InlineData(1, false, -2)]
    [InlineData(0, true, -32)]
    [InlineData(null, true, -32)]
    public void Keep_period_counts_from_the_last_checkpoint_and_is_extended_by_at_most_30_days(
        int? confirmedDays, bool isIncomplete, int expectedDays)
    {
        DateTimeOffset? confirmed = confirmedDays is { } days ? Noon.AddDays(days) : null;
        var local = new LocalCheckpoint("lessons", Noon, confirmed, isIncomplete ? Noon : null);

        Assert.Equal(Noon.AddDays(expectedDays), CheckpointRule.PurgeBefore(local, TimeSpan.FromDays(2)));
    }

    [Theory]
    [InlineData("a copy wrote a later time", 0, 0, 4, "current", 3)]
    [InlineData("a copy with a slow clock wrote an earlier time", 0, 0, -60, "current", 3)]
    [InlineData("the checkpoint is intact", 0, 0, 0, "current", 0)]
    [InlineData("the reply to the outbox's own write was lost", null, 0, 10, "current", 2)]
    [InlineData("the database was restored", 0, 0, -60, "former", 2)]
    [InlineData("another instance held the lease", 0, 30, 30, "current", 0)]
    [InlineData("the id was reset", null, null, 4, "current", 0)]
    public void Only_a_confirmed_checkpoint_that_changed_on_the_current_epoch_counts_as_overwritten(
        string situation, int? confirmed, int? lastWritten, int found, string epoch, int expected)
    {
        var local = new LocalCheckpoint("lessons", Noon.AddMinutes(1), At(lastWritten), null);
        var cluster = new CheckpointState("current", new Checkpoint(Noon.AddSeconds(found), epoch));
        Assert.Equal((situation, expected), (situation, CheckpointRule.CountOverwrites(before: 2, At(confirmed), local, cluster)));

        static DateTimeOffset? At(int? seconds) => seconds is null ? null : Noon.AddSeconds(seconds.Value);
    }
}
