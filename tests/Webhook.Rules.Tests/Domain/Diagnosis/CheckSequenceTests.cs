using System.Text;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Tests.Domain.Diagnosis;

public sealed class CheckSequenceTests
{
    private static readonly SubscriptionSettings Bare = new(TestSubscription.Url, null, 1, null, null, null);
    private static readonly SubscriptionSettings Both = Bare with { Authorization = new Secret("Bearer right"), SigningSecret = new Secret("whsec_right") };

    [Theory]
    [InlineData("")]
    [InlineData("minimal_event")]
    [InlineData("large_event")]
    [InlineData("escaped_text")]
    [InlineData("duplicate_event")]
    [InlineData("several_signatures")]
    [InlineData("wrong_authorization")]
    [InlineData("missing_signature")]
    [InlineData("missing_authorization")]
    [InlineData("wrong_signature")]
    [InlineData("old_timestamp")]
    [InlineData("minimal_event,large_event")]
    public async Task A_missing_safeguard_fails_only_its_own_check(string flaws)
    {
        var result = await RunAsync(Both, Receiver(Both, flaws));
        Assert.Equal((10, flaws, null), (result.Checks.Count, Failed(result), result.Warning));
        Assert.All(result.Checks, check => Assert.Equal(check.Passed, check.Advice is null));
    }

    [Theory]
    [InlineData(false, false, false, "", true)]
    [InlineData(false, false, true, "", false)]
    [InlineData(true, false, false, "", false)]
    [InlineData(true, false, false, "missing_authorization", true)]
    [InlineData(true, false, true, "missing_authorization", false)]
    [InlineData(true, false, false, "wrong_authorization", true)]
    [InlineData(false, true, false, "missing_signature", true)]
    [InlineData(true, true, false, "wrong_authorization,missing_signature", true)]
    [InlineData(false, true, false, "old_timestamp", false)]
    [InlineData(false, true, false, "wrong_signature", true)]
    [InlineData(false, true, true, "wrong_signature", false)]
    [InlineData(true, true, false, "missing_authorization,wrong_signature", true)]
    public async Task The_warning_requires_an_accepted_request_without_any_valid_credential(
        bool hasAuthorization, bool isSigned, bool hasKey, string flaws, bool isOpen)
    {
        var settings = Bare with
        {
            Authorization = hasAuthorization ? Both.Authorization : null,
            SigningSecret = isSigned ? Both.SigningSecret : null,
            Headers = hasKey ? HeaderCollection.None.With("X-Api-Key", new Secret("right")) : null,
        };
        var result = await RunAsync(settings, Receiver(settings, flaws));
        Assert.Equal((4 + (hasAuthorization ? 2 : 0) + (isSigned ? 4 : 0), flaws), (result.Checks.Count, Failed(result)));
        Assert.Equal(isOpen, result.Warning?.StartsWith("Anyone who knows this URL", StringComparison.Ordinal) == true);
    }

    [Fact]
    public async Task An_endpoint_that_accepts_either_credential_is_not_called_open()
    {
        var result = await RunAsync(Both, r => Response(
            (r.Settings.Authorization is not null && !r.HasWrongAuthorization) || r.Settings.SigningSecret == Both.SigningSecret
                ? 200
                : 401));
        Assert.Equal(("missing_authorization,wrong_authorization,wrong_signature,missing_signature,old_timestamp", null), (Failed(result), result.Warning));
    }

    [Fact]
    public async Task An_endpoint_that_verifies_a_signature_only_if_there_is_one_fails()
    {
        var settings = Both with { Authorization = null };
        var result = await RunAsync(settings, r => Response(r.Settings.SigningSecret is null || (r.Settings == settings && r.Age == default) ? 200 : 401));
        Assert.Equal("missing_signature", Failed(result));
        Assert.NotNull(result.Warning);
    }

    [Theory]
    [InlineData(401, 3)]
    [InlineData(null, 1)]
    public async Task An_endpoint_that_accepts_nothing_passes_nothing(int? status, int requests)
    {
        var sent = 0;
        var result = await RunAsync(Both, _ =>
        {
            sent++;
            return Response(status);
        });
        Assert.Equal((requests, null), (sent, result.Warning));
        Assert.DoesNotContain(result.Checks, check => check.Passed);
        Assert.All(result.Checks.Skip(3), check => Assert.True(check.Inconclusive));
    }

    [Fact]
    public async Task A_forgery_that_is_throttled_times_out_or_is_never_sent_proves_nothing()
    {
        foreach (var response in new[] { Response(429), Response(503), Response(502), Response(null) with { TimedOut = true, Reached = true }, null })
        {
            var result = await RunAsync(Both, r => IsValid(r) ? Response(200) : response);
            Assert.All(result.Checks.Skip(5), check => Assert.Equal((false, true), (check.Passed, check.Inconclusive)));
        }
    }

