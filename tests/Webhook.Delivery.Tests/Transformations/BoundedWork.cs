namespace Webhook.Tests.Delivery.Transformations;

internal static class BoundedWork
{
    /// <summary>Fails if <paramref name="work"/> hangs, throws, or allocates too much.</summary>
    public static async Task<T> RunAsync<T>(string name, int maxMegabytes, Func<T> work)
    {
        var run = Task.Run(() =>
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            return (Result: work(), Megabytes: (GC.GetAllocatedBytesForCurrentThread() - before) / 1_000_000);
        });
        var error = await Record.ExceptionAsync(() => run.WaitAsync(TimeSpan.FromMinutes(1)));
        Assert.True(error is null, $"{name}: {error}");

        var (result, megabytes) = await run;
        Assert.True(megabytes <= maxMegabytes, $"{name} allocated {megabytes} MB");
        return result;
    }
}
