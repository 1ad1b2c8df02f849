using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Webhook.Tests;

/// <summary>A real HTTP server on a free port of this machine. What it answers is added by the class that inherits from it.</summary>
internal abstract class LoopbackServer : IAsyncDisposable
{
    private readonly WebApplication _app;

    protected LoopbackServer(int port = 0, IPAddress? address = null)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddRoutingCore();
        builder.WebHost.UseKestrelCore().UseUrls($"http://{new IPEndPoint(address ?? IPAddress.Loopback, port)}");
        _app = builder.Build();
    }

    protected IEndpointRouteBuilder Routes => _app;

    /// <summary>Scheme, host and port.</summary>
    protected string Address => _app.Urls.Single();

    /// <summary>Ends it, without waiting for requests that are under way.</summary>
    public async ValueTask DisposeAsync()
    {
        await _app.StopAsync(new CancellationToken(canceled: true));
        await _app.DisposeAsync();
    }

    protected static async Task<T> StartAsync<T>(T server)
        where T : LoopbackServer
    {
        await server._app.StartAsync();
        return server;
    }
}
