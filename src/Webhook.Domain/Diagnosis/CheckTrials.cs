namespace Webhook.Domain;

/// <summary>One test request of an endpoint check.</summary>
/// <param name="Payload">The event's JSON, before any transformation.</param>
/// <param name="Settings">The subscription's settings, with credentials removed or replaced for a forged request.</param>
internal sealed record CheckRequest(ReadOnlyMemory<byte> Payload, SubscriptionSettings Settings)
{
    /// <summary>Determines the <c>webhook-id</c>. 0 gets a new number each time that the request is sent.</summary>
    public int Number { get; init; }

    /// <summary>How far in the past <c>webhook-timestamp</c> is.</summary>
    public TimeSpan Age { get; init; }

    /// <summary>Whether to send <see cref="WrongCredentials.Authorization"/> in place of the configured value.</summary>
    public bool HasWrongAuthorization { get; init; }

    /// <summary>Whether to also sign with a secret that the receiver does not know yet, as after a rotation.</summary>
    public bool HasUnknownSignature { get; init; }

    /// <summary>Whether to connect without the client certificate.</summary>
    public bool OmitsClientCertificate { get; init; }

    /// <summary>How long to wait before sending.</summary>
    public TimeSpan Delay { get; init; }
}

/// <summary>What one request of a check has shown.</summary>
/// <param name="Result">The request's outcome; null if it was not sent.</param>
/// <param name="Doubt">Why the outcome proves nothing; null if it is conclusive.</param>
internal sealed record Trial(PostResult? Result, string? Doubt = null)
{
    public bool IsAccepted => Result is { Outcome: Outcome.Delivered };
}

/// <summary>
/// Tells a receiver's refusal from a rate limit, a ban or an outage. A refusal counts only if a valid request right after it is
/// accepted. Otherwise the check slows down and repeats the request.
/// </summary>
/// <param name="send">Sends a request. Returns null if the request was not sent because the check has run out of time.</param>
internal sealed class CheckTrials(Func<CheckRequest, Task<PostResult?>> send)
{
    private const int Unauthorized = 401;
    private const int TooManyRequests = 429;

    /// <summary>The default status of nginx's rate limit.</summary>
    private const int ServiceUnavailable = 503;

    private const string OutOfTime = "The check ran out of time, because the endpoint is slow or rate limiting requests.";

    /// <summary>The pauses between requests, just above the periods of common rate limits.</summary>
    private static readonly TimeSpan[] Pauses =
        [TimeSpan.Zero, TimeSpan.FromSeconds(1.1), TimeSpan.FromSeconds(2.1), TimeSpan.FromSeconds(4.1)];

    private int _slowdowns;
    private int _requests;
    private CheckRequest? _latest;

    /// <summary>The least delay of the next request, such as the latest <c>Retry-After</c>.</summary>
    private TimeSpan _minDelay;

    /// <summary>Why no more requests are sent; null while the check continues.</summary>
    private string? _stopped;

    /// <summary>The first request that the endpoint accepted, with its number. Valid requests are copies of it.</summary>
    public CheckRequest? Accepted { get; private set; }

    /// <summary>Sends a valid request while there is no <see cref="Accepted"/> request to confirm a refusal with.</summary>
    public async Task<Trial> OfferAsync(CheckRequest request)
    {
        var trial = await SendPatientlyAsync(request);
        if (trial.IsAccepted)
        {
            Accepted = _latest;
        }
        else if (trial.Result is { Outcome: Outcome.Failed, Status: null, Reached: false })
        {
            _stopped = "The endpoint must be reachable first.";
        }
        else if (_minDelay < Pauses[1])
        {
            // This request may have used up a rate limit, which would then refuse the next offer.
            _minDelay = Pauses[1];
        }

        return trial;
    }

    /// <summary>Sends a request, and confirms a refusal. Requires an <see cref="Accepted"/> request.</summary>
    public async Task<Trial> RunAsync(CheckRequest request)
    {
        while (true)
        {
            var trial = await SendPatientlyAsync(request);
            if (trial is not { Doubt: null, Result: { Outcome: Outcome.Refused or Outcome.Failed } refusal })
            {
                return trial;
            }

            // A rate limit can refuse one request and admit the next, but then it does not admit two in a row. Rate limits use
            // many statuses, but not 401.
            var valid = await SendValidAsync();
            if (valid is { Outcome: Outcome.Delivered } && refusal.Status != Unauthorized)
            {
                valid = await SendValidAsync();
            }

            if (valid is { Outcome: Outcome.Delivered })
            {
                return trial;
            }

            if (!await RecoverAsync(valid))
            {
                return new Trial(refusal, _stopped);
            }
        }
    }

    /// <summary>Slows down until a valid request is accepted again. If none is, stops the check: it may be banned.</summary>
    private async Task<bool> RecoverAsync(PostResult? valid)
    {
        while (valid is { Outcome: not Outcome.Delivered } && TrySlowDown())
        {
            valid = await SendValidAsync();
        }

        if (valid is { Outcome: not Outcome.Delivered })
        {
            _stopped = $"The endpoint stopped accepting valid events ({Describe(valid)}), so its refusals prove nothing. Exempt "
                + "the platform from rate limits and bans, and run the check again.";
        }

        return _stopped is null;
    }

    /// <summary>Repeats a request, more slowly each time, while the response says that the endpoint is busy.</summary>
    private async Task<Trial> SendPatientlyAsync(CheckRequest request)
    {
        var result = await SendAsync(request);
        while (result is { Status: TooManyRequests or ServiceUnavailable } busy)
        {
            result = TrySlowDown() ? await SendAsync(request) : null;
            if (result is null)
            {
                return new Trial(
                    busy, $"The endpoint is rate limiting or unavailable ({Describe(busy)}). Run the check again later.");
            }
        }

        if (result is null)
        {
            return new Trial(null, _stopped);
        }

        return new Trial(result, result.IsChallenged ? result.Error : null);
    }

    /// <summary>Uses a new id, because a receiver may acknowledge a known id before it authenticates the request.</summary>
    private Task<PostResult?> SendValidAsync() => SendAsync(Accepted! with { Number = 0 });

    private async Task<PostResult?> SendAsync(CheckRequest request)
    {
        if (_stopped is not null)
        {
            return null;
        }

        _latest = request with
        {
            Number = request.Number == 0 ? ++_requests : request.Number,
            Delay = _minDelay > Pauses[_slowdowns] ? _minDelay : Pauses[_slowdowns],
        };
        var result = await send(_latest);
        _minDelay = result?.RetryAfter ?? TimeSpan.Zero;
        _stopped = result is null ? OutOfTime : null;
        return result;
    }

    private bool TrySlowDown()
    {
        if (_slowdowns == Pauses.Length - 1)
        {
            return false;
        }

        _slowdowns++;
        return true;
    }

    private static string Describe(PostResult result) => result switch
    {
        { IsChallenged: true } => "a firewall's bot check responded",
        { Status: { } status } => HttpStatusText.Describe(status),
        _ => "no response",
    };
}
