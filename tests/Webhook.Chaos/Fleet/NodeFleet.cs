using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using Webhook.Chaos.Endpoints;
using Webhook.Chaos.Report;
using Webhook.Harness.Nodes;
using Webhook.Harness.Waiting;
using Webhook.Messages;

namespace Webhook.Chaos.Fleet;

/// <summary>The cluster's nodes, and API requests that any running node may serve.</summary>
internal sealed class NodeFleet : IAsyncDisposable
{
    public static readonly TimeSpan HealTimeout = TimeSpan.FromSeconds(150);

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(8);

    private readonly Progress _progress;
    private readonly CancellationTokenSource _stop = new();
    private Task _supervision = Task.CompletedTask;

    public NodeFleet(IEnumerable<NodeSetup> setups, NetworkNamespaces? network, Progress progress)
    {
        (_progress, Network) = (progress, network);
        Nodes = [.. setups.Select((setup, i) => new SupervisedNode(i, setup, progress))];
    }

    public IReadOnlyList<SupervisedNode> Nodes { get; }

    /// <summary>The nodes' namespaces; null if they run on loopback.</summary>
    public NetworkNamespaces? Network { get; }

    /// <summary>The node that joined first, which runs the shard coordinator.</summary>
    public SupervisedNode Oldest => Nodes.MinBy(n => n.JoinedAt ?? DateTimeOffset.MaxValue)!;

    public async Task StartAsync(CancellationToken cancellation)
    {
        foreach (var node in Nodes)
        {
            await node.StartAsync(untilReady: true, cancellation);
        }

        _supervision = Task.WhenAll(Nodes.Select(n => n.SuperviseAsync(_stop.Token)));
    }

    public Task CreateSubscriptionAsync(string id, string url, CancellationToken cancellation) => RequestAsync(
        () => new HttpRequestMessage(HttpMethod.Put, $"/v1/subscriptions/{id}")
        {
            Content = JsonContent.Create(new
            {
                callback_url = url,
                max_in_flight = Behaviours.MaxInFlight(id),
                authorization = PostIntegrityCheck.AuthorizationOf(id),
                secret = PostIntegrityCheck.SecretOf(id),
            }),
        },
        $"subscription {id} is created",
        cancellation);

    public Task SelectTypesAsync(string id, CancellationToken cancellation) => RequestAsync(
        () => new HttpRequestMessage(HttpMethod.Put, $"/v1/subscriptions/{id}")
        {
            Content = JsonContent.Create(new { event_types = PostIntegrityCheck.EventTypes }),
        },
        $"subscription {id} has a list of event types",
        cancellation);

    public async Task CreatePausedSubscriptionAsync(string id, string url, CancellationToken cancellation)
    {
        var (path, goal) = ($"/v1/subscriptions/{id}", $"subscription {id} is created and paused");
        await RequestAsync(
            () => new(HttpMethod.Put, path) { Content = JsonContent.Create(new { callback_url = url }) }, goal, cancellation);
        await RequestAsync(() => new(HttpMethod.Post, $"{path}/pause"), goal, cancellation);
    }

    /// <summary>Sends an event over HTTP until it is accepted.</summary>
    public Task SendAsync(LessonCompleted lesson, CancellationToken cancellation) => RequestAsync(
        () => new HttpRequestMessage(HttpMethod.Post, $"/v1/subscriptions/{lesson.SubscriptionId}/events")
        {
            Headers = { { "Idempotency-Key", lesson.EventId } },
            Content = new ByteArrayContent(LessonPayload.Render(lesson)) { Headers = { { "Content-Type", "application/json" } } },
        },
        $"an event for {lesson.SubscriptionId} is accepted",
        cancellation);

    /// <summary>Finds the node (<c>host:port</c>) of each subscription, omitting those that do not reply.</summary>
    public async Task<IReadOnlyDictionary<string, string>> PlacementAsync(IEnumerable<string> subscriptions, CancellationToken cancellation)
    {
        var found = new ConcurrentDictionary<string, string>();
        var options = new ParallelOptions { MaxDegreeOfParallelism = 8, CancellationToken = cancellation };
        await Parallel.ForEachAsync(subscriptions, options, async (id, token) =>
        {
            if (await TryGetAsync($"/v1/subscriptions/{id}", token) is { } view)
            {
                found[id] = view.GetProperty("node").GetString()!;
            }
        });
        return found;
    }

    /// <summary>Returns the first successful response; null if every node fails.</summary>
    public Task<JsonElement?> TryGetAsync(string path, CancellationToken cancellation) =>
        TryRequestAsync(() => new HttpRequestMessage(HttpMethod.Get, path), cancellation);

    /// <summary>Waits until every node is ready and sees all nodes as members. Returns that time, or null after a timeout.</summary>
    public async Task<DateTimeOffset?> HealedAsync(CancellationToken cancellation)
    {
        try
        {
            await Eventually.TrueAsync(
                async () => (await Task.WhenAll(Nodes.Select(n => IsHealedAsync(n, cancellation)))).All(healed => healed),
                () => "the cluster has healed",
                HealTimeout,
                cancellation);
            return DateTimeOffset.UtcNow;
        }
        catch (TimeoutException)
        {
            return null;
        }
    }

    public void LogMemory()
    {
        foreach (var node in Nodes.Where(n => n.Process.IsRunning))
        {
            _progress.Log($"{node.ContactPoint}: {node.Process.ResidentBytes / 1048576} MiB resident");
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _supervision;
        foreach (var node in Nodes)
        {
            node.Dispose();
        }

        _stop.Dispose();
    }

    private async Task<bool> IsHealedAsync(SupervisedNode node, CancellationToken cancellation) =>
        node.Process.IsRunning && await node.Process.IsReadyAsync(cancellation) && await node.Process.HasMembersAsync(Nodes.Count, cancellation);

    private Task RequestAsync(Func<HttpRequestMessage> createRequest, string goal, CancellationToken cancellation) =>
        Eventually.TrueAsync(async () => await TryRequestAsync(createRequest, cancellation) is not null, () => goal, HealTimeout, cancellation);

    private async Task<JsonElement?> TryRequestAsync(Func<HttpRequestMessage> createRequest, CancellationToken cancellation)
    {
        foreach (var node in Nodes.Where(n => n.Process.IsRunning))
        {
            try
            {
                using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
                timeout.CancelAfter(RequestTimeout);
                using var request = createRequest();
                using var response = await node.Process.Api.SendAsync(request, timeout.Token);
                if (response.StatusCode is HttpStatusCode.BadRequest or HttpStatusCode.UnprocessableEntity)
                {
                    throw new InvalidOperationException($"{request.RequestUri} was rejected: {await response.Content.ReadAsStringAsync(timeout.Token)}");
                }

                return await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>(timeout.Token);
            }
            catch (Exception e) when (e is HttpRequestException or OperationCanceledException or IOException)
            {
                cancellation.ThrowIfCancellationRequested();
            }
        }

        return null;
    }
}
