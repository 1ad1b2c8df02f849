using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Hosting;
using Webhook.Delivery;
using Webhook.Domain;
using Webhook.Persistence;

namespace Webhook.Tests.Hosting;

/// <summary>A node that was frozen may have lost its shards, so its guard must reach all that writes or delivers.</summary>
public sealed class PauseGuardSetupTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private bool _wasPaused;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Node_starts_no_POST_after_a_pause()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var node = CreateNode();
        var queue = node.Services.GetRequiredService<IPostQueue>();
        await PostAsync(queue, endpoint, "before");

        _wasPaused = true;
        await PostAsync(queue, endpoint, "after");

        Assert.Equal(["before"], endpoint.All.Select(post => post.WebhookId));
    }

    [Fact]
    public async Task Node_runs_no_statement_after_a_pause()
    {
        await using var node = CreateNode();
        var database = node.Services.GetRequiredService<Database>();
        await database.ExecuteAsync("CREATE TABLE earlier (id INTEGER)", []);

        _wasPaused = true;

        await Assert.ThrowsAsync<InvalidOperationException>(() => database.ExecuteAsync("CREATE TABLE later (id INTEGER)", []));
    }

    private static Task PostAsync(IPostQueue queue, ScriptedEndpoint endpoint, string eventId)
    {
        var settings = new SubscriptionSettings(endpoint.Url, null, 1, null, null, DateTimeOffset.MaxValue);
        var request = new PostRequest(new Uri(endpoint.Url), settings, eventId, "{}"u8.ToArray(), false);
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        queue.Enqueue(request, DateTimeOffset.UtcNow, isAfterTimeout: false, _ => ended.SetResult());
        return ended.Task.WaitAsync(TimeSpan.FromSeconds(30));
    }

    private WebApplication CreateNode() => Node.Create(
        [
            $"--Webhook:Persistence:ConnectionString=Data Source={_folder.File}",
            "--Webhook:Delivery:AllowHttp=true",
            "--Webhook:Delivery:AllowedNetworks:0=127.0.0.0/8",
        ],
        replace: static _ => { },
        throwIfPaused: ThrowIfPaused);

    private void ThrowIfPaused()
    {
        if (_wasPaused)
        {
            throw new InvalidOperationException("The process was paused.");
        }
    }
}
