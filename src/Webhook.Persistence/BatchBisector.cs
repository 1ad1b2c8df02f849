namespace Webhook.Persistence;

/// <summary>Isolates a bad item by splitting a failed batch in half recursively, so that the other items succeed.</summary>
public static class BatchBisector
{
    /// <summary>
    /// Processes <paramref name="batch"/>. After an error that a single item may have caused, retries each half.
    /// </summary>
    /// <param name="batch">The items.</param>
    /// <param name="process">Processes a batch atomically.</param>
    /// <param name="isItemError">Whether a single item caused an error. Other errors would recur for each half.</param>
    /// <param name="onFailed">Receives the failed items and the error. If it throws, the remaining items are abandoned.</param>
    public static async Task RunAsync<T>(
        IReadOnlyList<T> batch, Func<IReadOnlyList<T>, Task> process, Func<Exception, bool> isItemError,
        Action<IReadOnlyList<T>, Exception> onFailed)
    {
        try
        {
            await process(batch);
        }
        catch (Exception e) when (batch.Count > 1 && isItemError(e))
        {
            foreach (var half in batch.Chunk((batch.Count + 1) / 2))
            {
                await RunAsync(half, process, isItemError, onFailed);
            }
        }
        catch (Exception e)
        {
            onFailed(batch, e);
        }
    }
}
