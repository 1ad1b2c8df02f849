using System.Net;
using System.Runtime.CompilerServices;

namespace Webhook.Delivery;

/// <summary>A request message that carries its <see cref="HttpExchange"/> to the connect callback.</summary>
internal sealed class PostMessage(Uri url, HttpExchange exchange) : HttpRequestMessage(HttpMethod.Post, url)
{
    public HttpExchange Exchange => exchange;
}

/// <summary>
/// Tracks one request and the first raw bytes of its response. The HTTP client rejects malformed responses and does not reveal
/// which connection it used, but the outcome depends on both. <see cref="Begin"/> stores the exchange in an
/// <see cref="AsyncLocal{T}"/>, where the connection finds it when the request is written.
/// </summary>
/// <param name="deadline">Cancels the exchange.</param>
/// <param name="timeout">The time from the start of the exchange to its deadline.</param>
/// <param name="clock">Measures elapsed time.</param>
internal sealed class HttpExchange(CancellationTokenSource deadline, TimeSpan timeout, TimeProvider clock)
{
    /// <summary>The timeout for the rest of a response, once its outcome is known.</summary>
    public static readonly TimeSpan AfterStatusTimeout = TimeSpan.FromMilliseconds(500);

    /// <summary>How often a pooled connection re-resolves its host name, so that deliveries follow DNS changes.</summary>
    private static readonly TimeSpan NameCheckInterval = TimeSpan.FromMinutes(2);

    private static readonly AsyncLocal<HttpExchange?> Running = new();

    private long _start = clock.GetTimestamp();
    private RecordedStream? _connection;
    private bool _isDeadlineShortened;
    private bool _hasEnded;

    /// <summary>Captures the raw request for a transcript; null if no transcript is needed.</summary>
    public MemoryStream? Sent { get; init; }

    /// <summary>Whether the rest of the response may still arrive after the exchange has ended.</summary>
    public bool IsDraining { get; set; }

    /// <summary>Whether a DNS lookup is in progress.</summary>
    public bool IsResolving { get; set; }

    /// <summary>
    /// Checks that the host name still resolves to the addresses of the connection opened for this exchange. Null if the proxy
    /// resolves names.
    /// </summary>
    public Func<CancellationToken, Task<bool>>? NameCheck { get; set; }

    /// <summary>Whether a connection was established and writing the request has started.</summary>
    public bool IsSent => _connection is not null;

    /// <summary>Whether an earlier exchange used the same connection.</summary>
    public bool IsReused { get; private set; }

    /// <summary>
    /// Whether a reused connection returned 408. That is the server's idle timeout, not a response to this request.
    /// </summary>
    public bool IsIdleTimeout => IsReused && _connection!.Status == (int)HttpStatusCode.RequestTimeout;

    public DateTimeOffset StartedAt { get; private init; } = clock.GetUtcNow();

    public TimeSpan Timeout => timeout;

    public TimeSpan Duration => clock.GetElapsedTime(_start);

    private CancellationToken Deadline => deadline.Token;

    private TimeSpan Remaining => timeout > Duration ? timeout - Duration : TimeSpan.Zero;

    /// <summary>Associates this exchange with the requests that the calling method sends from now on.</summary>
    public void Begin() => Running.Value = this;

    /// <summary>Creates an exchange that resends the POST within the original deadline.</summary>
    public HttpExchange Repeat()
    {
        deadline.CancelAfter(Remaining);
        return new HttpExchange(deadline, timeout, clock)
        {
            StartedAt = StartedAt,
            _start = _start,
            Sent = Sent is null ? null : new MemoryStream(),
        };
    }

    /// <summary>Ends the exchange. Other POSTs may then reuse its connection and its cancellation source.</summary>
    public void End()
    {
        lock (deadline)
        {
            _hasEnded = true;
        }

        _connection?.BecomeIdle(this);
    }

    /// <summary>Closes a connection that will not be reused, so that the HTTP client does not drain it.</summary>
    public void CloseConnection()
    {
        if (_connection is { } connection && connection.IsIdleAfter(this))
        {
            connection.Dispose();
        }
    }

    /// <summary>Parses as much of the recorded response as possible; null if no status line arrived.</summary>
    public HttpResponseMessage? ReadLeniently() =>
        _connection?.ResponseTo(this) is { } response ? LenientReader.Parse(response) : null;

    private void ShortenDeadline()
    {
        lock (deadline)
        {
            if (!_hasEnded && !_isDeadlineShortened)
            {
                _isDeadlineShortened = true;
                deadline.CancelAfter(Remaining < AfterStatusTimeout ? Remaining : AfterStatusTimeout);
            }
        }
    }

    private bool IsNameCheckDue(long timestamp) => clock.GetElapsedTime(timestamp, _start) > NameCheckInterval;

