using Microsoft.Extensions.Diagnostics.HealthChecks;
using Webhook.Delivery.Transformations;
using Webhook.Domain;

namespace Webhook.Delivery;

/// <summary>
/// Runs each POST under a permit from the limiter. A POST that fails because of a node fault does not count as an attempt: it is
/// retried with exponential backoff, and the health check reports the fault.
/// </summary>
/// <remarks><c>throwIfPaused</c> runs before each POST, because a process that was frozen may have lost its shards.</remarks>
internal sealed class PostQueue(
    IWebhookPoster poster, DeliveryLimiter limiter, TransformationScheduler transformations, TimeProvider clock,
    Action? throwIfPaused)
    : IPostQueue,
        IHealthCheck,
        IDisposable
{
    private static readonly TimeSpan InitialBackoff = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(16);

    private readonly IWebhookPoster _poster = poster;
    private readonly DeliveryLimiter _limiter = limiter;
    private readonly TransformationScheduler _transformations = transformations;
    private readonly TimeProvider _clock = clock;
    private readonly Action? _throwIfPaused = throwIfPaused;
    private readonly CancellationTokenSource _stopped = new();
    private long _deliveredAt = long.MinValue;
    private int _delayedPosts;
    private volatile string _fault = "";

    /// <inheritdoc />
    public IPendingPost Enqueue(PostRequest request, DateTimeOffset due, bool isAfterTimeout, Action<PostResult?> ended)
    {
        var post = new PendingPost(this, request, due, isAfterTimeout, ended);
        post.Enter();
        return post;
    }

    /// <inheritdoc />
    public void CloseConnections(string subscriptionId) => _poster.CloseConnections(subscriptionId);

    /// <summary>
    /// Reports Degraded while a node fault is delaying POSTs. The node stays ready, since it can still accept events.
    /// </summary>
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(
            Volatile.Read(ref _delayedPosts) == 0
                ? HealthCheckResult.Healthy()
                : HealthCheckResult.Degraded($"Events are not being delivered. {_fault}"));

    /// <summary>Aborts all in-flight POSTs, leaving their outcomes unknown.</summary>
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
        /// <summary>Keeps a withdrawal from falling between the transformation and the request for a permit.</summary>
        private readonly Lock _gate = new();

        private PostRequest _request = request;

        /// <summary>Null unless the POST is waiting for its transformation.</summary>
        private CancellationTokenSource? _transformation;
        private DeliveryPermit? _granted;

        /// <summary>
        /// The latest permit request, for <see cref="Withdraw"/>. A running POST uses <see cref="_granted"/> instead.
        /// </summary>
        private DeliveryPermit? _permit;

        /// <summary>The latest backoff delay; zero if the POST has not hit a node fault.</summary>
        private TimeSpan _backoff;
        private bool _isBackingOff;

        /// <summary>Set by <see cref="Withdraw"/>. A POST that is already in flight finishes, but is not retried.</summary>
        private volatile bool _isWithdrawn;
        private long _firstStartedAt;

        /// <summary>The transformation comes first, so that waiting for it holds no permit.</summary>
        public void Enter()
        {
            if (_request is { Transformed: null, Event.Transformation: not null })
            {
                _ = TransformAsync();
                return;
            }

            _permit = owner._limiter.Enter(_request.CallbackUrl.Host, due, isAfterTimeout, Run);
        }

        public bool Withdraw()
        {
            bool withdrawn;
            lock (_gate)
            {
                _isWithdrawn = true;
                withdrawn = WithdrawTransformation()
                    || Interlocked.Exchange(ref _isBackingOff, false)
                    || (_permit is not null && owner._limiter.Withdraw(_permit));
            }

            if (withdrawn)
            {
                End(null);
            }

            return withdrawn;
        }

        public void Execute() => _ = RunAsync();

        private bool WithdrawTransformation()
        {
            var waiting = _transformation;
            _transformation = null;
            waiting?.Cancel();
            return waiting is not null;
        }

        private async Task TransformAsync()
        {
            using var withdrawal = new CancellationTokenSource();
            _transformation = withdrawal;
            PostResult? failure = null;
            try
            {
                var kind = _request.IsTest ? EvaluationKind.Interactive : EvaluationKind.Delivery;
                var result = await owner._transformations.RunAsync(_request.SubscriptionId, kind, Transform, withdrawal.Token);
                _request = _request with { Transformed = result };
            }
            catch (Exception e)
            {
                failure = UnexpectedFailure(e);
            }

            lock (_gate)
            {
                if (_isWithdrawn)
                {
                    return;
                }

                _transformation = null;
                if (failure is null)
                {
                    Enter();
                    return;
                }
            }

            EndOrRetry(failure);
        }

        private TransformedPayload Transform(long budget) => PayloadTransformer.TransformWithin(
            budget, _request.Event.Transformation!, _request.Payload, _request.WebhookId, _request.IsTest,
            _request.SubscriptionId);

        /// <summary>Starts the POST on the thread pool, so that it does not run on the thread that released the permit.</summary>
        private void Run(DeliveryPermit permit)
        {
            _granted = permit;
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: true);
        }

        private async Task RunAsync()
        {
            _firstStartedAt = _backoff == TimeSpan.Zero ? owner._clock.GetTimestamp() : _firstStartedAt;
            PostResult? result = null;
            try
            {
                owner._throwIfPaused?.Invoke();
                result = await owner._poster.PostAsync(_request, owner._stopped.Token);
            }
            catch (OperationCanceledException)
            {
                // The node is shutting down. The outcome is unknown, so the event will be sent again.
            }
            catch (Exception e) when (e is not ObjectDisposedException)
            {
                result = UnexpectedFailure(e);
            }
            finally
            {
                owner._limiter.Leave(_granted!);
                EndOrRetry(result);
            }
        }

        /// <summary>Without a result, the POST would be retried in a tight loop forever.</summary>
        private static PostResult UnexpectedFailure(Exception failure) => new(
            Outcome.Failed, null, $"Request failed unexpectedly ({failure.GetType().Name}).", "", null, false,
            DateTimeOffset.UtcNow, TimeSpan.Zero)
        {
            ErrorKind = failure is OutOfMemoryException ? ErrorKind.NodeFault : ErrorKind.NoResponse,
        };

        private void EndOrRetry(PostResult? result)
        {
            if (!_request.IsTest && owner.FindNodeFault(result, _firstStartedAt) is { } fault)
            {
                _ = RetryAfterBackoffAsync(fault);
            }
            else
            {
                End(result);
            }
        }

        private async Task RetryAfterBackoffAsync(string fault)
        {
            owner._fault = fault;
            if (_backoff == TimeSpan.Zero)
            {
                Interlocked.Increment(ref owner._delayedPosts);
            }

            _backoff = _backoff == TimeSpan.Zero ? InitialBackoff : _backoff < MaxBackoff ? 2 * _backoff : MaxBackoff;
            Interlocked.Exchange(ref _isBackingOff, true);
            var isStopping = !_isWithdrawn && await owner.PauseAsync(_backoff);
            if (!Interlocked.Exchange(ref _isBackingOff, false))
            {
                return;
            }

            lock (_gate)
            {
                if (!isStopping && !_isWithdrawn)
                {
                    Enter();
                    return;
                }
            }

            End(null);
        }

        private void End(PostResult? result)
        {
            if (_backoff > TimeSpan.Zero)
            {
                Interlocked.Decrement(ref owner._delayedPosts);
            }

            ended(result);
        }
    }

    /// <summary>
    /// The node fault that caused <paramref name="result"/>, if any. A DNS timeout is blamed on the endpoint's DNS server if this
    /// node has delivered any event since <paramref name="startedAt"/>.
    /// </summary>
    private string? FindNodeFault(PostResult? result, long startedAt)
    {
        if (result is { Outcome: Outcome.Delivered })
        {
            Volatile.Write(ref _deliveredAt, _clock.GetTimestamp());
        }

        return result?.ErrorKind switch
        {
            ErrorKind.NodeFault => result.Error,
            ErrorKind.NoNameServer when Volatile.Read(ref _deliveredAt) < startedAt =>
                "DNS is not responding on this node. Check its network and its DNS servers.",
            _ => null,
        };
    }

    /// <returns>True if the node is shutting down.</returns>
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
