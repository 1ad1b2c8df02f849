using System.CommandLine;
using System.Net;
using System.Net.Http.Headers;
using System.Security.Authentication;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using Webhook.Domain;

namespace Webhook.Cli;

/// <summary>Calls a node's HTTP API for a command, and prints the response or the error.</summary>
internal sealed partial class ApiConnection(Uri url, string? key) : IDisposable
{
    /// <summary>The output format of the commands that call the API.</summary>
    public static readonly Option<OutputFormat> Output = new("--output")
    {
        Description = "Output format: text, or json for the raw API response",
        Recursive = true,
    };

    /// <summary>Web application firewalls reject requests without a user agent.</summary>
    public static readonly ProductInfoHeaderValue UserAgent = new(
        "Webhook.Cli", typeof(ApiConnection).Assembly.GetName().Version!.ToString(3));

    private static readonly JsonSerializerOptions WithoutNulls = new(JsonSerializerOptions.Web)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        // Escaped quotes and backticks could make expressions exceed a request's size limit.
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    /// <summary>
    /// The base address keeps its path, since a reverse proxy may serve the node under one. Redirects are not followed, because
    /// the redirected request would lose the API key.
    /// </summary>
    private readonly HttpClient _http = new(new SocketsHttpHandler { AllowAutoRedirect = false })
    {
        BaseAddress = new Uri($"{url.GetLeftPart(UriPartial.Path).TrimEnd('/')}/"),
        Timeout = TimeSpan.FromMinutes(2),
    };

    /// <summary>True while the API key is withheld, until the server responds with a node's authentication challenge.</summary>
    private bool _awaitsChallenge;

    public void Dispose() => _http.Dispose();

    /// <summary>
    /// Connects to the command's node. The default URL and the URL from the environment get the API key immediately. Any other
    /// <c>--url</c> must first respond like a node, because users may pass the customer's endpoint by mistake.
    /// </summary>
    /// <exception cref="ApiException">The key is malformed.</exception>
    public static ApiConnection From(ParseResult parsed)
    {
        var apiKey = CommandLine.GetApiKey(parsed);
        return new(parsed.GetRequiredValue(CommandLine.Url), apiKey)
        {
            _awaitsChallenge = apiKey is not null && parsed.GetResult(CommandLine.Url) is { Implicit: false },
        };
    }

    /// <summary>Whether the command was run with <c>--output json</c>.</summary>
    public static bool PrintsJson(ParseResult parsed) => parsed.GetValue(Output) == OutputFormat.Json;

    /// <summary>Calls the API and prints the response.</summary>
    /// <param name="parsed">The parsed command line.</param>
    /// <param name="call">Sends the request. Returns <c>default</c> if it has already printed its output.</param>
    /// <param name="show">Prints the response as text.</param>
    /// <param name="succeeded">Decides whether the response means success. By default, every 2xx response does.</param>
    /// <returns>The exit code: 0 on success, otherwise 1.</returns>
    public static async Task<int> RunAsync(
        ParseResult parsed, Func<ApiConnection, Task<JsonElement>> call, Action<JsonElement> show,
        Predicate<JsonElement>? succeeded = null)
    {
        try
        {
            using var api = From(parsed);
            var json = await call(api);
            if (json.ValueKind != JsonValueKind.Undefined)
            {
                (PrintsJson(parsed) ? ConsoleOutput.Json : show)(json);
            }

            return succeeded?.Invoke(json) == false ? 1 : 0;
        }
        catch (Exception e) when (e is ApiException or DeclinedException or HttpRequestException or TaskCanceledException)
        {
            var text = e is ApiException or DeclinedException ? e.Message : DescribeUnreachable(parsed, e);
            Console.Error.WriteLine(TerminalText.Escape(text));
            foreach (var error in (e as ApiException)?.FieldErrors ?? [])
            {
                Console.Error.WriteLine($"  {TerminalText.Escape(error)}");
            }

            return 1;
        }
        catch (Exception e) when (e is KeyNotFoundException or InvalidOperationException or FormatException)
        {
            // The JSON lacks an expected field, or the field has an unexpected type.
            Console.Error.WriteLine(
                $"Unexpected response from {parsed.GetValue(CommandLine.Url)}. Check the URL, and that the node and the CLI "
                + $"have the same version. {CommandLine.UrlHint}");
            return 1;
        }
    }

