using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Webhook.Delivery;
using Webhook.Domain;

namespace Webhook.Tests.Delivery;

public sealed class OutcomeTests
{
    private const int Short = 400;

    [Fact]
    public void Each_status_has_the_outcome_of_the_rules()
    {
        int[] failedOf400 = [401, 407, 408, 421, 425, 429];
        for (var status = 100; status <= 599; status++)
        {
            var expected = status / 100 == 2 ? Outcome.Delivered : status / 100 == 4 && !failedOf400.Contains(status) ? Outcome.Refused : Outcome.Failed;
            Assert.Equal((status, expected), (status, AttemptRules.Classify(status)));
        }
    }

    [Theory]
    [InlineData("HTTP/1.1 204 No Content\r\n\r\n", Outcome.Delivered, 204)]
    [InlineData("HTTP/1.1 302 Found\r\nLocation: http://127.0.0.1:9/\r\nContent-Length: 0\r\n\r\n", Outcome.Failed, 302)]
    [InlineData("HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n", Outcome.Refused, 404)]
    [InlineData("HTTP/1.1 422 Unprocessable\r\nContent-Length: 0\r\n\r\n", Outcome.Refused, 422)]
    [InlineData("HTTP/1.1 500 Oops\r\nContent-Length: 0\r\n\r\n", Outcome.Failed, 500)]
    [InlineData("HTTP/1.1 101 Switching Protocols\r\nUpgrade: x\r\nConnection: upgrade\r\n\r\n", Outcome.Failed, 101)]
    [InlineData("HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n", Outcome.Delivered, 200)]
    public async Task Status_code_decides_the_outcome(string answer, Outcome outcome, int status)
    {
        await using var endpoint = new RawEndpoint(answer);
        var result = await Posting.PostAsync(endpoint.Url);
        Assert.Equal((outcome, status, true), (result.Outcome, result.Status, result.Reached));
        Assert.Single(endpoint.Requests);
    }