    /// <summary>A connection stream that records the first bytes of the latest response.</summary>
    /// <param name="inner">The plaintext stream.</param>
    /// <param name="first">The exchange that opened the connection.</param>
    /// <param name="idle">The client's idle connections.</param>
    internal sealed class RecordedStream(Stream inner, HttpExchange first, IdleConnections idle) : Stream
    {
        private const int RecordedBytes = 4 * 1024;

        private readonly Func<CancellationToken, Task<bool>>? _nameCheck = first.NameCheck;
        private byte[] _response = new byte[RecordedBytes];
        private long _nameCheckedAt = first._start;
        private HttpExchange? _exchange;
        private int _length;

        /// <summary>
        /// True if the endpoint sent or announced extra data after its last response, or the host name now resolves elsewhere.
        /// </summary>
        private bool _isStale;
        private bool _isClosed;

        /// <summary>The status code of the latest response, set as soon as its status line arrives.</summary>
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

        /// <summary>This connection's node in the list of idle connections.</summary>
        public LinkedListNode<RecordedStream> IdleNode => field ??= new(this);

        private bool MustHaveNoBody => Status is (int)HttpStatusCode.NoContent or (int)HttpStatusCode.NotModified;

        /// <summary>Whether the connection is open and <paramref name="exchange"/> was the last to use it.</summary>
        public bool IsIdleAfter(HttpExchange exchange) => _exchange == exchange && !_isClosed;

        /// <summary>Marks the connection as idle, unless the next exchange has already started.</summary>
        public void BecomeIdle(HttpExchange exchange) => idle.Add(this, exchange);

        /// <summary>The bytes received for <paramref name="exchange"/>; null until they contain a status line.</summary>
        public byte[]? ResponseTo(HttpExchange exchange) =>
            _exchange == exchange && Status is not null ? _response[.._length] : null;

        /// <inheritdoc />
        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (Running.Value is { } exchange && exchange != _exchange)
            {
                if (exchange.IsNameCheckDue(_nameCheckedAt))
                {
                    return CheckNameAndWriteAsync(exchange, buffer, cancellationToken);
                }

                // Such a body would be read as the start of the next response, and that POST would be sent twice.
                _isStale |= MustHaveNoBody && LenientReader.AnnouncesBody(_response.AsSpan(0, _length));
                exchange.IsReused = _exchange is not null;
                exchange._connection = this;
                _exchange = exchange;
                _length = 0;
                Status = null;
                idle.Remove(this);
                if (_isStale)
                {
                    throw new IOException("The connection cannot be reused.");
                }
            }

            _exchange?.Sent?.Write(buffer.Span);
            return inner.WriteAsync(buffer, cancellationToken);
        }

        /// <inheritdoc />
        [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (IsOutcomeKnown())
            {
                _exchange!.ShortenDeadline();
            }

            var read = await inner.ReadAsync(buffer, cancellationToken);
            if (read > 0)
            {
                Record(buffer.Span[..read]);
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

        /// <summary>
        /// Runs the DNS check under the exchange's deadline, because the HTTP client passes no deadline to writes.
        /// </summary>
        private async ValueTask CheckNameAndWriteAsync(
            HttpExchange exchange, ReadOnlyMemory<byte> buffer, CancellationToken cancellation)
        {
            _nameCheckedAt = exchange._start;
            exchange.IsResolving = true;
            _isStale |= _nameCheck is null || !await _nameCheck(exchange.Deadline);
            exchange.IsResolving = false;
            await WriteAsync(buffer, cancellation);
        }

        /// <summary>Bot checks return 202, and only a header tells them from the endpoint.</summary>
        private bool IsOutcomeKnown() => Status == (int)HttpStatusCode.Accepted
            ? LenientReader.HasAllHeaders(_response.AsSpan(0, _length))
            : Status is not null;

        private void Record(ReadOnlySpan<byte> read)
        {
            if (_exchange is { _hasEnded: true } ended)
            {
                _isStale |= !ended.IsDraining;
                return;
            }

            var kept = Math.Min(read.Length, _response.Length - _length);
            Append(read[..kept]);
            if (Status is null)
            {
                FindStatus();
            }

            if (MustHaveNoBody && kept < read.Length)
            {
                // Any header could announce a body. The HTTP client limits their length, and reads nothing after them.
                Array.Resize(ref _response, _length + Math.Max(read.Length, RecordedBytes));
                Append(read[kept..]);
            }
        }

        private void Append(ReadOnlySpan<byte> bytes)
        {
            bytes.CopyTo(_response.AsSpan(_length));
            _length += bytes.Length;
        }

        private void FindStatus()
        {
            Status = LenientReader.FindStatus(_response.AsSpan(0, _length), out _);
            // Abort immediately on a 408 from a reused connection, or on data that is not HTTP.
            if (_exchange?.IsIdleTimeout == true || !LenientReader.CouldBeHttp(_response.AsSpan(0, _length)))
            {
                throw new HttpIOException(HttpRequestError.InvalidResponse);
            }
        }
    }
}
