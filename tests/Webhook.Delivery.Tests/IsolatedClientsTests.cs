using Webhook.Delivery;
using Webhook.Domain;

namespace Webhook.Tests.Delivery;

public sealed class IsolatedClientsTests
{
    [Fact]
    public async Task Least_recently_used_client_is_evicted_and_disposed_after_its_last_request()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        var options = new DeliveryOptions();
        var connector = new EndpointConnector(new EgressPolicy(["127.0.0.0/8"]), new SystemNameResolver(options), proxy: null);
        using var clients = new IsolatedClients(
            2,
            (_, _) => new EndpointClient(options, connector, new IdleConnections(1), null, TestVault.Shared, TimeProvider.System));
        var (a, inFlight) = (Use("a"), clients.Rent("b", TlsSettings.None));
        Assert.Same(a, Use("a"));

        Use("c");

        Assert.Same(a, Use("a"));
        Assert.NotSame(inFlight.Client, Use("b"));
        await SendAsync();
        inFlight.Dispose();
        await Assert.ThrowsAsync<ObjectDisposedException>(SendAsync);

        EndpointClient Use(string id)
        {
            using var entry = clients.Rent(id, TlsSettings.None);
            return entry.Client;
        }

        async Task SendAsync()
        {
            using var deadline = new CancellationTokenSource();
            using var message = new PostMessage(new Uri(endpoint.Url), new HttpExchange(deadline, options.Timeout, TimeProvider.System));
            using var response = await inFlight.Client.Pooled.SendAsync(message, deadline.Token);
        }
    }
}
