using System.Net.Sockets;
using Webhook.Cluster.Dashboard.Subscription;
using Webhook.Delivery;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Dashboard;

public sealed class DeliveryStatusTests
{
    private static readonly DateTimeOffset Now = new(2026, 1, 31, 9, 0, 0, TimeSpan.Zero);

    private static readonly DeliveryPolicy Policy = new(TimeSpan.FromMinutes(5), 3, 10_000, TimeSpan.FromDays(3), false);

    public static TheoryData<Phase> Phases => [.. Enum.GetValues<Phase>()];

    [Theory]
    [MemberData(nameof(Phases))]
    public void Each_phase_has_a_headline(Phase phase) => Assert.NotEmpty(Lead(View(phase), []).Headline);

    [Theory]
    [MemberData(nameof(Phases))]
    public void The_reasons_for_deferred_and_parked_events_are_shown_once_unless_cancelled(Phase phase)
    {
        var view = View(phase) with
        {
            Undelivered = 1,
            Deferred = 1,
            Parked = 1,
            DeferredReason = Attempt(Outcome.Refused, 409, null),
            ParkedReason = Attempt(Outcome.Refused, 422, null) with { EventId = "lesson-0" },
        };
        var entries = Describe(view, [Attempt(Outcome.Delivered, 200, null) with { EventId = "lesson-2" }]);
        Assert.All(
            ["409", "422"],
            code => Assert.Equal(
                phase == Phase.Cancelled ? 0 : 1, entries.Count(e => e.Explanation.Contains(code, StringComparison.Ordinal))));
    }

    [Fact]
    public void Six_parked_events_and_a_deferred_one_each_have_their_own_count_and_advice()
    {
        var entries = Describe(View(Phase.Idle) with { Delivered = 5, Parked = 6, Undelivered = 1, Deferred = 1 }, []);
        Assert.Collection(
            entries.Select(e => $"{e.Headline} {e.Next}"),
            parked => Assert.Matches("^6 events.*not retried", parked),
            deferred => Assert.Matches("^1 event.*are retried", deferred));
    }

    [Fact]
    public void A_healthy_card_does_not_claim_that_all_events_were_delivered() =>
        Assert.Equal(("good", "Deliveries are working"), Describe(View(Phase.Idle) with { Delivered = 5 }, []).Select(e => (e.Tone, e.Headline)).Single());

