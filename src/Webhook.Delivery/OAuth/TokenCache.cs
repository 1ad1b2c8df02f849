using System.Collections.Concurrent;
using Webhook.Domain;

namespace Webhook.Delivery;

/// <summary>Caches each OAuth client's token until it expires. Concurrent POSTs share one token request.</summary>
/// <param name="fetch">Requests a token. Must not throw.</param>
/// <param name="clock">Times the expiry of tokens.</param>
internal sealed class TokenCache(Func<OAuthClient, Task<TokenResult>> fetch, TimeProvider clock)
{
    private readonly ConcurrentDictionary<OAuthClient, Lazy<Task<TokenResult>>> _tokens = new();

    /// <summary>Returns the client's token, or the error from requesting it.</summary>
    public Task<TokenResult> GetAsync(OAuthClient client)
    {
        Lazy<Task<TokenResult>> request = null!;
        request = new(() => FetchAsync(client, request));
        return _tokens.GetOrAdd(client, request).Value;
    }

    /// <summary>Evicts <paramref name="token"/> if it is still cached, so that the next POST fetches a new token.</summary>
    public void Forget(OAuthClient client, TokenResult token)
    {
        if (_tokens.TryGetValue(client, out var request) && request.Value is { IsCompleted: true } task && task.Result == token)
        {
            Forget(client, request);
        }
    }

    private void Forget(OAuthClient client, Lazy<Task<TokenResult>> request) =>
        _tokens.TryRemove(KeyValuePair.Create(client, request));

    private async Task<TokenResult> FetchAsync(OAuthClient client, Lazy<Task<TokenResult>> request)
    {
        var token = await fetch(client);
        if (token.Lifetime == TimeSpan.Zero)
        {
            Forget(client, request);
        }
        else
        {
            // The timer can outlive this cache, and must not keep its HTTP client and its node in memory.
            var tokens = _tokens;
            _ = Task.Delay(token.Lifetime, clock).ContinueWith(
                _ => tokens.TryRemove(KeyValuePair.Create(client, request)), CancellationToken.None,
                TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        }

        return token;
    }
}