    public static string DescribeUnreachable(ParseResult parsed, Exception e) =>
        $"Cannot reach {parsed.GetValue(CommandLine.Url)}: {DescribeCause(e)} "
        + "Check that a node is running there, or specify one with --url.";

    /// <summary>Only the innermost exception says why a TLS handshake failed.</summary>
    public static string DescribeCause(Exception e) =>
        (e.InnerException is AuthenticationException ? e.GetBaseException() : e).Message;

    public Task<JsonElement> GetAsync(string path) => SendAsync(HttpMethod.Get, path, null);

    /// <summary>POSTs <paramref name="body"/>, omitting null properties.</summary>
    public Task<JsonElement> PostAsync(string path, object? body = null) =>
        SendAsync(HttpMethod.Post, path, body is null ? null : JsonContent.Create(body, options: WithoutNulls));

    /// <summary>PUTs <paramref name="body"/>, omitting null properties. Null values in dictionaries are kept.</summary>
    public Task<JsonElement> PutAsync(string path, object body, params IEnumerable<(string Name, string Value)> headers) =>
        SendAsync(HttpMethod.Put, path, JsonContent.Create(body, options: WithoutNulls), headers);

    public Task<JsonElement> DeleteAsync(string path) => SendAsync(HttpMethod.Delete, path, null);

    /// <summary>Streams the response body, which must have the given media type, to <paramref name="to"/>.</summary>
    /// <exception cref="ApiException">The node returned an error.</exception>
    public async Task DownloadAsync(string path, string mediaType, Stream to)
    {
        using var response = await RequestAsync(
            HttpMethod.Get, path, null, [("Accept", mediaType)], HttpCompletionOption.ResponseHeadersRead);
        if (response.IsSuccessStatusCode)
        {
            if (response.Content.Headers.ContentType?.MediaType != mediaType)
            {
                throw new FormatException($"Expected {mediaType}.");
            }

            await response.Content.CopyToAsync(to);
        }
        else
        {
            await ReadAsync(response);
        }
    }

    /// <summary>Sends a request and returns the JSON response body.</summary>
    /// <exception cref="ApiException">The node returned an error.</exception>
    public async Task<JsonElement> SendAsync(
        HttpMethod method, string path, HttpContent? content, params IEnumerable<(string Name, string Value)> headers)
    {
        using var response = await RequestAsync(method, path, content, headers, HttpCompletionOption.ResponseContentRead);
        return await ReadAsync(response);
    }

    private async Task<HttpResponseMessage> RequestAsync(
        HttpMethod method, string path, HttpContent? content, IEnumerable<(string Name, string Value)> headers,
        HttpCompletionOption completion)
    {
        using var request = CreateRequest(method, path, content, headers);
        var response = await _http.SendAsync(request, completion);
        if (FindFirewall(response) is { } firewall)
        {
            var status = response.StatusCode;
            response.Dispose();
            throw new ApiException($"{(int)status}: {firewall} responded in place of the node. Exempt {url} from its bot check.")
            {
                Status = status,
            };
        }

        if (!_awaitsChallenge)
        {
            return response;
        }

        if (await IsChallengeAsync(response))
        {
            response.Dispose();
            _awaitsChallenge = false;
            return await RequestAsync(method, path, content, headers, completion);
        }

        if (response.StatusCode is HttpStatusCode.Unauthorized)
        {
            response.Dispose();
            throw new ApiException(
                $"401: {url} did not respond like a node, so the API key was not sent. {CommandLine.UrlHint} If a gateway in "
                    + $"front of the node checks the key, set {CommandLine.UrlVariable} instead of --url.");
        }

        return response;
    }

    private static string? FindFirewall(HttpResponseMessage response) =>
        FirewallChallenge.Find(name => response.Headers.TryGetValues(name, out var values) ? string.Join(", ", values) : "");

    /// <summary>
    /// Whether a node rejected the request for lack of an API key: with 401, or under its rate limit for anonymous requests.
    /// </summary>
    private static async Task<bool> IsChallengeAsync(HttpResponseMessage response) =>
        !response.IsSuccessStatusCode
        && Parse(await response.Content.ReadAsByteArrayAsync()) is { } json
        && (response.StatusCode is HttpStatusCode.Unauthorized
            ? ApiProblem.From(json).Field == "Authorization"
            : ApiProblem.From(json).Kind == ApiProblem.TooManyCalls);

