using System.Collections.Concurrent;

namespace Webhook.Cli.Demo;

/// <summary>A mock customer endpoint with one path per subscription. The demo script sets its responses.</summary>
internal sealed class DemoEndpoint : IAsyncDisposable
{
    private readonly WebApplication _app;
    private readonly ConcurrentDictionary<string, Func<HttpContext, Task<int>>> _responses = new(StringComparer.Ordinal);

    private DemoEndpoint(DemoLedger ledger)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Services.AddRoutingCore();
        _app = builder.Build();
        _app.MapPost("/webhooks/{subscription}", async context =>
        {
            var subscription = (string)context.Request.RouteValues["subscription"]!;
            var status = _responses.TryGetValue(subscription, out var respond) ? await respond(context) : StatusCodes.Status200OK;
            ledger.RecordPost(subscription, EventIdOf(context), status);
            context.Response.StatusCode = status;
        });
    }

    public static async Task<DemoEndpoint> StartAsync(DemoLedger ledger)
    {
        var endpoint = new DemoEndpoint(ledger);
        await endpoint._app.StartAsync();
        return endpoint;
    }

    public string UrlOf(string subscription) => $"{_app.Urls.Single()}/webhooks/{subscription}";

    /// <summary>Sets the function that maps an event id to the status code returned for the subscription's POSTs.</summary>
    public void RespondWith(string subscription, Func<string, int> statusFor) =>
        Handle(subscription, context => Task.FromResult(statusFor(EventIdOf(context))));

    /// <summary>Sets the function that handles the subscription's POSTs and returns their status code.</summary>
    public void Handle(string subscription, Func<HttpContext, Task<int>> handle) => _responses[subscription] = handle;

    public async ValueTask DisposeAsync()
    {
        await _app.StopAsync();
        await _app.DisposeAsync();
    }

    public static string EventIdOf(HttpContext context) => context.Request.Headers["webhook-id"].ToString();
}