    [Theory]
    [InlineData(429)]
    [InlineData(503)]
    [InlineData(403)]
    [InlineData(null)]
    public async Task A_rate_limit_neither_hides_a_flaw_nor_causes_a_failure(int? status)
    {
        string[] flaws =
        [
            "", "minimal_event", "large_event", "escaped_text", "duplicate_event", "several_signatures", "missing_authorization",
            "wrong_authorization", "wrong_signature", "missing_signature", "old_timestamp"
        ];
        // Each request takes 10 ms, so the shortest periods admit every second or third request.
        foreach (var period in new[] { 15, 25, 35, 100, 1_000, 2_000, 6_000, 60_000 })
        {
            foreach (var flaw in flaws)
            {
                var (receiver, now, admitted) = (Receiver(Both, flaw), 0.0, double.MinValue);
                var result = await RunAsync(Both, request =>
                {
                    now += 10 + request.Delay.TotalMilliseconds;
                    if (now < admitted + period)
                    {
                        return Response(status) with { Reached = true };
                    }

                    admitted = now;
                    return receiver(request);
                });

                Assert.DoesNotContain(result.Checks, check => check.Passed && check.Name == flaw);
                if (period <= 2_000)
                {
                    Assert.Equal((period, flaw), (period, Failed(result)));
                    Assert.DoesNotContain(result.Checks, check => check.Inconclusive);
                }
            }
        }
    }

