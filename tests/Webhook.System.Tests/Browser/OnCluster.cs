namespace Webhook.Tests.Browser;

/// <summary>Base class that provides a browser window on the shared cluster, and a scripted endpoint.</summary>
public abstract class OnCluster(DashboardCluster cluster, Chromium chromium) : IClassFixture<Chromium>, IAsyncLifetime
{
    private protected DashboardCluster Cluster => cluster;

    private protected ScriptedEndpoint Endpoint { get; private set; } = null!;

    private protected Customers Customers { get; private set; } = null!;

    private protected BrowserWindow Window { get; private set; } = null!;

    public virtual async Task InitializeAsync()
    {
        Endpoint = await ScriptedEndpoint.StartAsync(Customers.AnswerOf);
        Customers = new Customers(cluster.Nodes[0]);
        Window = await OpenWindowAsync();
    }

    public async Task DisposeAsync()
    {
        await Window.DisposeAsync();
        await Endpoint.DisposeAsync();
    }

    private protected Task<BrowserWindow> OpenWindowAsync() => chromium.OpenAsync(cluster.Nodes[0].Setup.Url);
}
