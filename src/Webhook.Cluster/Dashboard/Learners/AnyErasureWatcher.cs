using Microsoft.AspNetCore.Components;
using Webhook.Cluster.Security;
using Webhook.Domain;

namespace Webhook.Cluster.Dashboard.Learners;

/// <summary>Reports erasures in any subscription. It reads the audit log, so that it keeps no subscription awake.</summary>
public sealed class AnyErasureWatcher : PollingPage
{
    /// <summary>When the parent began to read what it shows.</summary>
    [Parameter, EditorRequired]
    public DateTimeOffset Since { get; set; }

    /// <summary>Raised until the parent moves <see cref="Since"/> past the erasure.</summary>
    [Parameter, EditorRequired]
    public EventCallback OnErasure { get; set; }

    protected override TimeSpan Period => TimeSpan.FromSeconds(2);

    [Inject]
    private AuditTable Audit { get; set; } = null!;

    /// <summary>The timer is enough. The parent renders far more often.</summary>
    protected override Task OnParametersSetAsync() => Task.CompletedTask;

    protected override async Task<Action> ReadAsync(CancellationToken cancellation)
    {
        if (await Audit.HasChangeSinceAsync(AuditNames.EraseLearner, Since, cancellation))
        {
            await OnErasure.InvokeAsync();
        }

        return static () => { };
    }
}
