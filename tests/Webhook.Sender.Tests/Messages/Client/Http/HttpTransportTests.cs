using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Webhook.Messages;

namespace Webhook.Tests.Messages;

/// <summary>What proxies, firewalls and wrong options do to a sender over HTTP.</summary>
public sealed class HttpTransportTests
{
    private const string Id = "customer-1";
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);

    private readonly ConcurrentQueue<RenderedEvent> _arrived = new();
    private readonly FakeLogger<LessonEventSender> _log = new();

    [Theory]
    [InlineData(401, """{"type":"urn:webhook-actors:problem:key-needed","detail":"No."}""", "ApiKey")]
    [InlineData(403, """{"type":"urn:webhook-actors:problem:not-allowed","detail":"No."}""", "sender role")]
    [InlineData(404, """{"type":"urn:webhook-actors:problem:no-such-call"}""", "base URL")]
    [InlineData(404, "<html>ECHO</html>", "not from a node")]
    [InlineData(404, """{"type":"about:blank","detail":"ECHO"}""", "not from a node")]
    [InlineData(302, "", "Redirects")]
    [InlineData(502, "<html>ECHO</html>", "proxy")]
    [InlineData(200, "<html>ECHO</html>", "not from a node")]
    [InlineData(200, "", "not from a node")]
    [InlineData(200, "null", "not from a node")]
    [InlineData(200, """{"ok":true}""", "not from a node")]
    [InlineData(200, """{"receipts":[]}""", "not from a node")]
    [InlineData(200, """{"receipts":[null]}""", "not from a node")]
    [InlineData(200, """{"receipts":[{"subscription":"customer-1","event_id":"another","receipt":"accepted"}]}""", "not from a node")]
    [InlineData(200, """{"receipts":[{"subscription":"customer-1","event_id":"event-1","receipt":"queued"}]}""", "not from a node")]
    [InlineData(200, """{"receipts":[{"subscription":"customer-1","event_id":"event-1","receipt":"rejected"}]}""", "not from a node")]
    [InlineData(202, """{"receipts":[{"subscription":"customer-1","event_id":"event-1","receipt":"accepted"}]}""", "not from a node")]
    public async Task Wrong_response_is_logged_once_and_retried_and_is_neither_a_receipt_nor_a_checkpoint(int status, string response, string advice)
    {
        var requests = 0;
        await using var node = await HttpGatewayNode.StartAsync(Accept);
        node.Intercept = async (context, body) =>
        {
            if (context.Request.Path == "/v1/events" && Interlocked.Increment(ref requests) > 2)
            {
                return false;
            }

            (context.Response.StatusCode, context.Response.Headers.Location) = (status, "/v1/events");
            await context.Response.WriteAsync(response.Replace(
                "ECHO", $"{context.Request.Headers.Authorization} {body.Replace('"', ' ')}", StringComparison.Ordinal));
            return true;
        };
        await using var sender = Connect(node, firstWait: TimeSpan.FromMilliseconds(50));
        Assert.IsType<Accepted>(await sender.SendAsync(Lessons.Sample(Id, "event-1")).WaitAsync(WaitTimeout));
        Assert.NotEmpty(_arrived);
        var warning = Assert.Single(_log.Collector.GetSnapshot(), line => line.Message.StartsWith("Failed", StringComparison.Ordinal));
        Assert.Equal(LogLevel.Warning, warning.Level);
        Assert.Matches($"HTTP {status}.*{advice}", warning.Message);
        Assert.DoesNotMatch($"{HttpGatewayNode.Key}|Sampleson", warning.Message);

        await Assert.ThrowsAsync<CheckpointException>(() => sender.ReadCheckpointAsync("lessons", CancellationToken.None));
        await Assert.ThrowsAsync<CheckpointException>(
            () => sender.WriteCheckpointAsync("lessons", new Checkpoint(DateTimeOffset.UtcNow, "epoch"), CancellationToken.None));
    }

    [Fact]
    public async Task No_request_exceeds_the_100_KB_that_a_firewall_must_allow()
    {
        var sizes = new ConcurrentBag<int>();
        await using var node = await HttpGatewayNode.StartAsync(Accept);
        node.Intercept = (_, body) =>
        {
            sizes.Add(body.Length);
            return Task.FromResult(false);
        };
        await using var sender = Connect(node);
        var large = Lessons.Sample(Id, "event") with { Lesson = new Lesson("1", new string('a', 5_000)) };

        var sending = Enumerable.Range(0, 100).Select(i => sender.SendAsync(large with { EventId = $"event-{i}" }));
        await Task.WhenAll(sending).WaitAsync(WaitTimeout);

        Assert.InRange(sizes.Max(), 5_000, 100_000);
    }

    [Fact]
    public async Task Events_keep_their_order_through_failed_requests_and_a_small_body_limit()
    {
        var requests = 0;
        await using var node = await HttpGatewayNode.StartAsync(Accept);
        node.Intercept = (context, body) => Respond(context, Interlocked.Increment(ref requests) <= 2 ? 503 : body.Length > 8_000 ? 413 : null);
        await using var sender = Connect(node, firstWait: TimeSpan.FromMilliseconds(50));
        var ids = Enumerable.Range(0, 150).Select(i => $"event-{i}").ToList();
        await Task.WhenAll(ids.Select(id => sender.SendAsync(Lessons.Sample(Id, id)))).WaitAsync(WaitTimeout);
        Assert.Equal(ids, _arrived.Select(e => e.EventId).Distinct());
    }

    [Fact]
    public async Task Event_that_a_firewall_blocks_holds_up_only_its_own_subscription()
    {
        var isOpen = false;
        await using var node = await HttpGatewayNode.StartAsync(Accept);
        // Fail at first, so that all events meet in one request.
        node.Intercept = (context, body) => Respond(
            context, !Volatile.Read(ref isOpen) ? 503 : body.Contains("blocked", StringComparison.Ordinal) ? 403 : null);
        await using var sender = Connect(node, firstWait: TimeSpan.FromMilliseconds(50));
        var blocked = sender.SendAsync(Lessons.Sample("blocked", "event-1"));
        var others = Enumerable.Range(0, 100).Select(i => sender.SendAsync(Lessons.Sample($"customer-{i}", "event-1"))).ToList();
        Volatile.Write(ref isOpen, true);
        Assert.All(await Task.WhenAll(others).WaitAsync(WaitTimeout), receipt => Assert.IsType<Accepted>(receipt));
        Assert.False(blocked.IsCompleted);
        await Eventually.TrueAsync(
            () => _log.Collector.GetSnapshot()
                .Any(line => line.Message.Contains("event-1 of subscription blocked", StringComparison.Ordinal)),
            "the log names the event");
    }

    [Fact]
    public async Task Request_size_that_a_firewall_blocks_is_not_tried_again()
    {
        var blocked = 0;
        await using var node = await HttpGatewayNode.StartAsync(Accept);
        node.Intercept = (context, body) => Respond(context, body.Length > 8_192 && Interlocked.Increment(ref blocked) > 0 ? 403 : null);
        await using var sender = Connect(node);
        foreach (var subscription in new[] { "customer-1", "customer-2" })
        {
            await Task.WhenAll(Enumerable.Range(0, 300).Select(i => sender.SendAsync(Lessons.Sample(subscription, $"event-{i}")))).WaitAsync(WaitTimeout);
        }

        // Each blocked request halves the limit, which starts at 80 KB.
        Assert.InRange(blocked, 1, 4);
    }

    [Fact]
    public async Task Connection_that_a_firewall_resets_for_one_event_is_logged_while_other_events_are_accepted()
    {
        await using var node = await HttpGatewayNode.StartAsync(e => e.SubscriptionId == "blocked" ? null : Accept(e));
        await using var sender = Connect(node, firstWait: TimeSpan.FromMilliseconds(50));
        var blocked = sender.SendAsync(Lessons.Sample("blocked", "event-1"));
        using var timeout = new CancellationTokenSource(WaitTimeout);
        for (var i = 0; !_log.Collector.GetSnapshot().Any(line => line.Message.StartsWith("Failed", StringComparison.Ordinal)); i++)
        {
            Assert.IsType<Accepted>(await sender.SendAsync(Lessons.Sample($"customer-{i}", "event-1"), timeout.Token));
        }

        Assert.False(blocked.IsCompleted);
    }

    [Fact]
    public async Task Hanging_request_does_not_hold_up_other_subscriptions_and_its_late_receipt_is_not_reused()
    {
        var (isHanging, release) = (new TaskCompletionSource(), new TaskCompletionSource());
        await using var node = await HttpGatewayNode.StartAsync(e =>
            _arrived.Contains(e) ? new Duplicate(e.SubscriptionId, e.EventId) : Accept(e));
        node.Intercept = async (_, body) =>
        {
            if (body.Contains("slow", StringComparison.Ordinal) && isHanging.TrySetResult())
            {
                await release.Task;
            }

            return false;
        };
        await using var sender = Connect(node);
        using var cancel = new CancellationTokenSource();
        var slow = sender.SendAsync(Lessons.Sample("slow", "event-1"), cancel.Token);
        await isHanging.Task.WaitAsync(WaitTimeout);
        await sender.SendAsync(Lessons.Sample(Id, "event-1")).WaitAsync(WaitTimeout);
        Assert.False(slow.IsCompleted);

        // After a restore, an outbox cancels its sends and repeats them. A receipt from before that would hide the loss.
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => slow);
        var repeated = sender.SendAsync(Lessons.Sample("slow", "event-1"));
        release.SetResult();
        Assert.IsType<Duplicate>(await repeated.WaitAsync(WaitTimeout));
    }

    [Fact]
    public async Task Url_may_have_a_path_prefix_and_stray_spaces_and_overrides_the_remoting_options()
    {
        await using var node = await HttpGatewayNode.StartAsync(Accept);
        node.Intercept = (context, _) =>
        {
            context.Request.Path = context.Request.Path.StartsWithSegments("/webhooks", out var rest) ? rest : "/wrong";
            return Task.FromResult(false);
        };
        await using var sender = LessonEventSender.Connect(new LessonEventSenderOptions
        {
            Url = $" HTTP://127.0.0.1:{node.Port}/webhooks/ ",
            ApiKey = $"{HttpGatewayNode.Key}\r\n",
            // Remoting could not start with these options.
            ContactPoints = ["nonsense"],
            Port = node.Port,
        });
        Assert.IsType<Accepted>(await sender.SendAsync(Lessons.Sample(Id, "event-1")).WaitAsync(WaitTimeout));
    }

    [Theory]
    [InlineData("hush.example.com", null, "Url")]
    [InlineData("akka.tcp://hush@node-1:4053", null, "Url")]
    [InlineData("https://ann:hush@webhooks.example.com", null, "Url")]
    [InlineData("https://webhooks.example.com?key=hush", null, "Url")]
    [InlineData("https://webhooks.example.com", "Bearer hush", "ApiKey")]
    [InlineData("https://webhooks.example.com", "“hush”", "ApiKey")]
    [InlineData(" ", "hush", "Url")]
    public void Invalid_option_is_named_without_its_value(string url, string? apiKey, string option)
    {
        var error = Assert.Throws<ArgumentException>(
            () => LessonEventSender.Connect(new LessonEventSenderOptions { Url = url, ApiKey = apiKey }));
        Assert.Contains(option, error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("hush", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("http://webhooks.example.com", true)]
    [InlineData("http://localhost:8080", false)]
    [InlineData("https://webhooks.example.com", false)]
    public async Task Key_that_would_cross_a_network_unencrypted_causes_a_warning(string url, bool warns)
    {
        // Nothing is sent, so no connection is opened.
        await using var sender = LessonEventSender.Connect(new LessonEventSenderOptions { Url = url, ApiKey = "hush" }, _log);
        Assert.Equal(warns, _log.Collector.GetSnapshot().Any(line => line.Message.Contains("unencrypted", StringComparison.Ordinal)));
    }

    private static Task<bool> Respond(HttpContext context, int? status)
    {
        context.Response.StatusCode = status ?? 200;
        return Task.FromResult(status is not null);
    }

    private LessonEventSender Connect(HttpGatewayNode node, TimeSpan? firstWait = null)
    {
        var options = SenderTransport.Http.OptionsFor(node.Port);
        (options.FirstWait, options.DisposeTimeout) = (firstWait ?? options.FirstWait, TimeSpan.Zero);
        return LessonEventSender.Connect(options, _log);
    }

    private Accepted Accept(RenderedEvent rendered)
    {
        _arrived.Enqueue(rendered);
        return new Accepted(rendered.SubscriptionId, rendered.EventId);
    }
}
