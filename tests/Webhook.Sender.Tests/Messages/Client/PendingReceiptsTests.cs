using Webhook.Messages;

namespace Webhook.Tests.Messages;

public sealed class PendingReceiptsTests : IDisposable
{
    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan Long = TimeSpan.FromSeconds(30);
    private static readonly RenderedEvent Event = new("customer-1", "event-1", "{}"u8.ToArray());
    private static readonly Accepted Receipt = new("customer-1", "event-1");

    private readonly PendingReceipts _receipts = new(Short);

    public void Dispose() => _receipts.Dispose();

    [Fact]
    public async Task Wait_times_out_and_can_be_renewed()
    {
        using var wait = await _receipts.AddAsync(Event, CancellationToken.None);
        Assert.Null(await wait.ReceiptAsync(Short, CancellationToken.None).WaitAsync(Long));
        wait.Renew();
        var second = wait.ReceiptAsync(Long, CancellationToken.None);
        Assert.False(second.IsCompleted);
        wait.Set(Receipt);
        Assert.Equal(Receipt, await second.WaitAsync(Long));
    }

    [Fact]
    public async Task First_receipt_after_an_outage_ends_the_backoff_of_the_other_events()
    {
        using var wait = await _receipts.AddAsync(Event, CancellationToken.None);
        Assert.Null(await wait.ReceiptAsync(Short, CancellationToken.None).WaitAsync(Long));
        wait.Renew();
        var backoff = wait.ReceiptAsync(TimeSpan.FromHours(1), CancellationToken.None);
        await Eventually.TrueAsync(() => _receipts.HasTimedOut && _receipts.Silence >= 3 * Short, "the silence is an outage");
        Assert.False(backoff.IsCompleted);
        _receipts.NoteReceipt();
        Assert.Null(await backoff.WaitAsync(Long));
    }

    [Fact]
    public async Task Idle_time_does_not_count_as_silence()
    {
        var idle = TimeSpan.FromMilliseconds(500);
        await Eventually.TrueAsync(() => _receipts.Silence >= idle, "nothing has come for a while");

        // Silence uses this coarse clock, which can advance by more than a precise clock measures.
        var begin = Environment.TickCount64;
        using var wait = await _receipts.AddAsync(Event, CancellationToken.None);
        Assert.True(_receipts.Silence.TotalMilliseconds <= Environment.TickCount64 - begin, "the silence starts with the call");
        await Eventually.TrueAsync(() => _receipts.Silence >= idle, "and goes on");
        using var other = await _receipts.AddAsync(Event with { EventId = "event-2" }, CancellationToken.None);
        Assert.True(_receipts.Silence >= idle, "whoever else comes meanwhile does not end it");
    }

    [Fact]
    public async Task Silence_continues_across_abandoned_calls()
    {
        var first = await _receipts.AddAsync(Event, CancellationToken.None);
        var enough = TimeSpan.FromMilliseconds(500);
        await Eventually.TrueAsync(() => _receipts.Silence >= enough, "nothing has come for a while");
        first.Dispose();
        using var second = await _receipts.AddAsync(Event, CancellationToken.None);
        Assert.True(_receipts.Silence >= enough, "who waited before has no receipt");
    }

    [Fact]
    public async Task Late_receipt_is_kept_for_the_next_wait()
    {
        using var wait = await _receipts.AddAsync(Event, CancellationToken.None);
        Assert.Null(await wait.ReceiptAsync(Short, CancellationToken.None).WaitAsync(Long));
        wait.Set(Receipt);
        wait.Renew();
        Assert.Equal(Receipt, await wait.ReceiptAsync(Long, CancellationToken.None).WaitAsync(Long));
    }

    [Fact]
    public async Task Second_call_with_the_same_id_waits_until_the_first_is_disposed()
    {
        var first = await _receipts.AddAsync(Event, CancellationToken.None);
        var second = _receipts.AddAsync(Event, CancellationToken.None).AsTask();
        Assert.Null(await first.ReceiptAsync(Short, CancellationToken.None).WaitAsync(Long));
        first.Renew();
        Assert.False(second.IsCompleted);
        first.Dispose();
        using var next = await second.WaitAsync(Long);
        next.Set(Receipt);
        Assert.Equal(Receipt, await next.ReceiptAsync(Long, CancellationToken.None).WaitAsync(Long));
    }

    [Fact]
    public async Task Disposing_cancels_pending_and_renewed_waits()
    {
        using var waiting = await _receipts.AddAsync(Event, CancellationToken.None);
        var receipt = waiting.ReceiptAsync(Long, CancellationToken.None);
        _receipts.Dispose();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => receipt.WaitAsync(Long));
        waiting.Renew();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting.ReceiptAsync(Long, CancellationToken.None).WaitAsync(Long));
        using var late = await _receipts.AddAsync(Event with { EventId = "event-2" }, CancellationToken.None);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => late.ReceiptAsync(Long, CancellationToken.None).WaitAsync(Long));
    }

    [Fact]
    public async Task Cancelling_one_call_does_not_affect_others()
    {
        using var wait = await _receipts.AddAsync(Event, CancellationToken.None);
        using var other = await _receipts.AddAsync(Event with { EventId = "event-2" }, CancellationToken.None);
        var otherReceipt = other.ReceiptAsync(Long, CancellationToken.None);
        using var given = new CancellationTokenSource();
        var receipt = wait.ReceiptAsync(Long, given.Token);
        await given.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => receipt.WaitAsync(Long));

        var accepted = new Accepted("customer-1", "event-2");
        other.Set(accepted);
        Assert.Equal(accepted, await otherReceipt.WaitAsync(Long));
    }
}
