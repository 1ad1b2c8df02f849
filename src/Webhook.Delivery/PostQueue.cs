using Microsoft.Extensions.Diagnostics.HealthChecks;
using Webhook.Domain;

namespace Webhook.Delivery;

/// <summary>
/// Makes POSTs, each with a permit. What this node lacks is no attempt: such a POST is held back and made again, and the health
/// check says why.
/// </summary>
/// <param name="poster">Makes one POST.</param>
/// <param name="limiter">Gives the permits.</param>
/// <param name="clock">Measures the pauses.</param>
internal sealed class PostQueue(IWebhookPoster poster, DeliveryLimiter limiter, TimeProvider clock)
    : IPostQueue,
        IHealthCheck,
        IDisposable
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(16);

    private readonly IWebhookPoster _poster = poster;
    private readonly DeliveryLimiter _limiter = limiter;
    private readonly TimeProvider _clock = clock;
    private readonly CancellationTokenSource _stopped = new();
    private long _deliveredAt = long.MinValue;
    private int _heldBack;
    private volatile string _fault = "";

    /// <inheritdoc />
    public IPendingPost Enqueue(PostRequest request, DateTimeOffset due, bool isAfterTimeout, Action<PostResult?> ended)
    {
        var post = new PendingPost(this, request, due, isAfterTimeout, ended);
        post.Enter();
        return post;
    }

    /// <summary>Degraded while POSTs are held back. The node can still accept events, so it is ready.</summary>
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(
            Volatile.Read(ref _heldBack) == 0
                ? HealthCheckResult.Healthy()
                : HealthCheckResult.Degraded($"Events are accepted but not sent. {_fault}"));

    /// <summary>Gives up every POST under way; what they came to is then unknown.</summary>
    public void Dispose()
    {
        _stopped.Cancel();
        _stopped.Dispose();
    }

    private sealed class PendingPost(
        PostQueue owner, PostRequest request, DateTimeOffset due, bool isAfterTimeout, Action<PostResult?> ended)
        : IPendingPost,
            IThreadPoolWorkItem
    {
        private DeliveryPermit? _granted;

        /// <summary>For <see cref="Withdraw"/>; a POST that has begun has <see cref="_granted"/>.</summary>
        private DeliveryPermit? _permit;

        /// <summary>The latest pause; zero for a POST that was never held back.</summary>
        private TimeSpan _pause;
        private bool _isPausing;

        /// <summary>It was to be withdrawn. If it is under way, it is at least not made again.</summary>
        private volatile bool _isUnwanted;
        private long _firstBegunAt;

        public void Enter() => _permit = owner._limiter.Enter(request.CallbackUrl.Host, due, isAfterTimeout, Run);

        public bool Withdraw()
        {
            _isUnwanted = true;
            var withdrawn = Interlocked.Exchange(ref _isPausing, false) || owner._limiter.Withdraw(_permit!);
            if (withdrawn)
            {
                End(null);
            }

            return withdrawn;
        }

        public void Execute() => _ = RunAsync();

        /// <summary>On the pool: the thread that gives a permit back must not make the next POST itself.</summary>
        private void Run(DeliveryPermit permit)
        {
            _granted = permit;
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: true);
        }

        private async Task RunAsync()
        {
            _firstBegunAt = _pause == TimeSpan.Zero ? owner._clock.GetTimestamp() : _firstBegunAt;
            PostResult? result = null;
            try
            {
                result = await owner._poster.PostAsync(request, owner._stopped.Token);
            }
            catch (OperationCanceledException)
            {
                // The node stops: how this POST ended is not known, and it is made again.
            }
            catch (Exception e) when (e is not ObjectDisposedException)
            {
                // Unforeseen. Without a result the POST would be made again at once, for ever.
                result = new PostResult(
                    Outcome.Failed, null, $"The exchange with the endpoint broke off ({e.GetType().Name}).", "", null, false,
                    DateTimeOffset.UtcNow, TimeSpan.Zero)
                {
                    ErrorKind = e is OutOfMemoryException ? ErrorKind.NodeFault : ErrorKind.Other,
                };
            }
            finally
            {
                owner._limiter.Leave(_granted!);
                if (!request.IsTest && owner.FaultOf(result, _firstBegunAt) is { } fault)
                {
                    _ = HoldBackAsync(fault);
                }
                else
                {
                    End(result);
                }
            }
        }

        private async Task HoldBackAsync(string fault)
        {
            owner._fault = fault;
            if (_pause == TimeSpan.Zero)
            {
                Interlocked.Increment(ref owner._heldBack);
            }

            _pause = _pause == TimeSpan.Zero ? FirstPause : _pause < LongestPause ? 2 * _pause : LongestPause;
            Interlocked.Exchange(ref _isPausing, true);
            var isStopping = !_isUnwanted && await owner.PauseAsync(_pause);
            if (!Interlocked.Exchange(ref _isPausing, false))
            {
                return;
            }

            if (isStopping || _isUnwanted)
            {
                End(null);
            }
            else
            {
                Enter();
            }
        }

        private void End(PostResult? result)
        {
            if (_pause > TimeSpan.Zero)
            {
                Interlocked.Decrement(ref owner._heldBack);
            }

            ended(result);
        }
    }

    /// <summary>
    /// What this node lacks, by how a POST ended; null when the endpoint decided that. Where no name server answers, it may be
    /// the endpoint's own. It is, if this node delivered something since <paramref name="begunAt"/>.
    /// </summary>
    private string? FaultOf(PostResult? result, long begunAt)
    {
        if (result is { Outcome: Outcome.Delivered })
        {
            Volatile.Write(ref _deliveredAt, _clock.GetTimestamp());
        }

        return result?.ErrorKind switch
        {
            ErrorKind.NodeFault => result.Error,
            ErrorKind.NoNameServer when Volatile.Read(ref _deliveredAt) < begunAt =>
                "No name server answers this node. Check its network, and the servers that it asks.",
            _ => null,
        };
    }

    /// <returns>Whether the node stops.</returns>
    private async Task<bool> PauseAsync(TimeSpan pause)
    {
        try
        {
            await Task.Delay(pause, _clock, _stopped.Token);
            return false;
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
        {
            return true;
        }
    }
}
