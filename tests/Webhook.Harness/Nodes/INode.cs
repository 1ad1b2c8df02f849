using System.Diagnostics;
using System.Net;
using System.Text;
using System.Text.Json;

namespace Webhook.Harness.Nodes;

/// <summary>A node that tests call: a process, or a part of this one.</summary>
public interface INode
{
    /// <summary>What it is started with.</summary>
    NodeSetup Setup { get; }

    /// <summary>A client of its HTTP interface.</summary>
    HttpClient Api { get; }

    /// <summary>The last lines that the node printed.</summary>
    string Output { get; }
}

/// <summary>Calls of a node's HTTP interface.</summary>
public static class NodeCalls
{
    /// <summary>Whether it says that it can take events now.</summary>
    public static async Task<bool> IsReadyAsync(this INode node, CancellationToken cancellation = default)
    {
        try
        {
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            timeout.CancelAfter(TimeSpan.FromSeconds(5));
            using var answer = await node.Api.GetAsync(new Uri("/healthz/ready", UriKind.Relative), timeout.Token);
            return answer.StatusCode == HttpStatusCode.OK;
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            return false;
        }
    }

    /// <summary>Whether the node sees exactly this many members, all of them Up and reachable.</summary>
    public static async Task<bool> HasMembersAsync(this INode node, int count, CancellationToken cancellation = default)
    {
        try
        {
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            timeout.CancelAfter(TimeSpan.FromSeconds(8));
            // Without the regions, whose statistics wait for a node that is gone.
            var members = (await node.Api.GetFromJsonAsync<JsonElement>("/v1/cluster?regions=false", timeout.Token))
                .GetProperty("members").EnumerateArray()
                .ToList();
            return members.Count == count && members.TrueForAll(m => m.GetProperty("status").GetString() == "Up" && m.GetProperty("reachable").GetBoolean());
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException or IOException)
        {
            cancellation.ThrowIfCancellationRequested();
            return false;
        }
    }

    /// <summary>Whether this many nodes can be given shards. A node's region registers a moment after the node is ready.</summary>
    public static async Task<bool> HasRegionsAsync(this INode node, int count)
    {
        var regions = (await node.Api.GetFromJsonAsync<JsonElement>("/v1/cluster")).GetProperty("regions");
        return regions.ValueKind == JsonValueKind.Array && regions.GetArrayLength() == count;
    }

    /// <summary>Creates or changes a subscription, and retries for a minute after a 503.</summary>
    /// <exception cref="InvalidOperationException">The node rejected the request. The message has its response.</exception>
    public static Task CreateSubscriptionAsync(
        this INode node, string id, string callbackUrl, int maxInFlight = 1,
        string? authorization = null, string? secret = null) =>
        node.PutSubscriptionAsync(id, new { callback_url = callbackUrl, max_in_flight = maxInFlight, authorization, secret });

    /// <summary>Like <see cref="CreateSubscriptionAsync"/>, with any JSON body.</summary>
    public static Task PutSubscriptionAsync(this INode node, string id, object body) =>
        UntilTakenAsync(() => node.Api.PutAsJsonAsync($"/v1/subscriptions/{id}", body));

    /// <summary>Reads a subscription, and retries for a minute after a 503.</summary>
    /// <exception cref="InvalidOperationException">The node rejected the request. The message has its response.</exception>
    public static async Task<JsonElement> ReadSubscriptionAsync(this INode node, string id)
    {
        var text = await UntilTakenAsync(() => node.Api.GetAsync(new Uri($"/v1/subscriptions/{id}", UriKind.Relative)));
        return JsonSerializer.Deserialize<JsonElement>(text);
    }

    /// <summary>Sends a command such as <c>resume</c>, and retries for a minute after a 503, as during a rebalance.</summary>
    /// <exception cref="InvalidOperationException">The node rejected the command.</exception>
    public static Task CommandAsync(this INode node, string id, string command) =>
        UntilTakenAsync(() => node.Api.PostAsync(new Uri($"/v1/subscriptions/{id}/{command}", UriKind.Relative), null));

    /// <summary>Sends a small event once, and returns the response.</summary>
    public static async Task<HttpResponseMessage> HandOverAsync(this INode node, string subscription, string eventId)
    {
        const string Body =
            """{"user":{"id":"1","name":"Sample Sampleson","email":""},"lesson":{"id":"1000","title":"A Sample Lesson"},"completed_at":"2015-04-28T14:36:24Z"}""";
        using var request = new HttpRequestMessage(HttpMethod.Post, $"/v1/subscriptions/{subscription}/events")
        {
            Content = new StringContent(Body, Encoding.UTF8, "application/json"),
        };
        request.Headers.Add("Idempotency-Key", eventId);
        return await node.Api.SendAsync(request);
    }

    /// <summary>Sends a small event, and retries for a minute after a 503, as a sender would.</summary>
    /// <exception cref="InvalidOperationException">The node rejected the request. The message has its response.</exception>
    public static Task HandOverUntilAcceptedAsync(this INode node, string subscription, string eventId) =>
        UntilTakenAsync(() => node.HandOverAsync(subscription, eventId));

    private static async Task<string> UntilTakenAsync(Func<Task<HttpResponseMessage>> call)
    {
        for (var begin = Stopwatch.GetTimestamp(); ;)
        {
            using var answer = await call();
            var text = await answer.Content.ReadAsStringAsync();
            if (answer.IsSuccessStatusCode)
            {
                return text;
            }

            if (answer.StatusCode != HttpStatusCode.ServiceUnavailable || Stopwatch.GetElapsedTime(begin) > TimeSpan.FromMinutes(1))
            {
                throw new InvalidOperationException($"{(int)answer.StatusCode}: {text}");
            }

            await Task.Delay(TimeSpan.FromSeconds(1));
        }
    }
}
