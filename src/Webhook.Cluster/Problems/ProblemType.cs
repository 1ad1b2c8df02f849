namespace Webhook.Cluster.Problems;

/// <summary>
/// The values of a problem's <c>type</c>, which clients use to tell errors apart. A released type keeps its name and meaning.
/// </summary>
internal static class ProblemType
{
    public const string TooManyCalls = Prefix + "too-many-calls";

    private const string Prefix = "urn:webhook-actors:problem:";

    /// <summary>Every type with its description for the OpenAPI document.</summary>
    public static readonly IReadOnlyDictionary<string, string> Descriptions = new Dictionary<string, string>
    {
        [Prefix + "malformed-request"] = "400: the request, its query or its JSON cannot be read",
        [Prefix + "foreign-call"] = "400: a node without keys takes calls by this machine's own names only",
        [Prefix + "key-needed"] = "401: the key is missing or not known",
        [Prefix + "not-allowed"] = "403: the key's role does not allow this call",
        [Prefix + "no-such-call"] = "404: no call has this path",
        [Prefix + "subscription-not-found"] = "404: no subscription has this id",
        [Prefix + "event-not-found"] = "404: no event with this id is held or was delivered lately",
        [Prefix + "member-not-found"] = "404: no member of the cluster has this address",
        [Prefix + "method-not-allowed"] = "405: the path does not take this method; the header Allow names those that it takes",
        [Prefix + "too-slow"] = "408: the request did not arrive in time",
        [Prefix + "events-held"] = "409: the cancelled subscription still holds events; say what becomes of them by discard",
        [Prefix + "subscription-cancelled"] = "409: the subscription is cancelled",
        [Prefix + "event-conflict"] = "409: another event has this id",
        [Prefix + "conflict"] = "409: the present state does not allow this; the detail says why",
        [Prefix + "subscription-exists"] = "412: the call was to create a subscription and to change none",
        [Prefix + "too-large"] = "413: the body is too large",
        [Prefix + "not-json"] = "415: the body must be sent as application/json",
        [Prefix + "invalid"] = "422: the member field names what is wrong",
        [Prefix + "outbox-full"] = "429: the subscription holds as many events as it may",
        [TooManyCalls] = "429 or 503: too many calls come with this key or from this address",
        [Prefix + "unavailable"] = "503: not now; repeat the call after Retry-After",
        [Prefix + "internal-error"] = "500: a fault of the node; its log says more",
    };

    /// <summary>Sets the type of a problem that ASP.NET Core created, such as the 500 for an unhandled exception.</summary>
    public static void Complete(ProblemDetailsContext context)
    {
        var problem = context.ProblemDetails;
        if (problem.Type?.StartsWith(Prefix, StringComparison.Ordinal) != true)
        {
            problem.Type = For(problem.Status ?? context.HttpContext.Response.StatusCode, null);
        }
    }

    /// <summary>Derives the problem type from the status code and the field.</summary>
    public static string For(int status, string? field) => Prefix + (status switch
    {
        StatusCodes.Status400BadRequest => field == "Host" ? "foreign-call" : "malformed-request",
        StatusCodes.Status401Unauthorized => "key-needed",
        StatusCodes.Status403Forbidden => "not-allowed",
        StatusCodes.Status404NotFound => field switch
        {
            "id" => "subscription-not-found",
            "event" => "event-not-found",
            "address" => "member-not-found",
            _ => "no-such-call",
        },
        StatusCodes.Status405MethodNotAllowed => "method-not-allowed",
        StatusCodes.Status408RequestTimeout => "too-slow",
        StatusCodes.Status409Conflict => field switch
        {
            "discard" => "events-held",
            "id" => "subscription-cancelled",
            "Idempotency-Key" => "event-conflict",
            _ => "conflict",
        },
        StatusCodes.Status412PreconditionFailed => "subscription-exists",
        StatusCodes.Status413PayloadTooLarge => "too-large",
        StatusCodes.Status415UnsupportedMediaType => "not-json",
        StatusCodes.Status422UnprocessableEntity => "invalid",
        StatusCodes.Status429TooManyRequests => "outbox-full",
        StatusCodes.Status503ServiceUnavailable => "unavailable",
        < StatusCodes.Status500InternalServerError => "malformed-request",
        _ => "internal-error",
    });
}
