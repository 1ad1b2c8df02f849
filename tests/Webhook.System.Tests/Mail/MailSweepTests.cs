using System.Data.Common;
using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using MimeKit;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Mail;
using Webhook.Cluster.Security;
using Webhook.Cluster.Subscriptions;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Cluster.Telemetry;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Persistence;

namespace Webhook.Tests.Mail;

/// <summary>The emails that customers receive, sent through a real SMTP server.</summary>
public sealed class MailSweepTests(SharedPostgres postgres) : IDisposable, IClassFixture<SharedPostgres>
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly TempFolder _folder = new();
    private readonly FakeLogger<MailSweep> _log = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Category", "Gate")]
    public async Task Each_outage_email_is_sent_once_despite_concurrent_sweeps_and_repeated_suspensions(bool isPostgreSql)
    {
        await using var server = await EximServer.StartAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 500);
        await using var node = await StartAsync(server, isPostgreSql);
        await SuspendAsync(node, "customer-1", endpoint, "engineer@customer.example.com");
        await SuspendAsync(node, "nobody-asked", endpoint, contact: null);

        // Simulate two nodes sweeping concurrently.
        await Task.WhenAll(SweepAsync(node, Minute), SweepAsync(node, Minute));
        var first = Assert.Single(await server.MailsAsync());
        Assert.Equal("Deliveries to 127.0.0.1 are suspended", first.Subject);
        Assert.Equal(
            ("Platform <webhooks@example.com>", "engineer@customer.example.com"),
            (first.From.ToString().Replace("\"", "", StringComparison.Ordinal), first.To.ToString()));
        Assert.Matches("Reason: .*500.*\nQueued events: 1\nSubscription: customer-1\n", first.TextBody!.ReplaceLineEndings("\n"));
        Assert.Contains("queue fills up", first.TextBody, StringComparison.Ordinal);
        Assert.Matches("<td [^>]*>[^<]*500[^<]*</td>", first.HtmlBody);
        AssertLinkOpens(node, first, "customer-1");

        await node.SendAsync("customer-1", "woken");
        await node.AwaitAsync(
            "customer-1",
            v => v.GetProperty("phase").GetString() == "Suspended" && v.GetProperty("undelivered").GetInt32() == 2,
            "it is suspended again");
        await Eventually.TrueAsync(
            async () => (await node.GetAsync("/v1/subscriptions")).GetProperty("subscriptions").EnumerateArray()
                .Any(row => row.GetProperty("phase").GetString() == "Suspended" && row.GetProperty("undelivered").GetInt32() == 2),
            "the list says so, too");
        await SweepAsync(node, 3 * Minute);
        Assert.Single(await server.MailsAsync());

        await SweepAsync(node, TimeSpan.FromDays(1.1));
        await SweepAsync(node, TimeSpan.FromDays(1.2));
        await SweepAsync(node, TimeSpan.FromDays(7.1));
        await SweepAsync(node, TimeSpan.FromDays(8.1));
        Assert.Equal(
            [first.Subject, "Deliveries to 127.0.0.1 are still suspended", "Deliveries to 127.0.0.1 are still suspended"],
            (await server.MailsAsync()).Select(m => m.Subject));

        endpoint.Answer = _ => 200;
        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/customer-1/resume");
        await node.AwaitAsync("customer-1", v => v.GetProperty("delivered").GetInt32() == 2, "all is delivered");
        var later = TimeSpan.FromDays(8.2);
        await Eventually.TrueAsync(
            async () =>
            {
                // The subscription list lags by a few seconds.
                await SweepAsync(node, later += Minute);
                return (await server.MailsAsync()).Count == 4;
            },
            "data flows again");
        await SweepAsync(node, later + Minute);
        var mails = await server.MailsAsync();
        Assert.Equal((4, "Deliveries to 127.0.0.1 have resumed"), (mails.Count, mails[^1].Subject));
        Assert.Contains("No events are queued", mails[^1].TextBody, StringComparison.Ordinal);
        Assert.Equal(4, mails.Select(m => m.MessageId).Distinct().Count());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_outage_email_depends_on_how_long_the_endpoint_has_been_failing_and_not_on_a_suspension(bool isPostgreSql)
    {
        await using var server = await EximServer.StartAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 503);
        // Only the sweep's clock advances, so the subscription is never suspended.
        await using var node = await StartAsync(server, isPostgreSql, "--Webhook:Delivery:Interval=00:10:00");
        await node.OkAsync(
            HttpMethod.Put,
            "/v1/subscriptions/busy",
            JsonSerializer.Serialize(new { callback_url = endpoint.Url, contact_email = "a@example.com" }));
        await node.SendAsync("busy", "first");
        await ListedAsync(node, row => row is { Id: "busy", FailingSince: not null }, "the endpoint is failing");

        await SweepAsync(node, Minute);
        Assert.Empty(await server.MailsAsync());
        await SweepAsync(node, 11 * Minute);
        await SweepAsync(node, 13 * Minute);
        // Exim stores each email in a separate process, so the reminder could otherwise overtake the first email.
        Assert.Single(await server.MailsAsync());
        await SweepAsync(node, TimeSpan.FromDays(1.1));
        Assert.Collection(
            await server.MailsAsync(),
            outage => Assert.EndsWith("are failing", outage.Subject, StringComparison.Ordinal),
            reminder => Assert.EndsWith("still failing", reminder.Subject, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_mail_server_outage_delays_emails_and_each_cause_is_logged_once()
    {
        await using var server = await EximServer.StartAsync();
        await server.StopAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 500);
        await using var node = await StartAsync(server);
        await SuspendAsync(node, "a", endpoint, "a@example.com");
        using var emails = CollectEmails(node);
        using (var sweep = SweepOf(node, out var clock))
        {
            for (var i = 1; i <= 3; i++)
            {
                clock.Later = i * 2 * Minute;
                await sweep.RunOnceAsync(CancellationToken.None);
            }

            Assert.Contains($"127.0.0.1:{server.Port} is unreachable", Assert.Single(_log.Collector.GetSnapshot()).Message, StringComparison.Ordinal);
            using var ready = await node.Http.GetAsync(new Uri("/healthz/ready", UriKind.Relative));
            Assert.Equal(HttpStatusCode.OK, ready.StatusCode);

            using (var listener = new TcpListener(IPAddress.Loopback, server.Port))
            {
                listener.Start();
                clock.Later = 8 * Minute;
                var sweeping = sweep.RunOnceAsync(CancellationToken.None);
                using var client = await listener.AcceptSocketAsync();
                await client.SendAsync("554 No service\r\n"u8.ToArray());
                await sweeping;
            }

            Assert.Equal(2, _log.Collector.Count);
            await server.RunAsync();
            clock.Later = 10 * Minute;
            await sweep.RunOnceAsync(CancellationToken.None);
        }

        Assert.Equal("a@example.com", Assert.Single(await server.MailsAsync()).To.ToString());
        Assert.Equal(["failed", "failed", "failed", "failed", "sent"], TakeOutcomes(emails));
        Assert.Contains("available again", _log.LatestRecord.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Emails_are_rate_limited_and_a_rejected_address_does_not_block_others()
    {
        await using var server = await EximServer.StartAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 500);
        await using var node = await StartAsync(server, isPostgreSql: false, "--Webhook:Mail:PerMinute=3");
        string[] contacts = ["unknown", "busy", "late", "c", "d", "e"];
        await Task.WhenAll(contacts.Select(name => SuspendAsync(node, name, endpoint, $"{name}@example.com")));

        using var sweep = SweepOf(node, out var clock);
        var counts = new List<int>();
        foreach (var minute in new[] { 2, 4, 6 })
        {
            clock.Later = minute * Minute;
            await sweep.RunOnceAsync(CancellationToken.None);
            // A second sweep within the same minute sends nothing.
            await sweep.RunOnceAsync(CancellationToken.None);
            counts.Add((await server.MailsAsync()).Count);
        }

        Assert.Equal([2, 3, 3], counts);
        Assert.Matches("subscription unknown; correct.*550 5.1.1", _log.LatestRecord.Message);
        Assert.Equal("webhooks.example.com", await server.GreetingAsync());
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Only_a_permanent_rejection_of_the_recipient_is_not_retried_after_15_minutes()
    {
        await using var server = await EximServer.StartAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 500);
        await using var node = await StartAsync(server);
        // In the order of the sweep. EximServer has each address's response.
        (string Name, string Outcome)[] contacts =
        [
            ("busy", "failed"), ("closing", "failed"), ("greylisted", "refused"), ("late", "failed"), ("quota", "failed"),
            ("relayed", "failed"), ("unknown", "refused"), ("unverified", "failed"), ("well", "sent"),
        ];
        await Task.WhenAll(contacts.Select(c => SuspendAsync(node, c.Name, endpoint, $"{c.Name}@example.com")));
        using var emails = CollectEmails(node);
        using var sweep = SweepOf(node, out var clock);

        clock.Later = 2 * Minute;
        await sweep.RunOnceAsync(CancellationToken.None);
        Assert.Equal(contacts.Select(c => c.Outcome), TakeOutcomes(emails));
        Assert.Equal(
            ["busy", "closing", "late", "quota", "relayed", "unknown", "unverified"],
            _log.Collector.GetSnapshot(clear: true).Where(line => line.Level == LogLevel.Warning)
                .Select(line => line.GetStructuredStateValue("Id")));

        clock.Later = 16 * Minute;
        await sweep.RunOnceAsync(CancellationToken.None);
        Assert.Empty(TakeOutcomes(emails));

        clock.Later = 17.1 * Minute;
        await sweep.RunOnceAsync(CancellationToken.None);
        Assert.Equal(
            ["busy", "closing", "greylisted", "late", "quota", "relayed", "unverified"],
            _log.Collector.GetSnapshot().Select(line => line.GetStructuredStateValue("Id")));
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task A_stored_address_that_cannot_be_sent_to_is_refused_once_and_the_next_email_is_sent()
    {
        await using var server = await EximServer.StartAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 500);
        await using var node = await StartAsync(server);
        await SuspendAsync(node, "a", endpoint, "a@example.com");
        await SuspendAsync(node, "b", endpoint, "b@example.com");
        var client = node.Services.GetRequiredService<SubscriptionClient>();
        var view = (await client.AskAsync(new GetSubscription("a"), default)).Value!;
        var region = new ScriptedRegion(
            node, message => message is GetSubscription { SubscriptionId: "a" },
            view with { ContactEmail = "sean.o\u2019brien@example.com" });
        using var emails = CollectEmails(node);

        await SweepAsync(node, 2 * Minute, region.CreateClient());
        await SweepAsync(node, 18 * Minute, region.CreateClient());

        Assert.Equal(["refused", "sent"], TakeOutcomes(emails));
        Assert.Matches("subscription a.*correct the address", Assert.Single(_log.Collector.GetSnapshot()).Message);
        Assert.Equal("b@example.com", Assert.Single(await server.MailsAsync()).To.ToString());
    }

    [Fact]
    public async Task An_unexpected_error_counts_as_failed_and_is_retried_while_the_next_email_is_sent()
    {
        await using var server = await EximServer.StartAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 500);
        await using var node = await StartAsync(server);
        await SuspendAsync(node, "a", endpoint, "a@example.com");
        await SuspendAsync(node, "b", endpoint, "b@example.com");
        using var emails = CollectEmails(node);

        await SweepAsync(node, 2 * Minute, ScriptedRegion.FailingFor(node, "a").CreateClient());
        Assert.Equal(["failed", "sent"], TakeOutcomes(emails));
        Assert.Equal("a", _log.LatestRecord.GetStructuredStateValue("Id"));

        await SweepAsync(node, 18 * Minute);
        Assert.Equal(["sent"], TakeOutcomes(emails));
    }

    [Fact]
    public async Task A_database_outage_ends_the_sweep_and_postpones_no_email()
    {
        await using var server = await EximServer.StartAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 500);
        await using var node = await StartAsync(server);
        await SuspendAsync(node, "a", endpoint, "a@example.com");
        await SuspendAsync(node, "b", endpoint, "b@example.com");
        using var emails = CollectEmails(node);
        var stopped = Database.Open(DatabaseProvider.PostgreSql, $"Host={_folder.Path}");
        var contacts = ActivatorUtilities.CreateInstance<ContactTable>(node.Services, stopped);

        await Assert.ThrowsAnyAsync<DbException>(() => SweepAsync(node, 2 * Minute, contacts));
        Assert.Empty(TakeOutcomes(emails));

        await SweepAsync(node, 4 * Minute);
        Assert.Equal(["sent", "sent"], TakeOutcomes(emails));
    }

    [Fact]
    public async Task A_blocked_account_counts_as_failed_and_its_emails_are_sent_afterwards()
    {
        await using var server = await EximServer.StartAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 500);
        await using var node = await StartAsync(server);
        await SuspendAsync(node, "a", endpoint, "a@example.com");
        var certificate = TestCertificate.Create("client", days: 16);
        var settings = JsonSerializer.Serialize(new
        {
            callback_url = "https://127.0.0.1/hook",
            contact_email = "b@example.com",
            client_certificate = certificate.Pem,
            client_key = certificate.Key,
        });
        await node.OkAsync(HttpMethod.Put, "/v1/subscriptions/b", settings);
        await ListedAsync(node, row => row.Id == "b", "b exists");
        using var emails = CollectEmails(node);

        // One email is due each time: the outage, its reminder, and the certificate's expiry.
        foreach (var days in new[] { 0.1, 1.2, 2.3 })
        {
            server.BlockAccount();
            await SweepAsync(node, TimeSpan.FromDays(days));
            server.UnblockAccount();
            await SweepAsync(node, TimeSpan.FromDays(days) + (16 * Minute));
            Assert.Equal(["failed", "sent"], TakeOutcomes(emails));
        }

        Assert.Equal(3, (await server.MailsAsync()).DistinctBy(mail => mail.Subject).Count());
    }

    [Fact]
    public async Task A_timeout_counts_as_failed_and_is_retried_while_the_next_email_is_sent()
    {
        await using var server = await EximServer.StartAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 500);
        await using var node = await StartAsync(server);
        await SuspendAsync(node, "a", endpoint, "stalling@example.com");
        await SuspendAsync(node, "b", endpoint, "b@example.com");
        using var emails = CollectEmails(node);

        await SweepAsync(node, 2 * Minute);
        Assert.Equal(["failed", "sent"], TakeOutcomes(emails));
        Assert.Equal("a", _log.LatestRecord.GetStructuredStateValue("Id"));
        Assert.Equal("b@example.com", Assert.Single(await server.MailsAsync()).To.ToString());

        // A quick refusal shows the retry without a second timeout.
        server.BlockAccount();
        await SweepAsync(node, 18 * Minute);
        Assert.Equal(["failed"], TakeOutcomes(emails));
    }

    [Fact]
    public async Task A_rejected_sender_address_is_retried_even_with_the_code_of_an_unknown_recipient()
    {
        await using var server = await EximServer.StartAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 500);
        await using var node = await StartAsync(server, isPostgreSql: false, "--Webhook:Mail:From=unknown@example.com");
        await SuspendAsync(node, "a", endpoint, "a@example.com");
        using var emails = CollectEmails(node);

        await SweepAsync(node, 2 * Minute);
        await SweepAsync(node, 18 * Minute);

        Assert.Equal(["failed", "failed"], TakeOutcomes(emails));
        Assert.Matches("subscription a.*550 5.1.1.*Mail:From", _log.LatestRecord.Message);
    }

    [Fact]
    public async Task A_sweep_ends_at_its_tenth_failure_so_thirty_bad_addresses_delay_an_email_by_three_sweeps()
    {
        await using var server = await EximServer.StartAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 500);
        await using var node = await StartAsync(server);
        string[] names = ["relayed", "closing", "busy"];
        await Task.WhenAll(
            Enumerable.Range(0, 30).Select(i => SuspendAsync(node, $"bad-{i}", endpoint, $"{names[i % 3]}@example.com")));
        await SuspendAsync(node, "a-refused", endpoint, "unknown@example.com");
        await SuspendAsync(node, "well", endpoint, "well@example.com");
        using var emails = CollectEmails(node);

        var failures = new List<int>();
        for (var minute = 2; minute <= 5; minute++)
        {
            await SweepAsync(node, minute * Minute);
            failures.Add(TakeOutcomes(emails).Count(outcome => outcome == "failed"));
        }

        Assert.Equal([10, 10, 10, 0], failures);
        Assert.Equal("well@example.com", Assert.Single(await server.MailsAsync()).To.ToString());
    }

    [Fact]
    public async Task A_filter_that_passes_nothing_and_an_expiring_certificate_are_each_reported_once()
    {
        await using var server = await EximServer.StartAsync();
        await using var node = await StartAsync(server);
        var certificate = TestCertificate.Create("client", days: 16);
        var settings = new
        {
            callback_url = "https://example.com/hook",
            contact_email = "a@example.com",
            filter = "user.custom_fields.department == 'Sales'",
            client_certificate = certificate.Pem,
            client_key = certificate.Key,
        };
        await node.OkAsync(HttpMethod.Put, "/v1/subscriptions/customer-1", JsonSerializer.Serialize(settings));
        for (var i = 0; i < 10; i++)
        {
            await node.SendAsync("customer-1", $"event-{i}");
        }

        await ListedAsync(node, row => row.Facts?.Filter.LeftOut == 10, "the filter passes nothing");
        await SweepAsync(node, Minute);
        await SweepAsync(node, TimeSpan.FromDays(1.9));
        Assert.Contains("can be replayed until", Assert.Single(await server.MailsAsync()).TextBody, StringComparison.Ordinal);

        // The certificate now expires in less than 14 days.
        await SweepAsync(node, TimeSpan.FromDays(2.1));
        Assert.Equal(2, (await server.MailsAsync()).Count);
        await SweepAsync(node, TimeSpan.FromDays(20));
        var mails = await server.MailsAsync();
        Assert.Equal((2, 1), (mails.Count, mails.Count(mail => mail.Subject!.Contains("certificate", StringComparison.Ordinal))));
    }

    [Fact]
    public async Task Parked_events_are_reported_daily_until_none_are_left()
    {
        await using var server = await EximServer.StartAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync(post => post.WebhookId == "refused" ? 422 : 200);
        await using var node = await StartAsync(server);
        await node.OkAsync(
            HttpMethod.Put,
            "/v1/subscriptions/customer-1",
            JsonSerializer.Serialize(new { callback_url = endpoint.Url, contact_email = "a@example.com" }));
        await node.SendAsync("customer-1", "refused");
        await node.SendAsync("customer-1", "taken-1");
        await ListedAsync(node, row => row is { Id: "customer-1", Parked: 1 }, "one is parked");

        await SweepAsync(node, Minute);
        await SweepAsync(node, TimeSpan.FromHours(23));
        Assert.Single(await server.MailsAsync());
        await SweepAsync(node, TimeSpan.FromDays(1.1));
        var mails = await server.MailsAsync();
        Assert.Equal(["1 event could not be delivered to 127.0.0.1", "1 event could not be delivered to 127.0.0.1"], mails.Select(m => m.Subject));
        Assert.Equal(2, mails.Select(m => m.MessageId).Distinct().Count());
        Assert.Contains("Parked events: 1", mails[0].TextBody, StringComparison.Ordinal);

        await node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/customer-1/events/refused");
        await ListedAsync(node, row => row is { Id: "customer-1", Parked: 0 }, "none is parked");
        await SweepAsync(node, TimeSpan.FromDays(3));
        Assert.Equal(2, (await server.MailsAsync()).Count);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Emails_include_responses_and_grant_portal_access_only_after_verification()
    {
        await using var server = await EximServer.StartAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => new Reply(422, "Sample Sampleson has no licence"));
        await using var node = await StartAsync(server, isPostgreSql: false, KeyedNode.Keys);
        node.Http.DefaultRequestHeaders.Authorization = new("Bearer", KeyedNode.OperatorKey);
        await SuspendAsync(node, "customer-1", endpoint, "mistyped@example.com");
        await SweepAsync(node, Minute);
        var first = Assert.Single(await server.MailsAsync());
        Assert.Matches("Reason: .*422", first.TextBody);
        Assert.DoesNotContain("licence", first.TextBody + first.HtmlBody, StringComparison.Ordinal);

        using var stranger = new ScriptlessBrowser(node);
        using (var state = await stranger.SubmitAsync("/link", "/link", ("token", TokenOf(first))))
        {
            var page = await state.Content.ReadAsStringAsync();
            Assert.Equal(HttpStatusCode.OK, state.StatusCode);
            Assert.Contains("Delivery is suspended", page, StringComparison.Ordinal);
            Assert.All(["Sampleson", "licence", "first", endpoint.Url], secret => Assert.DoesNotContain(secret, page, StringComparison.Ordinal));
        }

        // Neither the callback URL nor another subscription's portal is proof.
        await node.CreateAsync("customer-2", endpoint.Url);
        await OpenPortalAsync(stranger, "customer-2");
        using (var guess = await stranger.SubmitAsync("/link", "/link/confirm", ("token", TokenOf(first)), ("callback_url", endpoint.Url)))
        {
            Assert.Equal(HttpStatusCode.Forbidden, guess.StatusCode);
        }

        Assert.Equal(HttpStatusCode.Forbidden, (await stranger.GetAsync("/subscriptions/customer-1")).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await stranger.SubmitAsync("/link", "/link/decline", ("token", TokenOf(first)))).StatusCode);
        await SweepAsync(node, TimeSpan.FromDays(1.1));
        Assert.Single(await server.MailsAsync());

        // Correcting the address invalidates the links sent to the old address.
        await node.OkAsync(HttpMethod.Put, "/v1/subscriptions/customer-1", """{"contact_email":"owner@example.com"}""");
        Assert.Equal(HttpStatusCode.Gone, (await stranger.SubmitAsync("/link", "/link", ("token", TokenOf(first)))).StatusCode);
        await SweepAsync(node, TimeSpan.FromDays(1.2));
        var second = (await server.MailsAsync())[^1];
        Assert.Equal(("owner@example.com", first.Subject), (second.To.ToString(), second.Subject));

        using var owner = new ScriptlessBrowser(node);
        await OpenPortalAsync(owner, "customer-1");
        using (var confirmed = await owner.SubmitAsync("/link", "/link/confirm", ("token", TokenOf(second))))
        {
            Assert.Equal("/subscriptions/customer-1", confirmed.Headers.Location?.ToString());
        }

        Assert.Equal(HttpStatusCode.OK, (await owner.GetAsync("/subscriptions/customer-1")).StatusCode);
        using var another = new ScriptlessBrowser(node);
        Assert.Equal("/subscriptions/customer-1", (await another.SubmitAsync("/link", "/link", ("token", TokenOf(second)))).Headers.Location?.ToString());

        endpoint.Answer = post => post.WebhookId == "first" ? new Reply(422, "Sample Sampleson has no licence") : 200;
        await node.SendAsync("customer-1", "taken");
        await ListedAsync(node, row => row is { Id: "customer-1", Parked: 1 }, "the first event is parked");
        await SweepAsync(node, TimeSpan.FromDays(9));
        Assert.Contains("Response: Sample Sampleson has no licence", (await server.MailsAsync())[^1].TextBody, StringComparison.Ordinal);

        async Task OpenPortalAsync(ScriptlessBrowser browser, string id)
        {
            var link = (await node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/link")).GetProperty("link").GetString()!;
            using var opened = await browser.SubmitAsync("/link", "/link", ("token", link.Split('#')[1]));
            Assert.Equal(HttpStatusCode.Redirect, opened.StatusCode);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_customers_pause_with_queued_events_gets_a_reminder_after_a_day_and_a_week(bool isPostgreSql)
    {
        await using var server = await EximServer.StartAsync();
        await using var node = await StartAsync(server, isPostgreSql);
        (string Id, string Pause)[] paused = [("empty", "customer-pause"), ("by-operator", "pause"), ("hr", "customer-pause")];
        foreach (var (id, pause) in paused)
        {
            var settings = new { callback_url = "http://127.0.0.1:1/", contact_email = "a@example.com", customer = "acme" };
            await node.OkAsync(HttpMethod.Put, $"/v1/subscriptions/{id}", JsonSerializer.Serialize(settings));
            await node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/{pause}");
        }

        await node.SendAsync("by-operator", "first");
        await node.SendAsync("hr", "first");
        await ListedAsync(node, row => row is { Id: "hr", Undelivered: 1 }, "the event is queued");

        foreach (var (days, emails) in new[] { (0.9, 0), (1.1, 1), (6.9, 1), (7.1, 2), (30, 2) })
        {
            await SweepAsync(node, TimeSpan.FromDays(days));
            Assert.Equal(emails, (await server.MailsAsync()).DistinctBy(mail => mail.MessageId).Count());
        }

        var mails = await server.MailsAsync();
        Assert.Equal(2, mails.Count);
        Assert.All(mails, mail => AssertLinkOpens(node, mail, "hr"));
    }

    [Fact]
    public async Task With_late_retries_an_endpoint_that_is_down_for_two_days_gets_its_event_and_one_outage_email()
    {
        await using var server = await EximServer.StartAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 500);
        string[] settings = ["--Webhook:Delivery:Retries=0", "--Webhook:Delivery:RetrySuspendedFor=3d", .. server.NodeSettings];
        foreach (var (hours, posts) in new[] { (0, 1), (2, 2), (25, 3), (48, 4) })
        {
            var clock = new LaterClock(TimeSpan.FromHours(hours));
            endpoint.Answer = _ => hours < 48 ? 500 : 200;
            await using var node = await ApiNode.StartAsync(_folder, clock.AddTo, settings);
            await node.Services.GetRequiredService<MailSweep>().StopAsync(CancellationToken.None);
            if (hours == 0)
            {
                await SuspendAsync(node, "customer-1", endpoint, "engineer@customer.example.com");
            }

            var wake = node.Services.GetServices<IHostedService>().OfType<WakeSweep>().Single();
            await wake.RunOnceAsync(CancellationToken.None);
            await endpoint.CountAsync(posts);
            await ListedAsync(node, row => row.DueAt > clock.GetUtcNow() || row.Undelivered == 0, "the attempt is recorded");
            await SweepAsync(node, clock.Later + Minute);
        }

        Assert.True(endpoint.Has("hook", "first"));
        Assert.Equal(4, endpoint.All.Count);
        Assert.Contains("We will retry on", Assert.Single(await server.MailsAsync()).TextBody, StringComparison.Ordinal);
    }

    private async Task<ApiNode> StartAsync(EximServer server, bool isPostgreSql = false, params string[] settings)
    {
        string[] database = isPostgreSql
            ? [
                $"--Webhook:Persistence:Provider={DatabaseProvider.PostgreSql}",
                $"--Webhook:Persistence:ConnectionString={(await postgres.NewDatabaseAsync()).ConnectionString}"
            ]
            : [];
        var node = await ApiNode.StartAsync(
            _folder,
            [
                "--Webhook:Delivery:Interval=00:00:00.2", "--Webhook:Delivery:Retries=1", .. server.NodeSettings, .. database, .. settings,
            ]);
        // Stop the node's own sweep, which runs on the real clock.
        await node.Services.GetRequiredService<MailSweep>().StopAsync(CancellationToken.None);
        return node;
    }

    /// <summary>Creates a subscription, whose first event fails until it is suspended.</summary>
    private static async Task SuspendAsync(ApiNode node, string id, ScriptedEndpoint endpoint, string? contact)
    {
        await node.OkAsync(HttpMethod.Put, $"/v1/subscriptions/{id}", JsonSerializer.Serialize(new { callback_url = endpoint.Url, contact_email = contact }));
        await node.SendAsync(id, "first");
        await ListedAsync(node, row => row.Id == id && row.Phase == nameof(Phase.Suspended), $"{id} is suspended");
    }

    /// <summary>Waits until the subscription list, which lags slightly, has a matching row.</summary>
    private static Task ListedAsync(ApiNode node, Func<SubscriptionListRow, bool> isWanted, string what)
    {
        var search = new SubscriptionListSearch(node.Services.GetRequiredService<SubscriptionListTable>());
        return Eventually.TrueAsync(
            async () => (await search.PageAsync(new SubscriptionListFilter(null), after: null, before: null, 100)).Any(isWanted),
            $"{what}, and the list says so");
    }

    /// <summary>Runs one sweep with the clock advanced by <paramref name="later"/>.</summary>
    private async Task SweepAsync(ApiNode node, TimeSpan later, params object[] services)
    {
        using var sweep = SweepOf(node, out var clock, services);
        clock.Later = later;
        await sweep.RunOnceAsync(CancellationToken.None);
    }

    private static MetricCollector<long> CollectEmails(ApiNode node) =>
        new(node.Services.GetRequiredService<IMeterFactory>(), WebhookMeter.Name, "webhook.emails");

    /// <summary>The outcomes that were counted since the previous call.</summary>
    private static List<string> TakeOutcomes(MetricCollector<long> emails) =>
        [.. emails.GetMeasurementSnapshot(clear: true).Where(e => e.Value > 0).Select(e => $"{e.Tags["outcome"]}")];

    private MailSweep SweepOf(ApiNode node, out LaterClock clock, params object[] services) =>
        ActivatorUtilities.CreateInstance<MailSweep>(node.Services, [clock = new LaterClock(), _log, .. services]);

    private static void AssertLinkOpens(ApiNode node, MimeMessage mail, string id)
    {
        Assert.Contains($"href=\"https://webhooks.example.com/link#{TokenOf(mail)}\"", mail.HtmlBody, StringComparison.Ordinal);
        var (link, until) = Assert.NotNull(node.Services.GetRequiredService<CustomerLinks>().Decrypt(TokenOf(mail)));
        Assert.Equal(id, link.SubscriptionId);
        Assert.Equal(DateTimeOffset.UtcNow.AddDays(30), until, TimeSpan.FromHours(1));
    }

    private static string TokenOf(MimeMessage mail) =>
        mail.TextBody!.Split('\n').Single(line => line.StartsWith("https://webhooks.example.com/link#", StringComparison.Ordinal)).Trim().Split('#')[1];
}
