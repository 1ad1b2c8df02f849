using System.Collections.Concurrent;
using Webhook.Domain;

namespace Webhook.Delivery;

/// <summary>Keeps the token of each client until it ends. POSTs that need one at the same time wait for one request.</summary>
/// <param name="ask">Asks the token server; never throws.</param>
/// <param name="clock">Measures how long a token lives.</param>
internal sealed class TokenCache(Func<OAuthClient, Task<TokenAnswer>> ask, TimeProvider clock)
{
    private readonly ConcurrentDictionary<OAuthClient, Lazy<Task<TokenAnswer>>> _answers = new();

    /// <summary>The client's token, or why there is none.</summary>
    public Task<TokenAnswer> GetAsync(OAuthClient client)
    {
        Lazy<Task<TokenAnswer>> request = null!;
        request = new(() => AskAsync(client, request));
        return _answers.GetOrAdd(client, request).Value;
    }

    /// <summary>Forgets <paramref name="answer"/>, so that the next POST fetches another token.</summary>
    public void Forget(OAuthClient client, TokenAnswer answer)
    {
        if (_answers.TryGetValue(client, out var request) && request.Value is { IsCompleted: true } task && task.Result == answer)
        {
            Forget(client, request);
        }
    }

    private void Forget(OAuthClient client, Lazy<Task<TokenAnswer>> request) =>
        _answers.TryRemove(KeyValuePair.Create(client, request));

    private async Task<TokenAnswer> AskAsync(OAuthClient client, Lazy<Task<TokenAnswer>> request)
    {
        var answer = await ask(client);
        if (answer.Lifetime == TimeSpan.Zero)
        {
            Forget(client, request);
        }
        else
        {
            _ = Task.Delay(answer.Lifetime, clock).ContinueWith(
                _ => Forget(client, request), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously,
                TaskScheduler.Default);
        }

        return answer;
    }
}
