using System.Text.Json;

namespace Webhook.Cli.Transfer;

/// <summary>Reads all pages of an export, and retries each page on which subscriptions have timed out.</summary>
/// <remarks>
/// A subscription that has timed out keeps its place among those that are waiting for memory, so it comes first in the retry.
/// </remarks>
/// <param name="throttle">Retries failed requests.</param>
/// <param name="requestPage">Requests the page after a cursor, which is empty for the first page.</param>
internal sealed class ExportReader(RequestThrottle throttle, Func<string, Task<JsonElement>> requestPage)
{
    /// <summary>With the node's timeout of 10 s, these retries outlast a failover.</summary>
    internal const int MaxRetriesWithoutProgress = 6;

    private readonly OrderedDictionary<string, JsonElement> _subscriptions = [];
    private readonly List<string> _unanswered = [];

    /// <summary>Counts across pages, so that a lasting fault costs each further page only one retry.</summary>
    private int _retriesWithoutProgress;

    public IReadOnlyList<JsonElement> Subscriptions => _subscriptions.Values;

    public IReadOnlyList<string> Unanswered => _unanswered;

    /// <summary>When a node began to read the first page; null if it did not say.</summary>
    public DateTimeOffset? NodeTime { get; private set; }

    /// <exception cref="ApiException">A request failed.</exception>
    public async Task ReadAsync()
    {
        for (string? after = ""; after is not null;)
        {
            var page = await ReadPageAsync(after);
            if (after.Length == 0)
            {
                NodeTime = page.ReadAt;
            }

            page = await RetryAsync(page, after);
            _unanswered.AddRange(page.Missing);
            after = page.Next;
        }
    }

    private async Task<Page> RetryAsync(Page page, string after)
    {
        while (page.Missing.Count > 0)
        {
            var known = _subscriptions.Count;
            page = await ReadPageAsync(after);
            if (_subscriptions.Count > known)
            {
                _retriesWithoutProgress = 0;
                continue;
            }

            if (++_retriesWithoutProgress >= MaxRetriesWithoutProgress)
            {
                break;
            }

            await throttle.WaitBeforeRetryAsync();
        }

        return page;
    }

    private async Task<Page> ReadPageAsync(string after)
    {
        var response = await throttle.SendAsync(() => requestPage(after));
        foreach (var subscription in response.GetProperty("subscriptions").EnumerateArray())
        {
            // Add the subscription at the end again, so that a complete retry restores the node's order.
            var id = subscription.GetProperty("id").GetString()!;
            _subscriptions.Remove(id);
            _subscriptions.Add(id, subscription);
        }

        var unanswered = response.GetProperty("unanswered").EnumerateArray().Select(id => id.GetString()!);
        return new Page(
            [.. unanswered.Where(id => !_subscriptions.ContainsKey(id))],
            response.GetProperty("next").GetString(),
            response.TryGetProperty(ImportFile.TimeField, out var readAt) ? readAt.GetDateTimeOffset() : null);
    }

    private sealed record Page(List<string> Missing, string? Next, DateTimeOffset? ReadAt);
}
