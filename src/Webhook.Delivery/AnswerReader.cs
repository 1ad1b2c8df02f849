using Webhook.Domain;

namespace Webhook.Delivery;

/// <summary>What an answer says beside its status.</summary>
internal static class AnswerReader
{
    private const int TargetLength = 256;
    private const string Answered = "The endpoint answered ";
    private const int StatusLength = 3;

    /// <summary>What a 401 means to an OAuth token that was just fetched.</summary>
    public const string TokenRefused =
        $"{Answered}401 to a new token. Check that the token server, the client and its scope are those that it expects.";

    /// <summary>What is wrong stands at the start of a body.</summary>
    private const int LengthRead = 4_096;

    /// <summary>
    /// From here on a clock may be the reason that a signature is rejected. Receivers allow one to five minutes.
    /// </summary>
    private static readonly TimeSpan ToleratedSkew = TimeSpan.FromMinutes(1);

    /// <summary>
    /// How long the endpoint asks to be left alone: not capped and never negative; null when it does not, or neither in seconds
    /// nor by a date.
    /// </summary>
    public static TimeSpan? RetryAfter(HttpResponseMessage response, DateTimeOffset now)
    {
        if (response.Headers.RetryAfter is not { } header)
        {
            return null;
        }

        // A date is one of the endpoint's clock, which may be off.
        var wait = header.Delta ?? header.Date - (response.Headers.Date ?? now);
        return wait < TimeSpan.Zero ? TimeSpan.Zero : wait;
    }

    /// <summary>What an answer means that is not 2xx, in sentences that begin with its status; null when that says all.</summary>
    public static (ErrorKind Kind, string? Problem) Explain(
        HttpResponseMessage response, AnswerBody body, PostRequest request, DateTimeOffset now)
    {
        var answer = Of(response, body, request);
        var begin = $"{Answered}{answer.Status}";
        if (answer.Status / 100 == 3)
        {
            return answer.Header("Location") is { Length: > 0 } location
                ? ExplainRedirect(begin, location, answer, request)
                : (ErrorKind.EndpointSetup, $"{begin}, a redirect without a target. It must answer 2xx itself.");
        }

        // What programs answer when the signature is wrong, or when they do not catch that error.
        if (answer.Status is 400 or 401 or 403 or 422 or 500
            && request.Settings.SigningSecret is not null
            && response.Headers.Date - now is { } skew
            && skew.Duration() > ToleratedSkew)
        {
            return (
                ErrorKind.Other,
                $"{begin}. Its clock is {Minutes(skew.Duration())} {(skew < TimeSpan.Zero ? "behind" : "ahead of")} ours, so it "
                    + "may take the signature for expired: synchronize it.");
        }

        return AnswerRules.Explain(answer) is var (kind, advice) ? (kind, $"{begin}. {advice}") : (ErrorKind.Other, null);
    }

    /// <summary>Why the 2xx that answered a test may mean nothing; null when it looks well.</summary>
    public static string? Doubt(HttpResponseMessage response, AnswerBody body, PostRequest request) =>
        AnswerRules.Doubt(Of(response, body, request));

    /// <summary><paramref name="problem"/> without what the endpoint said, which may repeat the payload.</summary>
    public static string? WithoutAnswer(string? problem) =>
        problem?.StartsWith(Answered, StringComparison.Ordinal) == true
            ? $"{problem[..(Answered.Length + StatusLength)]}."
            : problem;

    private static EndpointAnswer Of(HttpResponseMessage response, AnswerBody body, PostRequest request)
    {
        var value = request.Settings.Authorization?.Value.TrimStart();
        var scheme = value?.Split(' ') switch
        {
            null => null,
            [var first, _, ..] => first,
            _ => "",
        };
        return new EndpointAnswer(
            (int)response.StatusCode, WholeCharacters.Begin(body.Text, LengthRead), body.IsPage, HeaderOf, scheme);

        string HeaderOf(string name) =>
            response.Headers.NonValidated.TryGetValues(name, out var values) ? string.Join(", ", values) : "";
    }

    private static (ErrorKind Kind, string Problem) ExplainRedirect(
        string begin, string location, EndpointAnswer answer, PostRequest request)
    {
        var to = Uri.TryCreate(request.CallbackUrl, location, out var absolute) ? absolute : null;
        var (kind, advice) = to is null
            ? (ErrorKind.EndpointSetup, ". It must answer 2xx itself.")
            : RedirectRules.Explain(
                new EndpointRedirect(answer.Status, request.CallbackUrl, to, answer.Header("Set-Cookie").Length > 0));
        // Struck out first: of a secret that is cut, the begin would stay.
        var target = WholeCharacters.Shorten(
            SecretRedactor.Of(request).Redact(to?.AbsoluteUri ?? location), TargetLength);
        return (kind, $"{begin} and redirects to {target}. Redirects are not followed{advice}");
    }

    private static string Minutes(TimeSpan time) =>
        time.TotalMinutes < 120 ? $"{time.TotalMinutes:0} min" : $"{time.TotalHours:0} h";
}
