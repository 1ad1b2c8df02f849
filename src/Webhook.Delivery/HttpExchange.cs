using System.Net;
using System.Runtime.CompilerServices;

namespace Webhook.Delivery;

/// <summary>A request that leads whoever connects for it to its exchange.</summary>
internal sealed class PostMessage(Uri url, HttpExchange exchange) : HttpRequestMessage(HttpMethod.Post, url)
{
    public HttpExchange Exchange => exchange;
}

/// <summary>
/// One request and the start of its answer as it came over the connection. The HTTP client refuses answers that are not
/// well-formed, and does not tell which connection it used; both matter for the outcome. <see cref="Begin"/> leaves the exchange
/// in an <see cref="AsyncLocal{T}"/>, where the connection finds it when the request is written.
/// </summary>
/// <param name="deadline">Ends the exchange.</param>
/// <param name="timeout">How long after its begin it does.</param>
/// <param name="clock">Measures that.</param>
internal sealed class HttpExchange(CancellationTokenSource deadline, TimeSpan timeout, TimeProvider clock)
{
    /// <summary>For what follows the status line. It adds nothing to the outcome, only to what people are shown.</summary>
    private static readonly TimeSpan RestTimeout = TimeSpan.FromMilliseconds(500);

    /// <summary>How long a connection goes without a look at its host's name. So one that moves is followed.</summary>
    private static readonly TimeSpan NameCheckInterval = TimeSpan.FromMinutes(2);

    private static readonly AsyncLocal<HttpExchange?> Running = new();

    private long _begin = clock.GetTimestamp();
    private RecordedStream? _connection;
    private bool _isRestLimited;
    private bool _isOver;

    /// <summary>Gets the request as it goes out; null where nobody wants to see it.</summary>
    public MemoryStream? Sent { get; init; }

    /// <summary>Whether the host name is looked up, and no answer has come.</summary>
    public bool IsResolving { get; set; }

    /// <summary>
    /// Of a connection that was made for this exchange: tells whether the host's name still leads there. Null where only a proxy
    /// knows.
    /// </summary>
    public Func<CancellationToken, Task<bool>>? NameCheck { get; set; }

    /// <summary>Whether a connection stood and the request began to go out.</summary>
    public bool IsSent => _connection is not null;

    /// <summary>Whether the connection had been used before.</summary>
    public bool IsReused { get; private set; }

    /// <summary>
    /// Whether the endpoint answered that it gave up waiting, which on a used connection is no answer to this request.
    /// </summary>
    public bool IsGivenUp => IsReused && _connection!.Status == (int)HttpStatusCode.RequestTimeout;

    /// <summary>When it began, UTC.</summary>
    public DateTimeOffset StartedAt { get; private init; } = clock.GetUtcNow();

    /// <summary>How long it may take.</summary>
    public TimeSpan Timeout => timeout;

    /// <summary>How long ago that was.</summary>
    public TimeSpan Duration => clock.GetElapsedTime(_begin);

    private CancellationToken Deadline => deadline.Token;

    private TimeSpan Left => timeout > Duration ? timeout - Duration : TimeSpan.Zero;

    /// <summary>Makes this the exchange of all that the calling method sends from now on.</summary>
    public void Begin() => Running.Value = this;

    /// <summary>The same POST once more, within the same time.</summary>
    public HttpExchange Repeat()
    {
        deadline.CancelAfter(Left);
        return new HttpExchange(deadline, timeout, clock)
        {
            StartedAt = StartedAt,
            _begin = _begin,
            Sent = Sent is null ? null : new MemoryStream(),
        };
    }

    /// <summary>From now on the connection may belong to another exchange, and the deadline to another POST.</summary>
    public void End()
    {
        lock (deadline)
        {
            _isOver = true;
        }

        _connection?.BecomeIdle(this);
    }

    /// <summary>The answer as far as it can be understood; null when no status line arrived.</summary>
    public HttpResponseMessage? ReadLeniently() => _connection?.AnswerTo(this) is { } answer ? LenientReader.Parse(answer) : null;

    private void LimitRest()
    {
        lock (deadline)
        {
            if (!_isOver && !_isRestLimited)
            {
                _isRestLimited = true;
                deadline.CancelAfter(Left < RestTimeout ? Left : RestTimeout);
            }
        }
    }

    private bool IsLongAfter(long timestamp) => clock.GetElapsedTime(timestamp, _begin) > NameCheckInterval;

    /// <summary>A connection that keeps the first bytes of the latest answer.</summary>
    /// <param name="inner">The connection, decrypted.</param>
    /// <param name="first">The exchange that it was made for.</param>
    /// <param name="idle">All that are between two POSTs.</param>
    internal sealed class RecordedStream(Stream inner, HttpExchange first, IdleConnections idle) : Stream
    {
        private const int KeptBytes = 4 * 1024;

