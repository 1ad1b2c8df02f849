namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>Announces a change that starts on the page, so that the results of earlier actions can be removed.</summary>
internal sealed class PageActions
{
    public event Action? Started;

    public void Start() => Started?.Invoke();
}
