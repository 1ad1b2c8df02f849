using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Akka.Actor;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry.Metrics;
using Webhook.Cluster.Hosting;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Cluster.Subscriptions.Learners;
using Webhook.Messages;

namespace Webhook.Tests;

/// <summary>A node in this process, on a throw-away SQLite file. It has longer time limits than in production.</summary>
public sealed class ApiNode : IAsyncDisposable
{
    /// <summary>On a busy machine, searches, replays and erasures would otherwise return partial results.</summary>
    private static readonly TimeSpan TimeLimit = TimeSpan.FromMinutes(1);

    private readonly TempFolder? _ownFolder;
    private readonly WebApplication _node;

    private ApiNode(TempFolder? folder, Action<IServiceCollection> replace, string[] settings)
    {
        _ownFolder = folder is null ? new TempFolder() : null;
        _node = Node.Create(
        [
            "--Webhook:Http:Url=http://127.0.0.1:0",
            "--Webhook:Remoting:Port=0",
            $"--Webhook:Persistence:ConnectionString=Data Source={(folder ?? _ownFolder)!.File}",
            "--Logging:LogLevel:Default=Warning",
            .. settings,
        ], services => replace(AddTestLimits(services)));
    }

    public HttpClient Http { get; private set; } = new();

    public IServiceProvider Services => _node.Services;

    public ActorSystem System => _node.Services.GetRequiredService<ActorSystem>();

    /// <summary>The full remoting address, as in the member list.</summary>
    public string Address => Akka.Cluster.Cluster.Get(System).SelfAddress.ToString();

    public static Task<ApiNode> StartAsync(params string[] settings) => StartAsync(folder: null, settings);

    /// <summary>Starts a node on a folder that a later node can reuse, or on a temporary folder if that is null.</summary>
    public static Task<ApiNode> StartAsync(TempFolder? folder, params string[] settings) => StartAsync(folder, static _ => { }, settings);

    /// <summary>Starts a node in which the test's services replace the node's own.</summary>
    public static Task<ApiNode> StartAsync(TempFolder? folder, Action<IServiceCollection> replace, params string[] settings) =>
        LaunchAsync(folder, replace, ["--Webhook:Delivery:AllowHttp=true", "--Webhook:Delivery:AllowedNetworks:0=127.0.0.0/8", .. settings]);

    /// <summary>A node with the default settings, except for its ports and its file. It cannot deliver to the tests' endpoints.</summary>
    public static Task<ApiNode> StartWithDefaultsAsync(Action<IServiceCollection> replace) => LaunchAsync(folder: null, replace, []);

    private static async Task<ApiNode> LaunchAsync(TempFolder? folder, Action<IServiceCollection> replace, string[] settings)
    {
        var node = new ApiNode(folder, replace, settings);
        await node._node.StartAsync();
        node.Services.GetRequiredService<Replayer>().MaxWait = TimeLimit;
        node.Services.GetRequiredService<MissedEvents>().MaxWait = TimeLimit;
        node.Services.GetRequiredService<SearchLimiter>().Timeout = TimeLimit;
        var url = node._node.Urls.Single();
        node.Http = new HttpClient { BaseAddress = new Uri(url) };
        await Eventually.TrueAsync(
            async () =>
            {
                using var ready = await node.Http.GetAsync(new Uri("/healthz/ready", UriKind.Relative));
                return ready.StatusCode == HttpStatusCode.OK;
            },
            "the node is ready",
            seconds: 60);
        return node;
    }

    private static IServiceCollection AddTestLimits(IServiceCollection services) => services
        .AddSingleton(s => ActivatorUtilities.CreateInstance<LearnerFinder>(s, TimeLimit))
        .AddSingleton(s => ActivatorUtilities.CreateInstance<LearnerErasure>(s, TimeLimit))
        // Each node preallocates 2,000 series per metric by default, also for the other nodes' meters in this process.
        .ConfigureOpenTelemetryMeterProvider(
            metrics => metrics.AddView("*", new MetricStreamConfiguration { CardinalityLimit = 200 }));

    /// <summary>Sends a request, and returns the response's status and JSON.</summary>
    public async Task<(HttpStatusCode Status, JsonElement Body)> CallAsync(
        HttpMethod method, string path, string? json = null, string? idempotencyKey = null, string contentType = "application/json")
    {
        using var request = new HttpRequestMessage(method, path);
        if (json is not null)
        {
            request.Content = new ByteArrayContent(Encoding.UTF8.GetBytes(json));
            request.Content.Headers.ContentType = new MediaTypeHeaderValue(contentType);
        }

        if (idempotencyKey is not null)
        {
            request.Headers.TryAddWithoutValidation("Idempotency-Key", idempotencyKey);
        }

        using var response = await Http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        return (response.StatusCode, text.Length == 0 ? default : JsonSerializer.Deserialize<JsonElement>(text));
    }

    public async Task<JsonElement> OkAsync(HttpMethod method, string path, string? json = null, string? idempotencyKey = null)
    {
        var (status, body) = await CallAsync(method, path, json, idempotencyKey);
        Assert.True((int)status is >= 200 and <= 299, $"{method} {path}: {status} {body}");
        return body;
    }

    public Task<JsonElement> GetAsync(string path) => OkAsync(HttpMethod.Get, path);

    public Task<JsonElement> CreateAsync(string id, string callbackUrl) =>
        OkAsync(HttpMethod.Put, $"/v1/subscriptions/{id}", JsonSerializer.Serialize(new { callback_url = callbackUrl }));

    public Task<JsonElement> SendAsync(string id, string eventId) =>
        OkAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/events", Encoding.UTF8.GetString(LessonPayload.Render(Lessons.Sample(id, eventId))), eventId);

    /// <summary>Waits until the subscription's view satisfies <paramref name="condition"/>.</summary>
    public async Task<JsonElement> AwaitAsync(string id, Func<JsonElement, bool> condition, string what)
    {
        JsonElement view = default;
        await Eventually.TrueAsync(
            async () => condition(view = await GetAsync($"/v1/subscriptions/{id}")), () => $"{what}: {view}");
        return view;
    }

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await _node.StopAndReleaseAsync();
        _ownFolder?.Dispose();
    }
}

/// <summary>One node for the tests of many classes: each uses subscriptions of its own.</summary>
public sealed class SharedNode : IAsyncLifetime
{
    private static readonly Lazy<Task<ApiNode>> Shared =
        TestRun.Share(() => ApiNode.StartAsync("--Webhook:Delivery:Interval=00:00:01", "--Webhook:Delivery:OutboxLimit=5"));

    public ApiNode Node { get; private set; } = null!;

    public async Task InitializeAsync() => Node = await Shared.Value;

    public Task DisposeAsync() => Task.CompletedTask;
}