        private readonly byte[] _answer = new byte[KeptBytes];
        private readonly Func<CancellationToken, Task<bool>>? _nameCheck = first.NameCheck;
        private long _nameCheckedAt = first._begin;
        private HttpExchange? _exchange;
        private int _length;

        /// <summary>The endpoint sent more than its last answer, or the host's name leads elsewhere.</summary>
        private bool _isStale;
        private bool _isClosed;

        /// <summary>The latest answer's status, as soon as its line is there.</summary>
        public int? Status { get; private set; }

        /// <inheritdoc />
        public override bool CanRead => true;

        /// <inheritdoc />
        public override bool CanSeek => false;

        /// <inheritdoc />
        public override bool CanWrite => true;

        /// <inheritdoc />
        public override long Length => throw new NotSupportedException();

        /// <inheritdoc />
        public override long Position
        {
            get => throw new NotSupportedException();
            set => throw new NotSupportedException();
        }

        /// <summary>Its place among those that are between two POSTs.</summary>
        public LinkedListNode<RecordedStream> IdlePlace => field ??= new(this);

        /// <summary>Whether it is open, and no other exchange came after <paramref name="exchange"/>.</summary>
        public bool IsIdleAfter(HttpExchange exchange) => _exchange == exchange && !_isClosed;

        /// <summary>The exchange is over; the next one may have begun already.</summary>
        public void BecomeIdle(HttpExchange exchange) => idle.Add(this, exchange);

        /// <summary>What came for <paramref name="exchange"/>; null while that is no status line.</summary>
        public byte[]? AnswerTo(HttpExchange exchange) => _exchange == exchange && Status is not null ? _answer[.._length] : null;

        /// <inheritdoc />
        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (Running.Value is { } exchange && exchange != _exchange)
            {
                if (exchange.IsLongAfter(_nameCheckedAt))
                {
                    return CheckNameAndWriteAsync(exchange, buffer, cancellationToken);
                }

                exchange.IsReused = _exchange is not null;
                exchange._connection = this;
                _exchange = exchange;
                _length = 0;
                Status = null;
                idle.Remove(this);
                if (_isStale)
                {
                    throw new IOException("The connection cannot be used again.");
                }
            }

            _exchange?.Sent?.Write(buffer.Span);
            return inner.WriteAsync(buffer, cancellationToken);
        }

        /// <inheritdoc />
        [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (Status is not null)
            {
                _exchange!.LimitRest();
            }

            var read = await inner.ReadAsync(buffer, cancellationToken);
            if (read > 0)
            {
                Keep(buffer.Span[..read]);
            }

            return read;
        }

        /// <inheritdoc />
        public override Task FlushAsync(CancellationToken cancellationToken) => inner.FlushAsync(cancellationToken);

        /// <inheritdoc />
        public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
            ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

        /// <inheritdoc />
        public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
            WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

        /// <inheritdoc />
        public override void Flush() => throw new NotSupportedException();

        /// <inheritdoc />
        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        /// <inheritdoc />
        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        /// <inheritdoc />
        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        /// <inheritdoc />
        public override void SetLength(long value) => throw new NotSupportedException();

        /// <inheritdoc />
        protected override void Dispose(bool disposing)
        {
            if (disposing)
            {
                _isClosed = true;
                idle.Remove(this);
                inner.Dispose();
            }

            base.Dispose(disposing);
        }

        /// <summary>Under the exchange's deadline, because the HTTP client gives none to its writes.</summary>
        private async ValueTask CheckNameAndWriteAsync(
            HttpExchange exchange, ReadOnlyMemory<byte> buffer, CancellationToken cancellation)
        {
            _nameCheckedAt = exchange._begin;
            exchange.IsResolving = true;
            _isStale |= _nameCheck is null || !await _nameCheck(exchange.Deadline);
            exchange.IsResolving = false;
            await WriteAsync(buffer, cancellation);
        }

        private void Keep(ReadOnlySpan<byte> read)
        {
            if (_exchange is { _isOver: true })
            {
                _isStale = true;
                return;
            }

            var kept = Math.Min(read.Length, KeptBytes - _length);
            read[..kept].CopyTo(_answer.AsSpan(_length));
            _length += kept;
            if (Status is not null)
            {
                return;
            }

            Status = LenientReader.FindStatus(_answer.AsSpan(0, _length), out _);
            // A 408 on a used connection, and bytes that are not HTTP, end the exchange at once.
            if (_exchange?.IsGivenUp == true || !LenientReader.CanBegin(_answer.AsSpan(0, _length)))
            {
                throw new HttpIOException(HttpRequestError.InvalidResponse);
            }
        }
    }
}
