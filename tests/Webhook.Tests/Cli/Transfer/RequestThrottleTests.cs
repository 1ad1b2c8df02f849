using System.Net;
using System.Text.Json;
using Webhook.Cli;
using Webhook.Cli.Transfer;

namespace Webhook.Tests.Cli.Transfer;

public sealed class RequestThrottleTests : IDisposable
{
    private readonly SkippingClock _clock = new();
    private readonly RequestThrottle _throttle;

    public RequestThrottleTests() => _throttle = new RequestThrottle(TextWriter.Null, _clock);

    public void Dispose() => _throttle.Dispose();

    [Theory]
    [InlineData(HttpStatusCode.TooManyRequests, 1, 0.1)]
    [InlineData(HttpStatusCode.TooManyRequests, 1, 5)]
    [InlineData(HttpStatusCode.TooManyRequests, 60, 60)]
    [InlineData(HttpStatusCode.ServiceUnavailable, 1, 0.1)]
    public async Task Requests_finish_under_a_rate_limit_in_less_than_three_times_its_minimum(HttpStatusCode status, int limit, double seconds)
    {
        const int count = 300;
        const int workers = 16;
        var (window, used, arrived, gate) = (0L, 0, 0, new Lock());
        var allWorkersHaveSent = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var options = new ParallelOptions { MaxDegreeOfParallelism = workers };
        await Parallel.ForAsync(0, count, options, async (_, _) => await _throttle.SendAsync(async () =>
        {
            bool isRejected;
            lock (gate)
            {
                var current = (long)(_clock.Elapsed.TotalSeconds / seconds);
                (window, used) = (current, current == window ? used + 1 : 1);
                isRejected = used > limit;
                if (++arrived == workers)
                {
                    allWorkersHaveSent.SetResult();
                }
            }

            // A response makes this clock skip ahead, so the other workers' first requests would arrive many seconds late.
            await allWorkersHaveSent.Task;
            return isRejected ? throw Error(status) : default(JsonElement);
        }));

        // The waits of concurrent 503s overlap, but this clock adds them up.
        Assert.True(status != HttpStatusCode.TooManyRequests || _clock.Elapsed.TotalSeconds < 3 * count * seconds / limit, $"{_clock.Elapsed}");
    }

    [Fact]
    public async Task Nothing_is_sent_before_RetryAfter()
    {
        var sentAt = new List<TimeSpan>();
        await _throttle.SendAsync(() =>
        {
            sentAt.Add(_clock.Elapsed);
            return sentAt.Count < 3 ? throw Error(HttpStatusCode.TooManyRequests, TimeSpan.FromMinutes(10)) : Task.FromResult(default(JsonElement));
        });
        Assert.Equal([0, 10, 20], sentAt.Select(time => (int)time.TotalMinutes));
    }

    [Fact]
    public async Task A_server_that_only_returns_429_fails_all_requests_after_five_minutes()
    {
        for (var i = 0; i < 100; i++)
        {
            await Assert.ThrowsAsync<ApiException>(() => _throttle.SendAsync(() => throw Error(HttpStatusCode.TooManyRequests)));
        }

        Assert.InRange(_clock.Elapsed.TotalMinutes, 5, 6);
    }

    [Fact]
    public async Task Other_transient_errors_are_retried_five_times()
    {
        var requests = 0;
        await Assert.ThrowsAsync<ApiException>(() => _throttle.SendAsync(() =>
        {
            requests++;
            throw Error(HttpStatusCode.ServiceUnavailable);
        }));
        Assert.Equal(6, requests);
    }

    private static ApiException Error(HttpStatusCode status, TimeSpan? retryAfter = null) =>
        new($"{status}", isTemporary: true) { Status = status, RetryAfter = retryAfter };
}