    [Theory]
    [InlineData(202, "x-amzn-waf-action: challenge", "AWS WAF")]
    [InlineData(202, "X-Amzn-Waf-Action:  CAPTCHA ", "AWS WAF")]
    [InlineData(202, "SG-Captcha: challenge", "SiteGround")]
    [InlineData(200, "cf-mitigated: challenge", "Cloudflare")]
    [InlineData(202, "sg-captcha: passed\r\nsg-captcha: challenge", "SiteGround")]
    [InlineData(202, "Malformed Header: 1\r\nSG-Captcha: challenge", "SiteGround")]
    public async Task A_2xx_from_a_firewall_fails_and_names_the_firewall(int status, string headers, string firewall)
    {
        await using var endpoint = new RawEndpoint($"HTTP/1.1 {status} OK\r\n{headers}\r\nContent-Length: 0\r\n\r\n");
        var result = await Posting.PostAsync(endpoint.Url);
        Assert.Equal((Outcome.Failed, status, true), (result.Outcome, result.Status, result.Reached));
        Assert.Contains(firewall, ErrorSummary.From(result.Error), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_firewalls_header_counts_even_if_it_arrives_long_after_the_status_line()
    {
        await using var endpoint = new RawEndpoint(async (stream, stop) =>
        {
            await stream.WriteAsync("HTTP/1.1 202 Accepted\r\nServer: nginx\r\n"u8.ToArray(), stop);
            await Task.Delay(TimeSpan.FromSeconds(1), stop);
            await stream.WriteAsync("SG-Captcha: challenge\r\nContent-Length: 0\r\n\r\n"u8.ToArray(), stop);
        });
        Assert.True((await Posting.PostAsync(endpoint.Url, timeoutMs: 15_000)).IsChallenged);
    }

    [Theory]
    [InlineData("Server: cloudflare", "")]
    [InlineData("x-amzn-waf-action: allow", "")]
    [InlineData("SG-Captcha:", "")]
    [InlineData("Content-Type: text/html", "<html>Request blocked. SG-Captcha: challenge</html>")]
    public async Task A_handlers_own_202_is_delivered_whatever_its_body_says(string header, string body)
    {
        await using var endpoint =
            new RawEndpoint($"HTTP/1.1 202 Accepted\r\n{header}\r\nContent-Length: {body.Length}\r\n\r\n{body}");
        var result = await Posting.PostAsync(endpoint.Url);
        Assert.Equal((Outcome.Delivered, null), (result.Outcome, result.Error));
    }

    [Theory]
    [InlineData("429 Slow", "120", 120)]
    [InlineData("503 Busy", "0", 0)]
    [InlineData("503 Busy", "Thu, 25 Feb 2021 15:02:20 GMT", 10)]
    [InlineData("503 Busy", "Thu, 25 Feb 2021 14:00:00 GMT", 0)]
    [InlineData("429 Slow", "soon", null)]
    [InlineData("502 Bad Gateway", "600", 600)]
    [InlineData("404 Not Found", "5", 5)]
    [InlineData("302 Found", "5", 5)]
    [InlineData("202 Accepted", "120", null)]
    [InlineData("503 Busy", "Thu, 25 Feb 2021 14:00:30 GMT\r\nDate: Thu, 25 Feb 2021 14:00:00 GMT", 30)]
    [InlineData("503 Busy", "7\r\nX Powered By: test", 7)]
    public async Task Retry_After_is_read_from_every_non_2xx_response(string status, string header, int? seconds)
    {
        await using var endpoint = new RawEndpoint($"HTTP/1.1 {status}\r\nRetry-After: {header}\r\nContent-Length: 0\r\n\r\n");
        var result = await Posting.PostAsync(endpoint.Url);
        Assert.Equal(seconds is { } s ? TimeSpan.FromSeconds(s) : null, result.RetryAfter);
    }

    [Theory]
    [InlineData(422, "60", "999", "1614261660", false)]
    [InlineData(500, "60", "1", "1614261662", false)]
    [InlineData(422, "60", "999", "1614261658.25", false)]
    [InlineData(422, "Thu, 25 Feb 2021 14:01:00 GMT", "999", "1614261660", false)]
    [InlineData(422, "60", "999", "1614261662.5", true)]
    [InlineData(422, "60", "999", "1614261657", true)]
    [InlineData(422, "60", "999", "60", true)]
    [InlineData(422, "60", "999", "soon", true)]
    [InlineData(422, "60", "0", "1614261660", true)]
    [InlineData(422, "60", "", "1614261660", true)]
    [InlineData(403, "60", "999", "1614261660", true)]
    [InlineData(429, "60", "999", "1614261660", true)]
    [InlineData(503, "60", "999", "1614261660", true)]
    public async Task Retry_After_is_ignored_if_it_only_reports_a_rate_limiters_window(
        int status, string retryAfter, string remaining, string reset, bool asksForWait)
    {
        await using var endpoint = new RawEndpoint(
            $"HTTP/1.1 {status} Error\r\nDate: Thu, 25 Feb 2021 14:00:00 GMT\r\nRetry-After: {retryAfter}\r\n"
            + $"X-RateLimit-Remaining: {remaining}\r\nX-RateLimit-Reset: {reset}\r\nContent-Length: 0\r\n\r\n");

        var result = await Posting.PostAsync(endpoint.Url);

        Assert.Equal(asksForWait ? TimeSpan.FromSeconds(60) : null, result.RetryAfter);
    }

    [Fact]
    public void A_rate_limiters_window_is_compared_with_our_clock_if_the_response_has_no_date()
    {
        var now = DateTimeOffset.FromUnixTimeSeconds(1_614_261_600);
        using var response = new HttpResponseMessage(HttpStatusCode.UnprocessableEntity);
        response.Headers.Add("Retry-After", "60");
        response.Headers.Add("X-RateLimit-Remaining", "999");
        response.Headers.Add("X-RateLimit-Reset", "1614261660");

        Assert.Null(ResponseReader.RetryAfter(response, now));
        Assert.Equal(TimeSpan.FromSeconds(60), ResponseReader.RetryAfter(response, now.AddSeconds(3)));
    }

    /// <summary>uvicorn and Apache set <c>Date</c> when the request arrives, here ten seconds before the response.</summary>
    [Theory]
    [InlineData(422, "60", 0, false)]
    [InlineData(422, "60", 2, false)]
    [InlineData(422, "Thu, 25 Feb 2021 14:01:00 GMT", 0, false)]
    [InlineData(422, "60", 3, true)]
    [InlineData(422, "600", 0, true)]
    [InlineData(503, "60", 0, true)]
    public void A_rate_limiters_window_is_also_compared_with_our_clock_if_the_date_is_early(
        int status, string retryAfter, int secondsInTransit, bool asksForWait)
    {
        var sentAt = DateTimeOffset.FromUnixTimeSeconds(1_614_261_600);
        using var response = new HttpResponseMessage((HttpStatusCode)status);
        response.Headers.Date = sentAt.AddSeconds(-10);
        response.Headers.Add("Retry-After", retryAfter);
        response.Headers.Add("X-RateLimit-Remaining", "999");
        response.Headers.Add("X-RateLimit-Reset", "1614261660");

        var wait = ResponseReader.RetryAfter(response, sentAt.AddSeconds(secondsInTransit));

        Assert.Equal(asksForWait, wait is not null);
    }

    [Theory]
    [InlineData("")]
    [InlineData("HTTP/1.1 20")]
    [InlineData("HTTP/1.1 100 Continue\r\n\r\n")]
    public async Task Incomplete_status_line_times_out(string begin)
    {
        await using var endpoint = new RawEndpoint(begin);
        var result = await Posting.PostAsync(endpoint.Url, Short);
        Assert.Equal((Outcome.Failed, true, true), (result.Outcome, result.TimedOut, result.Reached));
        Assert.StartsWith("Timed out after 0.4 s", result.Error, StringComparison.Ordinal);
        Assert.Contains("may have received the event", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Expired_deadline_does_not_affect_other_POSTs()
    {
        await using var well = new RawEndpoint("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
        await using var hanging = new RawEndpoint("");
        using var poster = Posting.Poster(Short);
        for (var round = 0; round < 3; round++)
        {
            await Eventually.TrueAsync(async () => (await PostAsync(well)).Outcome == Outcome.Delivered, "a POST is delivered");
            Assert.True((await PostAsync(hanging)).TimedOut);
        }

        // On a busy machine any POST can time out, but never before its own deadline.
        async Task<PostResult> PostAsync(RawEndpoint to)
        {
            var watch = Stopwatch.StartNew();
            var result = await poster.PostAsync(Posting.Request(to.Url), CancellationToken.None)
                .WaitAsync(TimeSpan.FromSeconds(30));
            Assert.True(result.Outcome == Outcome.Delivered || watch.ElapsedMilliseconds >= Short - 20, $"{result}");
            return result;
        }
    }

    [Fact]
    public async Task One_byte_at_a_time_does_not_stretch_the_deadline()
    {
        await using var endpoint = new RawEndpoint(async (stream, stop) =>
        {
            foreach (var b in Encoding.ASCII.GetBytes($"HTTP/1.1 200 OK\r\nContent-Length: 1000\r\n\r\n{new string('x', 1000)}"))
            {
                await stream.WriteAsync(new[] { b }, stop);
                await Task.Delay(50, stop);
            }
        });
        Assert.True((await Posting.PostAsync(endpoint.Url, Short)).TimedOut);
    }

    [Fact]
    public async Task An_endless_body_is_cut_and_the_status_counts()
    {
        await using var endpoint = new RawEndpoint(async (stream, stop) =>
        {
            await stream.WriteAsync("HTTP/1.1 200 OK\r\n\r\n"u8.ToArray(), stop);
            while (true)
            {
                await stream.WriteAsync(new byte[8192], stop);
            }
        });
        Assert.Equal(Outcome.Delivered, (await Posting.PostAsync(endpoint.Url)).Outcome);
    }

    [Theory]
    [InlineData("220 mail.example.com ESMTP", "Invalid HTTP response")]
    [InlineData("nonsense\r\n\r\n", "Invalid HTTP response. The endpoint may have received the event.")]
    [InlineData("HTTP/1.1 -20 No\r\n\r\n", "Invalid HTTP response. The endpoint may have received the event.")]
    [InlineData("close", "closed before a response arrived. The endpoint may have received the event.")]
    public async Task Malformed_response_fails_with_a_reason(string kind, string reason)
    {
        await using var endpoint = new RawEndpoint((stream, stop) => kind switch
        {
            "close" => throw new IOException(),
            _ => stream.WriteAsync(Encoding.ASCII.GetBytes(kind), stop).AsTask(),
        });
        var result = await Posting.PostAsync(endpoint.Url);
        Assert.Equal((Outcome.Failed, false), (result.Outcome, result.TimedOut));
        Assert.Contains(reason, result.Error, StringComparison.Ordinal);
    }

    /// <summary>The data after the status line, and whether the endpoint then closes the connection.</summary>
    public static TheoryData<string, bool> Oddities() => new()
    {
        { "X Powered By: test\r\nContent-Length: 2\r\n\r\nok", false },
        { "no colon\r\nContent-Length: 2\r\n\r\nok", false },
        { ": no name\r\n\r\n", false },
        { "X: a\0b\r\nContent-Length: 0\r\n\r\n", false },
        { "", false },
        { "", true },
        { "\r\n", false },
        { "\r\nok", false },
        { "Content-Type: text/event-stream\r\n\r\ndata: ok\n\n", false },
        { "Content-Length: 10\r\n\r\nok", false },
        { "Content-Length: 10\r\n\r\nok", true },
        { "Content-Length: 1\r\n\r\nok", false },
        { "Content-Length: many\r\n\r\nok", true },
        { "Content-Length: 1\r\nContent-Length: 2\r\n\r\nok", true },
        { "Transfer-Encoding: chunked\r\n\r\n2\r\nok\r\n", false },
        { "Transfer-Encoding: chunked\r\n\r\n2\r\nok\r\n", true },
        { "Transfer-Encoding: chunked\r\n\r\nok", true },
        { "Content-Encoding: gzip\r\nContent-Length: 2\r\n\r\nok", false },
        { string.Concat(Enumerable.Range(0, 10).Select(i => $"Set-Cookie: c{i}={new string('x', 4_000)}\r\n")) + "Content-Length: 2\r\n\r\nok", false },
    };

    [Theory]
    [MemberData(nameof(Oddities))]
    public async Task The_status_line_decides_whatever_follows(string rest, bool isClosed)
    {
        foreach (var (line, outcome) in new[]
        {
            ("HTTP/1.1 200 OK", Outcome.Delivered), ("HTTP/1.0 201", Outcome.Delivered),
            ("HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 422 No", Outcome.Refused), ("HTTP/1.1 500 Oops", Outcome.Failed),
        })
        {
            await using var endpoint = new RawEndpoint(async (stream, stop) =>
            {
                await stream.WriteAsync(Encoding.Latin1.GetBytes($"{line}\r\n{rest}"), stop);
                if (isClosed)
                {
                    throw new IOException();
                }
            });
            var result = await Posting.PostAsync(endpoint.Url);
            Assert.Equal((outcome, false, true), (result.Outcome, result.TimedOut, result.Reached));
            Assert.Single(endpoint.Requests);
        }
    }

    [Theory]
    [InlineData(
        "302 Found",
        "/login?next=%2Fhook",
        "HTTP 302 Found. The endpoint redirects to http://127.0.0.1:<port>/login?next=%2Fhook. Redirects are not followed, and the target is a sign-in page")]
    [InlineData(
        "302 Found",
        "/hook\r\nSet-Cookie: seen=1",
        "redirects to http://127.0.0.1:<port>/hook. Redirects are not followed, and this redirect loops back to the same URL: the endpoint requires a cookie")]
    [InlineData(
        "308 Permanent Redirect",
        "https://example.com/hook/",
        "HTTP 308 Permanent Redirect. The endpoint redirects to https://example.com/hook/. Redirects")]
    [InlineData("301 Moved", "/?token=token-of-this-test", "redirects to http://127.0.0.1:<port>/?token=[secret]. Redirects")]
    [InlineData("304 Not Modified", "", "HTTP 304 Not Modified. The redirect has no Location header.")]
    public async Task A_redirect_names_its_target(string status, string target, string error)
    {
        await using var endpoint = new RawEndpoint($"HTTP/1.1 {status}\r\nLocation: {target}\r\nContent-Length: 0\r\n\r\n");
        var result = await Posting.PostAsync(endpoint.Url, authorization: "Bearer token-of-this-test");
        Assert.Contains(error.Replace("<port>", $"{endpoint.Port}", StringComparison.Ordinal), result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Diagnosis_starts_with_the_status_and_a_suspicious_test_response_gets_a_warning()
    {
        await using var gateway = new RawEndpoint("HTTP/1.1 403 Forbidden\r\nContent-Length: 42\r\n\r\n{\"message\":\"Missing Authentication Token\"}");
        var refused = await Posting.PostAsync(gateway.Url);
        Assert.Equal(ErrorKind.WrongUrl, refused.ErrorKind);
        Assert.StartsWith("HTTP 403 Forbidden. The API gateway has no route", refused.Error, StringComparison.Ordinal);

        await using var page = new RawEndpoint("HTTP/1.1 200 OK\r\nContent-Type: text/html\r\nContent-Length: 22\r\n\r\n<title>Sign in</title>");
        using var poster = Posting.Poster();
        Assert.Contains(
            "web page",
            (await poster.PostAsync(Posting.Request(page.Url, isTest: true), CancellationToken.None)).Warning,
            StringComparison.Ordinal);
        Assert.Null((await poster.PostAsync(Posting.Request(page.Url), CancellationToken.None)).Warning);
    }

    [Theory]
    [InlineData("hr_hooks.customer.test", true)]
    [InlineData("hr_hooks.other.test", false)]
    [InlineData("hr.hooks.customer.test", false)]
    public async Task Wildcard_error_names_an_underscore_only_if_that_is_the_cause(string host, bool isCause)
    {
        Linux.Require("its rules for wildcards");
        using var authority = new EndpointAuthority();
        await using var endpoint = await TlsEndpoint.StartAsync(authority.Issue(host: "*.customer.test"));
        var names = new ScriptedNames([IPAddress.Loopback]);

        var result = await Posting.PostAsync(new Uri($"https://{host}:{endpoint.Url.Port}/"), names: names);

        Assert.Contains($"not for {host}", result.Error, StringComparison.Ordinal);
        Assert.Equal(isCause, result.Error!.Contains("underscore", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_certificate_for_another_host_names_both()
    {
        using var authority = new EndpointAuthority();
        await using var endpoint = await TlsEndpoint.StartAsync(authority.Issue());
        var result = await Posting.PostAsync(new Uri($"https://shop.test:{endpoint.Url.Port}/"), names: new ScriptedNames([IPAddress.Loopback]));
        Assert.Contains("is for localhost, 127.0.0.1, not for shop.test", result.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("localhost", ErrorSummary.From(result.Error, result.ErrorKind), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("401 Unauthorized", -7, "HTTP 401 Unauthorized. The clocks differ: the endpoint's is 7 min behind ours")]
    [InlineData("400 Bad Request", 180, "HTTP 400 Bad Request. The clocks differ: the endpoint's is 3 h ahead of ours")]
    [InlineData("401 Unauthorized", 0.5, null)]
    [InlineData("404 Not Found", 7, null)]
    [InlineData("503 Service Unavailable", 7, null)]
    [InlineData("200 OK", 7, null)]
    public async Task Clock_skew_is_reported_for_signed_requests(string status, double minutes, string? error)
    {
        await using var endpoint = new RawEndpoint($"HTTP/1.1 {status}\r\nDate: {Posting.Now.AddMinutes(minutes):R}\r\nContent-Length: 0\r\n\r\n");
        using var client = Posting.Poster();
        var signed = await client.PostAsync(Posting.Request(endpoint.Url, null, false, "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"), CancellationToken.None);
        Assert.StartsWith(error ?? "none", signed.Error ?? "none", StringComparison.Ordinal);
        Assert.Null((await client.PostAsync(Posting.Request(endpoint.Url), CancellationToken.None)).Error);
    }

    [Fact]
    public async Task Closed_port_and_unknown_host_fail_with_their_reasons()
    {
        int port;
        await using (var endpoint = new RawEndpoint(""))
        {
            port = endpoint.Port;
        }

        var refused = await Posting.PostAsync(new Uri($"http://127.0.0.1:{port}/"));
        Assert.Contains("refused", refused.Error, StringComparison.Ordinal);
        Assert.False(refused.Reached);
        Assert.Contains(
            "could not be resolved",
            (await Posting.PostAsync(new Uri("http://nobody.test/"), names: new ScriptedNames())).Error,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task DNS_timeout_may_be_a_node_fault()
    {
        var hung = await Posting.PostAsync(new Uri("http://nobody.test/"), Short, names: new SilentNames());
        Assert.Equal((true, ErrorKind.NoNameServer), (hung.TimedOut, hung.ErrorKind));
        Assert.Equal(ErrorKind.NoNameServer, FailureText.KindOf(new SocketException((int)SocketError.TryAgain)));
    }

    [Theory]
    [InlineData(SocketError.TooManyOpenSockets, "file handle")]
    [InlineData(SocketError.NoBufferSpaceAvailable, "memory")]
    [InlineData(SocketError.AddressNotAvailable, "port")]
    public void Lack_of_resources_is_a_node_fault(SocketError error, string lack)
    {
        var fault = NodeFaultException.From(error, AddressFamily.InterNetwork);
        Assert.Contains(lack, fault?.Message, StringComparison.Ordinal);
        Assert.Equal(ErrorKind.NodeFault, FailureText.KindOf(new HttpRequestException("Connection failed.", fault)));
    }

    [Fact]
    public void Refused_connection_is_not_a_node_fault() =>
        Assert.Null(NodeFaultException.From(SocketError.ConnectionRefused, AddressFamily.InterNetwork));

    [Fact]
    public async Task Untrusted_certificate_fails_with_a_reason()
    {
        await using var endpoint = await TlsEndpoint.StartAsync();
        var result = await Posting.PostAsync(endpoint.Url);
        Assert.Equal((Outcome.Failed, false), (result.Outcome, result.Reached));
        Assert.Contains("TLS certificate", result.Error, StringComparison.Ordinal);
        Assert.Equal(0, endpoint.Requests);
    }

    [Fact]
    public async Task Only_the_callers_cancellation_throws()
    {
        await using var endpoint = new RawEndpoint("");
        using var poster = Posting.Poster();
        using var stop = new CancellationTokenSource();
        var posting = poster.PostAsync(Posting.Request(endpoint.Url), stop.Token);
        await Eventually.TrueAsync(() => endpoint.Requests.Count == 1, "the request arrived");
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => posting);
    }
}