    private HttpRequestMessage CreateRequest(
        HttpMethod method, string path, HttpContent? content, IEnumerable<(string Name, string Value)> headers)
    {
        var request = new HttpRequestMessage(method, path.TrimStart('/')) { Content = content };
        request.Headers.UserAgent.Add(UserAgent);
        if (key is not null && !_awaitsChallenge)
        {
            request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", key);
        }

        foreach (var (name, value) in headers)
        {
            request.Headers.Add(name, value);
        }

        return request;
    }

    private async Task<JsonElement> ReadAsync(HttpResponseMessage response)
    {
        if (RedirectAdvice.For(_http.BaseAddress!, response) is { } redirect)
        {
            throw new ApiException(redirect);
        }

        var bytes = await response.Content.ReadAsByteArrayAsync();
        // Proxies return 502 or 504 while the node behind them restarts.
        var isTemporary =
            response.StatusCode
            is HttpStatusCode.ServiceUnavailable
                or HttpStatusCode.TooManyRequests
                or HttpStatusCode.BadGateway
                or HttpStatusCode.GatewayTimeout;
        var retryAfter = response.Headers.RetryAfter is { } header
            ? header.Delta ?? (header.Date - (response.Headers.Date ?? DateTimeOffset.UtcNow))
            : null;
        var json = (response.StatusCode is HttpStatusCode.NoContent ? JsonElement.Parse("{}"u8) : Parse(bytes))
            ?? throw new ApiException(
                $"{(int)response.StatusCode}: the response did not come from a node. Check that {url} points to a node, and "
                + $"that the node is running. {CommandLine.UrlHint}",
                isTemporary)
            {
                Status = response.StatusCode,
                RetryAfter = retryAfter,
            };
        if (response.IsSuccessStatusCode)
        {
            return json;
        }

        var problem = ApiProblem.From(json);
        if (response.StatusCode is HttpStatusCode.Unauthorized && problem.Field == "Authorization")
        {
            // The node's own advice is about the header, which a user of the CLI never sets.
            var advice = $"Set {CommandLine.KeyVariable} to a valid key, or pass --key. {PastedKey.Check(key ?? "")}";
            problem = problem with { Detail = $"Missing or invalid API key. {advice}".TrimEnd() };
        }

        var lines = Describe(problem);
        throw new ApiException($"{(int)response.StatusCode} {lines[0]}", isTemporary)
        {
            Status = response.StatusCode,
            RetryAfter = retryAfter,
            Problem = problem,
            FieldErrors = lines[1..],
        };
    }

    /// <summary>Parses the body as a JSON object. Returns null for anything else, such as a proxy's error page.</summary>
    private static JsonElement? Parse(byte[] json)
    {
        try
        {
            var element = JsonElement.Parse(json, new JsonDocumentOptions { MaxDepth = SettingsRules.MaxTransformedDepth });
            return element.ValueKind == JsonValueKind.Object ? element : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Returns the problem's message, followed by one line per field if several fields are invalid.</summary>
    private static string[] Describe(ApiProblem problem) =>
        SeveralFields().IsMatch(problem.Detail) ? NextFieldError().Split(problem.Detail) : [problem.Text];

    [GeneratedRegex(@"^\d+ fields are invalid\. ")]
    private static partial Regex SeveralFields();

    /// <summary>Matches the space before the next field's error. The name of an unknown field may contain spaces.</summary>
    [GeneratedRegex(@"(?<=[.?]) (?=[\w.-]+: |(?:[^.?]|\.\S)+?: Unknown field|\d+ more are not listed)")]
    private static partial Regex NextFieldError();
}

/// <summary>How a command prints the API's response.</summary>
internal enum OutputFormat
{
    /// <summary>Human-readable text.</summary>
    Text,

    /// <summary>The response body, unchanged.</summary>
    Json,
}

/// <summary>An API request failed.</summary>
/// <param name="message">The status code, field and detail.</param>
/// <param name="isTemporary">Whether a retry may succeed.</param>
internal sealed class ApiException(string message, bool isTemporary = false) : Exception(message)
{
    public bool IsTemporary => isTemporary;

    /// <summary>The status code of the error response, which may come from a proxy; null for other errors.</summary>
    public HttpStatusCode? Status { get; init; }

    public TimeSpan? RetryAfter { get; init; }

    /// <summary>The JSON error response; null for other errors.</summary>
    public ApiProblem? Problem { get; init; }

    /// <summary>One error per field if several fields are invalid; otherwise empty.</summary>
    public IReadOnlyList<string> FieldErrors { get; init; } = [];
}
