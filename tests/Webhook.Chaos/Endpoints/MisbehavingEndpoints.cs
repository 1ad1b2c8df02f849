using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using Microsoft.AspNetCore.Http;
using Webhook.Chaos.Ledger;

namespace Webhook.Chaos.Endpoints;

/// <summary>The customers' endpoints: one path for each subscription. Every request is logged.</summary>
internal sealed class MisbehavingEndpoints : IAsyncDisposable
{
    private readonly Stopwatch _running = Stopwatch.StartNew();
    private readonly ConcurrentQueue<Arrival> _arrivals = new();
    private readonly ConcurrentDictionary<(string Subscription, string EventId), int> _attempts = new();
    private readonly ConcurrentDictionary<(string Subscription, string EventId), bool> _received = new();
    private EndpointServer _server = null!;
    private volatile bool _isRepaired;
    private volatile bool _isFaultActive;

    private MisbehavingEndpoints()
    {
    }

    /// <summary>All requests so far, in the order of their responses.</summary>
    public IReadOnlyCollection<Arrival> Arrivals => _arrivals;

    public static async Task<MisbehavingEndpoints> StartAsync(IPAddress address)
    {
        var endpoints = new MisbehavingEndpoints();
        endpoints._server = await EndpointServer.StartAsync(address, endpoints.RespondAsync);
        return endpoints;
    }

    public string UrlOf(string subscription) => _server.UrlOf(subscription);

    /// <summary>Whether a request for the event has arrived, even if it has no response yet.</summary>
    public bool WasAttempted(string subscription, string eventId) => _attempts.ContainsKey((subscription, eventId));

    public bool HasReceived(string subscription, string eventId) => _received.ContainsKey((subscription, eventId));

    /// <summary>The <see cref="Behaviour.Down"/> endpoints fail while a fault is active.</summary>
    public void SetFaultActive(bool isActive) => _isFaultActive = isActive;

    /// <summary>Makes all endpoints return 200 immediately.</summary>
    public void Repair() => _isRepaired = true;

    /// <summary>Writes the arrivals as tab-separated lines: time, subscription, event, status, milliseconds, caller, corruption.</summary>
    public Task SaveAsync(string file) => File.WriteAllLinesAsync(file, _arrivals.OrderBy(a => a.At).Select(a =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{a.At:O}\t{a.Subscription}\t{a.EventId}\t{a.Status}\t{a.Took.TotalMilliseconds:0}\t{a.Caller}\t{a.Corruption}")));

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    private async Task RespondAsync(string subscription, HttpContext context)
    {
        var at = DateTimeOffset.UtcNow;
        var start = Stopwatch.GetTimestamp();
        var eventId = context.Request.Headers["webhook-id"].ToString();
        var attempt = _attempts.AddOrUpdate((subscription, eventId), 1, (_, n) => n + 1);
        var (status, delay, retryAfter) = _isRepaired
            ? new Response(StatusCodes.Status200OK)
            : Behaviours.Respond(Behaviours.From(subscription), LedgerEntry.NumberOf(eventId), attempt, _running.Elapsed, _isFaultActive);
        string? corruption = null;
        try
        {
            using var body = new MemoryStream();
            await context.Request.Body.CopyToAsync(body, context.RequestAborted);
            corruption = PostIntegrityCheck.FindCorruption(subscription, name => context.Request.Headers[name].ToString(), body.ToArray());
            if (delay != TimeSpan.Zero)
            {
                await Task.Delay(delay, context.RequestAborted);
            }

            context.Response.StatusCode = status;
            context.Response.Headers.RetryAfter = retryAfter?.TotalSeconds.ToString(CultureInfo.InvariantCulture);
        }
        catch (Exception e) when (e is OperationCanceledException or IOException)
        {
            // The node disconnected, possibly in the middle of the body, so it gets no response.
            status = Behaviours.NoResponse;
        }

        var sentAt = long.TryParse(context.Request.Headers["webhook-timestamp"], CultureInfo.InvariantCulture, out var seconds)
            ? DateTimeOffset.FromUnixTimeSeconds(seconds)
            : at;
        var arrival = new Arrival(
            at, sentAt, subscription, eventId, status, Stopwatch.GetElapsedTime(start), $"{context.Connection.RemoteIpAddress}",
            corruption);
        _arrivals.Enqueue(arrival);
        if (arrival.Delivered)
        {
            _received[(subscription, eventId)] = true;
        }
    }
}
