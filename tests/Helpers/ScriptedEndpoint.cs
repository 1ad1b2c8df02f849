using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Webhook.Tests;

/// <summary>An HTTP endpoint that returns scripted responses and records its requests. Each subscription has a path.</summary>
internal sealed class ScriptedEndpoint : LoopbackServer
{
    private readonly ConcurrentQueue<Received> _received = new();
    private readonly Lock _recording = new();

    /// <summary>How many 2xx responses each event got.</summary>
    private readonly ConcurrentDictionary<(string Subscription, string EventId), int> _delivered = new();

    private ScriptedEndpoint(Func<Received, Reply> answer, TimeSpan delay, IPAddress? address)
        : base(address: address)
    {
        Answer = answer;
        Routes.MapPost("/{subscription}", async (string subscription, HttpContext context) =>
        {
            using var body = new MemoryStream();
            await context.Request.Body.CopyToAsync(body);
            var received = new Received(
                subscription,
                context.Request.Headers["webhook-id"].ToString(),
                body.ToArray(),
                context.Request.Headers.ToDictionary(h => h.Key, h => h.Value.ToString(), StringComparer.OrdinalIgnoreCase));
            await Task.Delay(delay);
            var reply = Answer(received);
            if (reply == Reply.Never)
            {
                await Task.Delay(Timeout.Infinite, context.RequestAborted);
            }

            // A test that has seen a delivery counted must also find it in All.
            lock (_recording)
            {
                if (reply.IsDelivery)
                {
                    _delivered.AddOrUpdate((subscription, received.WebhookId), 1, (_, times) => times + 1);
                }

                _received.Enqueue(received with { IsDelivered = reply.IsDelivery });
            }

            context.Response.StatusCode = reply.Status;
            context.Response.Headers.RetryAfter = reply.RetryAfter;
            if (reply.Text.Length > 0)
            {
                await context.Response.WriteAsync(reply.Text);
            }
        });
    }

    public Func<Received, Reply> Answer { get; set; }

    /// <summary>Every POST that got a response, in the order of the responses.</summary>
    public IReadOnlyList<Received> All
    {
        get
        {
            lock (_recording)
            {
                return [.. _received];
            }
        }
    }

    /// <summary>For a test with one subscription, or where all may share a path.</summary>
    public string Url => UrlOf("hook");

    /// <summary>How many different events were delivered.</summary>
    public int Distinct => _delivered.Count;

    /// <summary>How many deliveries were repeated ones.</summary>
    public int Duplicates => _delivered.Values.Sum(times => times - 1);

    /// <summary>Starts an endpoint, which by default returns 200 immediately.</summary>
    public static Task<ScriptedEndpoint> StartAsync(
        Func<Received, Reply>? answer = null, TimeSpan delay = default, IPAddress? address = null) =>
        StartAsync(new ScriptedEndpoint(answer ?? (_ => StatusCodes.Status200OK), delay, address));

    public string UrlOf(string subscription) => $"{Address}/{subscription}";

    /// <summary>Waits until there were <paramref name="count"/> POSTs.</summary>
    public Task CountAsync(int count) => Eventually.TrueAsync(() => _received.Count >= count, $"{count} POSTs; there were {_received.Count}");

    public bool Has(string subscription, string eventId) => TimesOf(subscription, eventId) > 0;

    /// <summary>How often an event was delivered.</summary>
    public int TimesOf(string subscription, string eventId) => _delivered.GetValueOrDefault((subscription, eventId));

    /// <summary>The events of a subscription in the order of their first delivery.</summary>
    public IReadOnlyList<string> OrderOf(string subscription) =>
        [.. All.Where(r => r.IsDelivered && r.Subscription == subscription).Select(r => r.WebhookId).Distinct()];
}

/// <summary>One POST.</summary>
internal sealed record Received(string Subscription, string WebhookId, byte[] Body, IReadOnlyDictionary<string, string> Headers, bool IsDelivered = false);

/// <summary>A scripted response. A status code converts to it implicitly.</summary>
internal readonly record struct Reply(int Status, string Text = "", string? RetryAfter = null)
{
    /// <summary>The request hangs without a response.</summary>
    public static readonly Reply Never = new(0);

    public bool IsDelivery => Status is >= 200 and <= 299;

    public static implicit operator Reply(int status) => new(status);
}
