using Webhook.Persistence.PostgreSql;

namespace Webhook.Tests.Persistence;

public sealed class ConnectionSlotsTests
{
    [Fact]
    public async Task A_cancelled_wait_neither_takes_a_slot_nor_adds_one()
    {
        var slots = new ConnectionSlots(1);
        await slots.WaitAsync(slots.TakeTicket(), CancellationToken.None);
        using var timeout = new CancellationTokenSource();
        var cancelled = slots.WaitAsync(slots.TakeTicket(), timeout.Token);

        await timeout.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        slots.Release();

        Assert.True(slots.WaitAsync(slots.TakeTicket(), CancellationToken.None).IsCompletedSuccessfully);
        Assert.False(slots.WaitAsync(slots.TakeTicket(), CancellationToken.None).IsCompleted);
    }
}
