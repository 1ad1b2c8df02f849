using System.Text.Json;

namespace Webhook.Cli.Demo;

/// <summary>A scenario that the demo plays.</summary>
internal interface IDemoScript
{
    Task RunAsync(CancellationToken cancellation);

    /// <summary>Prints the result, and returns every difference from the expected outcome.</summary>
    IReadOnlyList<string> Report();
}

/// <summary>Everything that a scenario runs on.</summary>
internal sealed record DemoStage(DemoCluster Cluster, DemoEndpoint Endpoint, DemoSender Sender, DemoLedger Ledger, DemoLog Log)
{
    public const string Authorization = "Bearer sample-token";

    private readonly HashSet<string> _subscribed = [];

    /// <summary>Creates the subscriptions that do not exist yet, one at a time, which spreads their shards evenly.</summary>
    public async Task SubscribeAsync(IEnumerable<string> ids, CancellationToken cancellation)
    {
        foreach (var id in ids.Where(_subscribed.Add))
        {
            var settings = new
            {
                callback_url = Endpoint.UrlOf(id),
                authorization = Authorization,
                secret = $"whsec_{Convert.ToBase64String("sample-signing-secret-of-the-demo"u8)}",
            };
            await Cluster.RequestAsync(api => api.PutAsync(ApiPath.ForSubscription(id), settings), cancellation);
        }
    }

    public Task<JsonElement> GetAsync(string id, CancellationToken cancellation) =>
        Cluster.RequestAsync(api => api.GetAsync(ApiPath.ForSubscription(id)), cancellation);

    public Task<JsonElement> PostAsync(string id, string action, object? body, CancellationToken cancellation) =>
        Cluster.RequestAsync(api => api.PostAsync($"{ApiPath.ForSubscription(id)}/{action}", body), cancellation);
}

/// <summary>The demo cannot continue.</summary>
internal sealed class DemoException(string message) : Exception(message);