    [Theory]
    [InlineData(Phase.Idle)]
    [InlineData(Phase.Delivering)]
    [InlineData(Phase.Waiting)]
    [InlineData(Phase.Suspended)]
    public void With_delivery_off_no_delivery_is_promised_and_the_latest_error_is_kept(Phase phase)
    {
        var entries = Describe(
            View(phase) with { FailingSince = Now, Retry = new RetryView(1, 3, Now, "HTTP 503.") },
            [Attempt(Outcome.Failed, 503, null)],
            Policy with { IsDeliveryEnabled = false });
        Assert.Equal((null, Remedy.None), (entries[1].Next, entries[1].Remedy));
        Assert.Contains("503", entries[1].Explanation, StringComparison.Ordinal);
        Assert.Contains("off", entries[0].Headline, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Phases))]
    public void No_combination_of_problems_contradicts_itself(Phase phase)
    {
        Func<SubscriptionView, SubscriptionView>[] faults =
        [
            v => v with { FailingSince = Now, Retry = new RetryView(1, 3, Now, "HTTP 503.") },
            v => v with { Full = true },
            v => v with { Rejected = new(3, false, Now, Webhook.Messages.RejectReason.Invalid, "A field is missing.") },
            v => v with { Parked = 1, ParkedReason = Attempt(Outcome.Refused, 422, null) },
            v => v with { Deferred = 1, DeferredReason = Attempt(Outcome.Refused, 409, null) },
            v => v with { OldestQueuedAt = Now.AddHours(-3) },
            v => v with { Filter = "a", FilterResults = new() { LeftOut = 10, LeftOutSince = Now } },
            v => v with { Filter = "a", FilterResults = (v.FilterResults ?? new()) with { FailingSince = Now } },
            v => v with { ClientCertificate = Certificate(days: -1) },
        ];
        var views = faults.Aggregate(
            new[] { View(phase) with { Undelivered = 2 } }, (all, fault) => [.. all, .. all.Select(fault)]);
        Assert.All([true, false], isOn => Assert.All(views, view =>
        {
            var entries = Describe(view, [], Policy with { IsDeliveryEnabled = isOn });
            var text = string.Join(' ', entries.Select(e => $"{e.Headline}. {e.Explanation} {e.Next}"));
            var isStopped = !isOn || phase == Phase.Paused;
            var isDown = entries[0].Kind is ProblemKind.Suspended or ProblemKind.Failing;
            Assert.Matches(isStopped ? "Nothing is sent" : "", entries[0].Next ?? "");
            Forbid(isStopped || isDown, "working|are retried|do not hold up|is delivered|catch up sooner");
            Forbid(isStopped, "Retry now|Delivery resumes|last retry");
            Forbid(view.Full, "New events are queued");
            Forbid(view.Filter is not null, "new event arrives");
            Assert.DoesNotContain(entries, e => isStopped && e.Remedy == Remedy.RetryNow);
            Assert.DoesNotContain(entries, e => !isStopped && e is { Kind: not null, Remedy: Remedy.None });

            void Forbid(bool condition, string claims) => Assert.DoesNotMatch(claims, condition ? text : "");
        }));
    }

    [Theory]
    [InlineData(-1, null, ErrorPhrase.ClientCertificate, Remedy.ChangeCertificate)]
    [InlineData(-1, null, $"{ErrorPhrase.ConnectionClosed}: {ErrorPhrase.ClientCertificate}", Remedy.ChangeCertificate)]
    [InlineData(-1, 403, null, Remedy.ChangeCertificate)]
    [InlineData(-1, null, ErrorPhrase.TlsCertificate, Remedy.ChangeTrustedCa)]
    [InlineData(-1, 503, null, Remedy.RetryNow)]
    [InlineData(1, 403, null, Remedy.ChangeAuthorization)]
    [InlineData(1, null, ErrorPhrase.TlsCertificate, Remedy.RetryNow)]
    public void An_expired_certificate_is_blamed_for_failures_that_it_can_cause(int days, int? status, string? error, Remedy fix)
    {
        var view = View(Phase.Suspended) with { ClientCertificate = Certificate(days), TrustedCa = [Certificate(days)] };
        Assert.Equal(fix, Lead(view, [Attempt(Outcome.Failed, status, error)]).Remedy);
    }

    [Theory]
    [InlineData("the client certificate was revoked. Replace it in the settings.", 1, Remedy.ChangeCertificate)]
    [InlineData("Connection closed before a response arrived.", null, Remedy.ChangeCertificate)]
    [InlineData("TLS certificate has an issuer certificate that is expired", -1, Remedy.ChangeTrustedCa)]
    [InlineData("issued by a private CA that is not set as the trusted CA", null, Remedy.ChangeTrustedCa)]
    public void Errors_that_released_versions_stored_keep_their_buttons(string stored, int? certificateDays, Remedy remedy)
    {
        var view = View(Phase.Suspended);
        if (certificateDays is { } days)
        {
            view = view with { ClientCertificate = Certificate(days), TrustedCa = [Certificate(days)] };
        }

        Assert.Equal(remedy, Lead(view, [Attempt(Outcome.Failed, null, stored)]).Remedy);
    }

    [Theory]
    [InlineData(-1, 20, Remedy.ChangeCertificate)]
    [InlineData(20, -1, Remedy.ChangeTrustedCa)]
    public void The_certificate_that_expires_first_is_replaced_first(int client, int ca, Remedy remedy) => Assert.Equal(
        remedy,
        Lead(View(Phase.Idle) with { ClientCertificate = Certificate(client), TrustedCa = [Certificate(ca)] }, []).Remedy);

    [Theory]
    [MemberData(nameof(Phases))]
    public void The_card_and_a_deferred_event_agree_on_what_happens_next(Phase phase) => Assert.All([true, false], isOn =>
    {
        var policy = Policy with { IsDeliveryEnabled = isOn };
        var view = View(phase) with { Undelivered = 1, Deferred = 1 };
        var reason = EventReasons.Held(new("lesson-1", EventFilter.Undelivered, Now, null, 1, 1, Now, 1), null, view, policy);
        Assert.EndsWith(Describe(view, [], policy)[^1].Next!, reason, StringComparison.Ordinal);
        Assert.Equal(isOn && phase is Phase.Idle or Phase.Delivering, reason.Contains("are retried", StringComparison.Ordinal));
    });

    [Fact]
    public void A_second_wrong_filter_has_the_first_filter_s_deadline()
    {
        var results = new FilterResults { LeftOut = 12, LeftOutSince = Now, MissedSince = Now.AddDays(-2) };
        var status = Lead(View(Phase.Idle) with { Filter = "a", FilterResults = results }, []);
        Assert.Equal([Now.AddDays(1)], TimeText.SplitAtTimes(status.Next!).Select(part => part.Time).OfType<DateTimeOffset>());
    }

    [Theory]
    [InlineData(401, false)]
    [InlineData(401, true)]
    [InlineData(403, false)]
    public void Advice_names_the_credentials_that_are_set(int status, bool isSigned)
    {
        var view = View(Phase.Suspended) with { SecretSet = isSigned };
        Check(view with { HeadersSet = ["X-Api-Key"] }, "X-Api-Key");
        Check(view with { HeadersSet = ["X-Api-Key", "X-Tenant"] }, "custom headers");
        Check(view with { OAuth = new("https://example.com/token", "client", null) }, "OAuth");

        void Check(SubscriptionView subscription, string credentials)
        {
            var advice = DeliveryStatus.AdviceFor(status, ErrorKind.Other, subscription).Advice;
            Assert.Contains(credentials, advice, StringComparison.Ordinal);
            Assert.DoesNotContain("Authorization", advice, StringComparison.Ordinal);
        }
    }

    /// <summary>A serverless gateway returns 502 when the function throws, and 504 when it times out.</summary>
    [Theory]
    [InlineData(500)]
    [InlineData(502)]
    [InlineData(504)]
    [InlineData(520)]
    public void Advice_for_a_server_error_names_the_logs(int status) => Assert.Contains(
        "logs", DeliveryStatus.AdviceFor(status, ErrorKind.Other, View(Phase.Suspended)).Advice, StringComparison.Ordinal);

    [Fact]
    public void A_full_queue_is_listed_after_its_cause()
    {
        var entries = Describe(View(Phase.Waiting) with { Full = true, Undelivered = 9 }, [Attempt(Outcome.Failed, 503, null)]);
        Assert.Equal((Remedy.RetryNow, "bad"), (entries[0].Remedy, entries[1].Tone));
        Assert.Matches("503.*full.*rejected", string.Join(' ', entries.Select(e => $"{e.Headline} {e.Explanation}")));
    }

    [Fact]
    public void A_full_queue_that_is_draining_is_only_a_warning() =>
        Assert.Equal("warn", Lead(View(Phase.Delivering) with { Full = true, Undelivered = 10_000 }, []).Tone);

    [Theory]
    [InlineData(Phase.Idle, true)]
    [InlineData(Phase.Delivering, true)]
    [InlineData(Phase.Waiting, false)]
    [InlineData(Phase.Paused, false)]
    public void Final_rejections_replace_good_news_and_are_added_to_other_problems(Phase phase, bool isHeadline)
    {
        var rejected = new RejectionSummary(100, HasMore: true, Now, Webhook.Messages.RejectReason.Invalid, "The field user.id is missing.");
        var status = Describe(View(phase) with { Delivered = 5, Rejected = rejected }, [])[isHeadline ? 0 : 1];
        Assert.Equal("bad", status.Tone);
        Assert.Matches("At least 100.*user.id is missing", status.Headline + status.Explanation);
    }

    [Fact]
    public void A_subscription_with_more_rejections_than_were_tracked_is_not_green()
    {
        var rejected = new RejectionSummary(0, HasMore: true, Now, Webhook.Messages.RejectReason.Invalid, "The field user.id is missing.");
        var status = Lead(View(Phase.Idle) with { Delivered = 100, Rejected = rejected }, []);
        Assert.Equal("warn", status.Tone);
        Assert.Contains("may have been rejected", status.Headline, StringComparison.Ordinal);
    }

    [Fact]
    public void A_subscription_whose_rejections_could_not_be_read_is_not_green() =>
        Assert.NotEqual("good", Lead(View(Phase.Idle) with { Delivered = 5, RejectionsUnchecked = true }, []).Tone);

    [Fact]
    public void A_subscription_that_is_behind_is_not_green()
    {
        var status = Lead(View(Phase.Delivering) with { Undelivered = 900, Behind = true, OldestQueuedAt = Now.AddHours(-3) }, []);
        Assert.Equal("warn", status.Tone);
        Assert.Contains("3 hours behind", status.Headline, StringComparison.Ordinal);
    }

    [Fact]
    public void The_endpoint_is_not_blamed_for_a_backlog_that_is_waiting_for_its_turn()
    {
        var view = View(Phase.Idle) with { Undelivered = 900, OldestQueuedAt = Now.AddHours(-3), NextDueAt = Now.AddHours(-1) };
        Assert.Contains("platform is busy", Lead(view, []).Explanation, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(60)]
    public void One_failure_before_a_wait_for_the_platform_gives_no_advice_about_the_endpoint(int minutes)
    {
        var failedAt = Now.AddMinutes(-minutes);
        var entries = DescribeOverdue(failingSince: failedAt, lastAttempt: failedAt);
        Assert.Equal(ProblemKind.Failing, entries[0].Kind);
        Assert.Contains("503", entries[0].Next, StringComparison.Ordinal);
        Assert.All(entries, entry => Assert.Contains("platform is busy", entry.Explanation, StringComparison.Ordinal));
        Assert.All(entries, entry => Assert.Equal(Remedy.ViewQueue, entry.Remedy));
    }

    [Fact]
    public void A_wait_for_memory_is_shown_from_its_first_second()
    {
        var failure = Attempt(Outcome.Failed, 503, null) with { StartedAt = Now.AddSeconds(-3) };
        var view = View(Phase.Delivering) with
        {
            Undelivered = 900,
            FailingSince = failure.StartedAt,
            NextDueAt = Now,
            Retry = new RetryView(0, 3, Now, failure.Problem),
            WaitingForMemory = true,
        };
        Assert.Contains("platform is busy", Lead(view, [failure]).Explanation, StringComparison.Ordinal);
    }

    [Fact]
    public void A_dead_endpoint_that_waits_for_the_platform_keeps_its_diagnosis_but_is_offered_no_retry()
    {
        var entries = DescribeOverdue(failingSince: Now.AddDays(-1), lastAttempt: Now.AddHours(-1));
        Assert.Matches("503.*overloaded", entries[0].Explanation);
        Assert.Contains("platform is busy", entries[0].Next, StringComparison.Ordinal);
        Assert.Contains("platform is busy", entries[1].Explanation, StringComparison.Ordinal);
        Assert.DoesNotContain(entries, entry => entry.Remedy == Remedy.RetryNow);
    }

    [Theory]
    [InlineData(15)]
    [InlineData(120)]
    public void The_platform_is_not_blamed_while_an_attempt_and_its_probe_may_be_hanging(int timeoutSeconds)
    {
        var policy = Policy with { Timeout = TimeSpan.FromSeconds(timeoutSeconds) };
        var failedAt = Now - (2 * policy.Timeout);
        Assert.Matches("503.*overloaded", DescribeOverdue(failedAt, failedAt, policy)[0].Explanation);
    }

    [Fact]
    public void The_platform_is_not_blamed_while_a_slow_endpoint_works_through_overdue_events()
    {
        var view = View(Phase.Idle) with { Undelivered = 900, OldestQueuedAt = Now.AddHours(-3), NextDueAt = Now.AddHours(-1) };
        Assert.Contains("caught up", Lead(view, [Attempt(Outcome.Delivered, 200, null)]).Explanation, StringComparison.Ordinal);
    }

    [Fact]
    public void The_waiting_status_explains_what_follows_the_last_retry()
    {
        var waiting = View(Phase.Waiting) with { Undelivered = 1, Retry = new RetryView(2, 3, Now.AddMinutes(5), "HTTP 500 Internal Server Error.") };
        var status = Lead(waiting, []);
        Assert.Equal(("HTTP 500 Internal Server Error.", Remedy.RetryNow), (status.Explanation, status.Remedy));
        Assert.Contains("suspended", status.Next, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(401, null, Remedy.ChangeAuthorization, "401.*Authorization header")]
    [InlineData(404, null, Remedy.ChangeUrl, "404.*URL")]
    [InlineData(503, null, Remedy.RetryNow, "503.*overloaded")]
    [InlineData(408, null, Remedy.RetryNow, "408.*overloaded")]
    [InlineData(501, null, Remedy.ChangeUrl, "501.*POST")]
    [InlineData(302, "It redirects.", Remedy.ChangeUrl, @"^It redirects\.$")]
    [InlineData(null, ErrorPhrase.ClientCertificate, Remedy.ChangeCertificate, "certificate")]
    [InlineData(null, ErrorPhrase.TrustedCa, Remedy.ChangeTrustedCa, "CA")]
    [InlineData(null, ErrorPhrase.ConnectionClosed, Remedy.ChangeCertificate, "may require a client certificate")]
    [InlineData(null, "The connection was refused.", Remedy.RetryNow, @"refused\.$")]
    public void A_failure_comes_with_advice_and_a_recommended_action(int? status, string? error, Remedy remedy, string why)
    {
        AttemptRecord[] attempts = [Attempt(Outcome.Failed, status, error), Attempt(Outcome.Delivered, 200, null)];
        var shown = Lead(View(Phase.Suspended), attempts);
        Assert.Matches(why, shown.Explanation);
        Assert.Equal(remedy, shown.Remedy);
    }

    [Theory]
    [InlineData(SocketError.HostNotFound, Remedy.ChangeUrl)]
    [InlineData(SocketError.ConnectionRefused, Remedy.RetryNow)]
    public void An_unknown_host_recommends_editing_the_URL(SocketError error, Remedy remedy)
    {
        var kind = FailureText.KindOf(new HttpRequestException(null, new SocketException((int)error)));
        Assert.Equal(remedy, Lead(View(Phase.Suspended), [Attempt(Outcome.Failed, null, "It failed.") with { ErrorKind = kind }]).Remedy);
    }

    [Theory]
    [InlineData(ErrorKind.WrongUrl, Remedy.ChangeUrl)]
    [InlineData(ErrorKind.WrongAuthorization, Remedy.ChangeAuthorization)]
    [InlineData(ErrorKind.EndpointSetup, Remedy.RetryNow)]
    public void An_error_that_says_what_to_change_gets_no_other_advice(ErrorKind kind, Remedy remedy)
    {
        var shown = Lead(View(Phase.Suspended), [Attempt(Outcome.Refused, 403, "Change it.") with { ErrorKind = kind }]);
        Assert.Equal(("Change it.", remedy), (shown.Explanation, shown.Remedy));
    }

    [Fact]
    public void An_endpoint_that_may_only_be_busy_needs_no_action()
    {
        var busy = View(Phase.Waiting) with { Undelivered = 1, Retry = new RetryView(0, 3, Now.AddSeconds(2), "HTTP 503 Service Unavailable.") };
        Assert.Equal((true, Remedy.None), (Lead(busy, []).Next!.Contains("busy", StringComparison.Ordinal), Lead(busy, []).Remedy));
    }

    [Fact]
    public void Parked_events_recommend_a_replay_and_long_outages_are_more_severe()
    {
        Assert.Equal(Remedy.Replay, Lead(View(Phase.Idle) with { Parked = 1, Delivered = 3 }, []).Remedy);
        Assert.Equal("warn", Lead(View(Phase.Waiting) with { FailingSince = Now.AddMinutes(-5) }, []).Tone);
        Assert.Equal("bad", Lead(View(Phase.Waiting) with { FailingSince = Now.AddHours(-5) }, []).Tone);
    }

    [Fact]
    public void Parked_events_are_explained_by_their_own_last_attempt()
    {
        var parked = View(Phase.Idle) with { Parked = 1, Delivered = 3, ParkedReason = Attempt(Outcome.Refused, 422, null) };
        Assert.Contains("422", Lead(parked, [Attempt(Outcome.Failed, 500, null) with { EventId = "lesson-2" }]).Explanation, StringComparison.Ordinal);
    }

    [Fact]
    public void An_event_of_an_unselected_type_needs_its_type_selected_before_the_replay()
    {
        var view = View(Phase.Idle) with { Parked = 1, Transformation = "user.id" };
        var attempt = Attempt(Outcome.TransformationFailed, null, "Not sent.") with { ErrorKind = ErrorKind.UnselectedType };
        var parked = view with { ParkedReason = attempt with { Type = "course.completed" } };

        Assert.Equal([Remedy.ChangeEventTypes, Remedy.Replay], Lead(parked, []).Remedies);
        Assert.Equal([Remedy.Replay], Lead(parked with { EventTypes = ["course.completed"] }, []).Remedies);
    }

    [Fact]
    public void Another_types_failed_transformation_is_edited_although_lessons_have_none()
    {
        var parked = View(Phase.Idle) with
        {
            Parked = 1,
            ParkedReason = Attempt(Outcome.TransformationFailed, null, "Transformation failed."),
            EventTypes = ["course.completed"],
            Expressions = new Dictionary<string, TypeExpressions> { ["course.completed"] = new(null, "data.id") },
        };

        Assert.Equal(Remedy.ChangeTransformation, Lead(parked, []).Remedy);
    }

    [Fact]
    public void Failed_transformation_names_its_event_and_is_edited_before_the_replay()
    {
        var failure = Attempt(Outcome.TransformationFailed, null, "Transformation failed.") with { EventId = "lesson-7" };
        var parked = View(Phase.Idle) with { Parked = 1, ParkedReason = failure, Transformation = "user.ext_uid" };

        Assert.Matches("lesson-7 .*Transformation failed", Lead(parked, []).Explanation);
        Assert.Equal([Remedy.ChangeTransformation, Remedy.Replay], Lead(parked, []).Remedies);
        Assert.Equal([Remedy.Replay], Lead(parked with { Transformation = null }, []).Remedies);
    }

    [Theory]
    [InlineData(60, "^Retries continue")]
    [InlineData(-60, "^Retries continue")]
    [InlineData(null, "^All retries failed")]
    public void A_suspension_says_whether_retries_continue_even_if_one_is_overdue(int? dueInMinutes, string pattern)
    {
        var view = View(Phase.Suspended) with
        {
            Undelivered = 1,
            NextDueAt = dueInMinutes is { } minutes ? Now.AddMinutes(minutes) : null,
            Retry = new RetryView(3, 3, null, "HTTP 500"),
        };
        Assert.Matches(pattern, Lead(view, []).Next);
    }

    [Fact]
    public void A_page_does_not_show_the_field_of_something_that_is_gone() => Assert.Equal(
        "It is gone.", ChangeResult.From(new CommandRejected(CommandError.NotFound, "replay", "It is gone.")).Text);

    [Fact]
    public void The_last_late_retry_promises_no_further_retries()
    {
        var retry = new RetryView(3, 3, null, "HTTP 500") { LateUntil = Now.AddMinutes(30) };
        var view = View(Phase.Suspended) with { Undelivered = 1, NextDueAt = Now.AddHours(1), Retry = retry };

        Assert.Matches("^The next retry is the last", Lead(view, []).Next);
        Assert.Matches("^Retries continue", Lead(view with { NextDueAt = Now.AddMinutes(10) }, []).Next);
    }

    [Theory]
    [InlineData(1, "kept until")]
    [InlineData(-1, "expired on")]
    public void A_cancelled_subscription_gives_its_events_deadline(int days, string words)
    {
        var view = View(Phase.Cancelled) with { Undelivered = 2, KeptUntil = Now.AddDays(days) };

        Assert.Contains($"{words} {TimeText.Utc(Now.AddDays(days))}", Lead(view, []).Next, StringComparison.Ordinal);
    }

    [Fact]
    public void Earlier_conflicts_are_not_promised_to_end_with_a_resend()
    {
        var view = View(Phase.Idle) with { Rejected = new(2, false, Now, Webhook.Messages.RejectReason.Invalid, "No id.") };

        Assert.Matches("conflicts.*operator", Lead(view, []).Next);
    }

    [Fact]
    public void A_failing_subscription_announces_its_late_retries()
    {
        var view = View(Phase.Waiting) with { Undelivered = 1, Retry = new RetryView(1, 3, Now.AddMinutes(5), "HTTP 500") };
        var status = Describe(view, [], Policy with { RetrySuspendedFor = TimeSpan.FromDays(4) })[0];
        Assert.Contains("for 4 days", status.Next, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(5, Remedy.SendTest, "course.completed")]
    [InlineData(5, Remedy.SendTest, "If both fail, check the URL")]
    [InlineData(0, Remedy.ChangeUrl, "URL")]
    public void A_URL_that_has_worked_is_not_blamed_if_only_one_type_fails(int delivered, Remedy remedy, string word)
    {
        var view = View(Phase.Suspended) with
        {
            Delivered = delivered,
            Undelivered = 1,
            UndeliveredTypes = new UndeliveredTypes { Failing = ["course.completed"] },
        };

        var status = Lead(view, [Attempt(Outcome.Failed, 404, null) with { Type = "course.completed" }]);

        Assert.Equal(remedy, status.Remedy);
        Assert.Contains(word, status.Explanation, StringComparison.Ordinal);
        Assert.Contains("course.completed", status.Headline, StringComparison.Ordinal);
    }

    private static IReadOnlyList<DeliveryStatus> Describe(SubscriptionView view, AttemptRecord[] attempts, DeliveryPolicy? policy = null) =>
        DeliveryStatus.From(StatusRules.AddTo(view, Policy, Now), attempts, policy ?? Policy, Now);

    /// <summary>Describes a backlog whose retry has been due since two seconds after its last attempt.</summary>
    private static IReadOnlyList<DeliveryStatus> DescribeOverdue(
        DateTimeOffset failingSince, DateTimeOffset lastAttempt, DeliveryPolicy? policy = null)
    {
        var failure = Attempt(Outcome.Failed, 503, null) with { StartedAt = lastAttempt };
        var dueAt = lastAttempt.AddSeconds(2);
        var view = View(Phase.Delivering) with
        {
            Undelivered = 900,
            OldestQueuedAt = failingSince,
            FailingSince = failingSince,
            NextDueAt = dueAt,
            Retry = new RetryView(0, 3, dueAt, failure.Problem),
        };
        return Describe(view, [failure], policy);
    }

    private static DeliveryStatus Lead(SubscriptionView view, AttemptRecord[] attempts) => Describe(view, attempts)[0];

    private static CertificateView Certificate(int days) => new("CN=a", "CN=b", Now.AddDays(days), "00");

    private static AttemptRecord Attempt(Outcome outcome, int? status, string? error) => new("lesson-1", 1, Now, 20, outcome, status, error, null, false);

    private static SubscriptionView View(Phase phase) =>
        new("customer-1", 1, "https://example.com/hook", false, false, 1, phase, 0, 0, 0, null, null, "127.0.0.1:4053");
}