    [Fact]
    public async Task A_ban_after_the_first_forgery_passes_nothing_more_and_stops_the_forgeries()
    {
        var forgeries = 0;
        var result = await RunAsync(Both, r => Response((forgeries += IsValid(r) ? 0 : 1) == 0 ? 200 : 403));
        Assert.Equal((1, false), (forgeries, result.Passed));
        Assert.All(result.Checks.Skip(5), check => Assert.True(check.Inconclusive && check.Advice!.Contains("ban", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task An_endpoint_with_only_custom_headers_does_not_pass_if_their_check_proves_nothing()
    {
        var settings = Bare with { Headers = HeaderCollection.None.With("X-Api-Key", new Secret("right")) };
        var result = await RunAsync(settings, r => Response(r.Settings.Headers is null ? 503 : 200));
        Assert.Equal(("missing_credentials", true), (Failed(result), result.Checks[^1].Inconclusive));
    }

    [Fact]
    public async Task The_next_request_waits_for_Retry_After()
    {
        var delays = new List<TimeSpan>();
        var result = await RunAsync(Bare, r =>
        {
            delays.Add(r.Delay);
            return delays.Count == 1 ? Response(429) with { RetryAfter = TimeSpan.FromSeconds(7) } : Response(200);
        });
        Assert.Equal((true, TimeSpan.FromSeconds(7)), (result.Passed, delays[1]));
    }

    [Theory]
    [InlineData("Bearer right", "Bearer ")]
    [InlineData(" Basic cmlnaHQ6cmlnaHQ=", "Basic ")]
    [InlineData("right", "")]
    [InlineData("right-1 right-2", "")]
    public void A_forged_Authorization_value_keeps_only_the_scheme(string value, string scheme) =>
        Assert.Equal(scheme + WrongCredentials.Authorization(""), WrongCredentials.Authorization(value));

    [Fact]
    public void Tests_are_rate_limited_separately_from_checks()
    {
        var (subscription, test) = (TestSubscription.Active(), new SendTest(TestSubscription.Id));
        Assert.All(Enumerable.Range(0, 60), _ => Assert.IsType<TestSent>(subscription.Do(test)));
        subscription.Seconds(60);
        var rejected = Assert.IsType<CommandRejected>(subscription.Do(test));
        Assert.Equal((CommandError.RateLimited, TimeSpan.FromMinutes(4)), (rejected.Reason, rejected.RetryAfter));
        Assert.IsType<EndpointChecked>(subscription.Do(new CheckEndpoint(TestSubscription.Id)));
        subscription.Seconds(240);
        Assert.IsType<TestSent>(subscription.Do(test));
    }

    [Fact]
    public void The_large_event_is_valid_and_close_to_the_size_limit()
    {
        Assert.InRange(SampleLesson.Large.Length, 50_000, 62_000);
        Assert.NotNull(EventCheck.Check(new RenderedEvent(TestSubscription.Id, "event-1", SampleLesson.Large)).Canonical);
    }

    [Fact]
    public void A_subscription_runs_three_checks_a_minute_and_writes_nothing()
    {
        var subscription = TestSubscription.Active();
        var (check, records) = (new CheckEndpoint(TestSubscription.Id), subscription.Journal.Count);
        Assert.All(Enumerable.Range(0, 3), _ => Assert.IsType<EndpointChecked>(subscription.Do(check)));
        subscription.Seconds(45);
        var rejected = Assert.IsType<CommandRejected>(subscription.Do(check));
        Assert.Equal((CommandError.RateLimited, TimeSpan.FromSeconds(15)), (rejected.Reason, rejected.RetryAfter));
        subscription.Seconds(15);
        Assert.IsType<EndpointChecked>(subscription.Do(check));
        Assert.Equal(records, subscription.Journal.Count);
        subscription.Cancel();
        Assert.Equal(CommandError.Conflict, Assert.IsType<CommandRejected>(subscription.Do(check)).Reason);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    [InlineData(6)]
    public async Task A_check_that_meets_a_firewalls_challenge_is_inconclusive(int requestsBefore)
    {
        var challenge = Response(202) with { Outcome = Outcome.Failed, Error = FirewallChallenge.Describe("AWS WAF", 202) };
        var receiver = Receiver(Both, "");
        var requests = 0;

        var result = await RunAsync(Both, request => requests++ < requestsBefore ? receiver(request) : challenge);

        // The first five requests are the valid events.
        Assert.Equal(Math.Min(requestsBefore, 5), result.Checks.Count(check => check.Passed));
        Assert.All(result.Checks, check => Assert.NotEqual(check.Passed, check.Inconclusive));
        Assert.Contains("firewall", result.Checks.First(check => check.Inconclusive).Advice, StringComparison.Ordinal);
        Assert.Null(result.Warning);
    }

    [Theory]
    [InlineData(403, true)]
    [InlineData(406, true)]
    [InlineData(422, false)]
    public async Task A_forbidden_large_event_points_to_firewalls_that_inspect_the_body(int status, bool namesFirewall)
    {
        var result = await RunAsync(Bare, request => Response(request.Payload.Length > 16_000 ? status : 200));

        var failed = Assert.Single(result.Checks, check => !check.Passed);
        Assert.Equal(namesFirewall, failed.Advice!.Contains("ModSecurity", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(415, true)]
    [InlineData(413, false)]
    public async Task A_large_event_with_an_unsupported_media_type_points_to_the_charset(int status, bool namesCharset)
    {
        var result = await RunAsync(Bare, request => Response(request.Payload.Length > 16_000 ? status : 200));

        var failed = Assert.Single(result.Checks, check => !check.Passed);
        Assert.Equal(namesCharset, failed.Advice!.Contains("charset=utf-8", StringComparison.Ordinal));
    }

    /// <summary>A receiver that has every safeguard for <paramref name="settings"/> except those named in <paramref name="flaws"/>.</summary>
    private static Func<CheckRequest, PostResult?> Receiver(SubscriptionSettings settings, string flaws)
    {
        var seen = new HashSet<int>();
        return request =>
        {
            var isForged = !Equals(request.Settings.Headers, settings.Headers)
                || (!Lacks("missing_authorization") && request.Settings.Authorization != settings.Authorization)
                || (!Lacks("wrong_authorization") && request.HasWrongAuthorization)
                || (!Lacks(request.Settings.SigningSecret is null ? "missing_signature" : "wrong_signature")
                    && request.Settings.SigningSecret != settings.SigningSecret)
                || (Lacks("several_signatures") && request.HasUnknownSignature)
                || (!Lacks("old_timestamp") && request.Age > TimeSpan.FromMinutes(5));
            var isRefused = (Lacks("minimal_event") && !Encoding.UTF8.GetString(request.Payload.Span).Contains("score_percent", StringComparison.Ordinal))
                || (Lacks("large_event") && request.Payload.Length > 16_000)
                || (Lacks("escaped_text") && request.Payload.Length < 16_000 && !Ascii.IsValid(request.Payload.Span))
                || (Lacks("duplicate_event") && !seen.Add(request.Number));
            return Response(isForged ? 401 : isRefused ? 422 : 200);
        };

        bool Lacks(string safeguard) => flaws.Contains(safeguard, StringComparison.Ordinal);
    }

    private static Task<EndpointChecked> RunAsync(SubscriptionSettings settings, Func<CheckRequest, PostResult?> receiver) =>
        new CheckSequence(settings, request => Task.FromResult(receiver(request))).RunAsync(isForOperators: false);

    private static bool IsValid(CheckRequest request) => request is { HasWrongAuthorization: false, Age.Ticks: 0 } && request.Settings == Both;

    private static string Failed(EndpointChecked result) => string.Join(',', result.Checks.Where(check => !check.Passed).Select(check => check.Name));

    private static PostResult Response(int? status) =>
        new(
            status is { } code ? AttemptRules.Classify(code) : Outcome.Failed, status, null, "", null, false,
            TestSubscription.Epoch, TimeSpan.Zero)
        {
            Reached = status is not null
        };
}
