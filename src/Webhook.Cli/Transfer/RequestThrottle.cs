using System.Net;
using System.Text.Json;

namespace Webhook.Cli.Transfer;

/// <summary>
/// Retries the requests of an import or export. Once a node or a gateway applies its rate limit, all further requests are sent
/// one at a time, after a pause that doubles with each rejection and shrinks with each other response.
/// </summary>
/// <param name="progress">Gets a line when requests slow down.</param>
/// <param name="clock">Times the waits.</param>
internal sealed class RequestThrottle(TextWriter progress, TimeProvider clock) : IDisposable
{
    /// <summary>Applies to transient errors other than 429.</summary>
    private const int MaxRetries = 5;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MaxRetryAfter = TimeSpan.FromHours(1);

    /// <summary>A server that returns nothing but 429 for this long is blocking the client.</summary>
    private static readonly TimeSpan MaxLimitedTime = TimeSpan.FromMinutes(5);

    private readonly SemaphoreSlim _turn = new(1);
    private bool _isThrottled;

    // Only the request whose turn it is uses these fields.
    private TimeSpan _pause = FirstPause;
    private long? _limitedSince;
    private ApiException? _blocked;

    public void Dispose() => _turn.Dispose();

    /// <exception cref="ApiException">The error is permanent, or the retries are used up.</exception>
    public async Task<JsonElement> SendAsync(Func<Task<JsonElement>> request)
    {
        for (var retries = 0; ;)
        {
            try
            {
                return await (Volatile.Read(ref _isThrottled) ? SendInTurnAsync(request) : request());
            }
            catch (ApiException e) when (e.Status == HttpStatusCode.TooManyRequests && e != _blocked)
            {
                SlowDown();
                await WaitForRetryAfterAsync(e);
            }
            catch (ApiException e) when (e.IsTemporary && e != _blocked && retries++ < MaxRetries)
            {
                if (IsRateLimit(e))
                {
                    SlowDown();
                }

                await WaitBeforeRetryAsync();
            }
        }
    }

    public Task WaitBeforeRetryAsync() => Task.Delay(RetryDelay, clock);

    /// <summary>By default, nginx applies its rate limit with a 503.</summary>
    private static bool IsRateLimit(ApiException e) =>
        e is { Status: HttpStatusCode.TooManyRequests }
            or { Status: HttpStatusCode.ServiceUnavailable, Problem: null or { Kind: ApiProblem.TooManyCalls } };

    private void SlowDown()
    {
        if (!Interlocked.Exchange(ref _isThrottled, true))
        {
            progress.WriteLine("The server is limiting requests; slowing down");
        }
    }

    private async Task<JsonElement> SendInTurnAsync(Func<Task<JsonElement>> request)
    {
        await _turn.WaitAsync();
        try
        {
            while (_blocked is null)
            {
                await Task.Delay(_pause, clock);
                try
                {
                    var response = await request();
                    SpeedUp();
                    return response;
                }
                catch (ApiException e) when (!IsRateLimit(e))
                {
                    SpeedUp();
                    throw;
                }
                catch (ApiException e)
                {
                    _pause = TimeSpan.FromTicks(Math.Clamp(_pause.Ticks * 2, FirstPause.Ticks, MaxPause.Ticks));
                    if (e.Status != HttpStatusCode.TooManyRequests)
                    {
                        throw;
                    }

                    if (clock.GetElapsedTime(_limitedSince ??= clock.GetTimestamp()) > MaxLimitedTime)
                    {
                        _blocked = e;
                        throw;
                    }

                    await WaitForRetryAfterAsync(e);
                }
            }

            throw _blocked;
        }
        finally
        {
            _turn.Release();
        }
    }

    private void SpeedUp() => (_pause, _limitedSince) = (_pause * 0.9, null);

    private async Task WaitForRetryAfterAsync(ApiException e)
    {
        var wait = TimeSpan.FromTicks(Math.Clamp(e.RetryAfter?.Ticks ?? 0, 0, MaxRetryAfter.Ticks));
        if (wait > MaxPause)
        {
            progress.WriteLine($"Rate limit exceeded; retrying in {wait.TotalSeconds:0} s");
        }

        await Task.Delay(wait, clock);
    }
}
