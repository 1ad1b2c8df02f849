using Microsoft.Extensions.Time.Testing;
using Webhook.Messages;

namespace Webhook.Tests.Messages;

public sealed class RequestSizeLimitTests
{
    private readonly FakeTimeProvider _clock = new();

    [Fact]
    public void Blocked_request_halves_the_limit_which_grows_back_slowly()
    {
        var limit = new RequestSizeLimit(_clock);
        Assert.True(limit.NoteBlocked(20_000));
        Assert.True(limit.NoteBlocked(70_000));
        Assert.Equal(10_000, limit.Bytes);
        _clock.Advance(RequestSizeLimit.GrowthInterval);
        Assert.Equal(20_000, limit.Bytes);
        _clock.Advance(TimeSpan.FromDays(365));
        Assert.Equal(EventBatch.MaxBytes, limit.Bytes);
    }

    [Fact]
    public void Size_that_is_small_or_worked_recently_is_not_blamed()
    {
        var limit = new RequestSizeLimit(_clock);
        Assert.False(limit.NoteBlocked(RequestSizeLimit.MinBytes));
        limit.NoteAccepted(30_000);
        limit.NoteAccepted(1_000);
        Assert.False(limit.NoteBlocked(30_000));
        Assert.Equal(EventBatch.MaxBytes, limit.Bytes);
        _clock.Advance(RequestSizeLimit.ProofLifetime);
        Assert.True(limit.NoteBlocked(30_000));
    }
}
