using Microsoft.AspNetCore.Components;
using Webhook.Cluster.Actors;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>Reports a subscription's erasures, since erasing delivered events changes none of its counters.</summary>
public sealed class ErasureWatcher : PollingPage
{
    private long? _reported;

    [Parameter, EditorRequired]
    public string Subscription { get; set; } = "";

    /// <summary>Also raised once for an earlier erasure, which may have overtaken the parent's first read.</summary>
    [Parameter, EditorRequired]
    public EventCallback OnErasure { get; set; }

    [Inject]
    private SubscriptionClient Client { get; set; } = null!;

    /// <summary>The timer is enough. The parent renders far more often.</summary>
    protected override Task OnParametersSetAsync() => Task.CompletedTask;

    protected override async Task<Action> ReadAsync(CancellationToken cancellation)
    {
        var erasure = (await Client.AskAsync(new GetGenerationStart(Subscription), cancellation)).Value?.FinishedErasure;
        if (erasure is not null && erasure != _reported)
        {
            _reported = erasure;
            await OnErasure.InvokeAsync();
        }

        return static () => { };
    }
}
