using System.Collections.Concurrent;

namespace Webhook.Cli.Demo;

/// <summary>A mock customer endpoint with one path per subscription. The demo script sets its responses.</summary>
internal sealed class DemoEndpoint : IAsyncDisposable
{
    private readonly WebApplication _app;
    private readonly ConcurrentDictionary<string, Func<string, int>> _responses = new(StringComparer.Ordinal);

    private DemoEndpoint(DemoLedger ledger)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Services.AddRoutingCore();
        _app = builder.Build();
        _app.MapPost("/{subscription}", (string subscription, HttpContext context) =>
        {
            var eventId = context.Request.Headers["webhook-id"].ToString();
            var status = _responses.GetValueOrDefault(subscription, _ => StatusCodes.Status200OK)(eventId);
            ledger.Posted(subscription, eventId, status);
            context.Response.StatusCode = status;
            return Task.CompletedTask;
        });
    }

    public static async Task<DemoEndpoint> StartAsync(DemoLedger ledger)
    {
        var endpoint = new DemoEndpoint(ledger);
        await endpoint._app.StartAsync();
        return endpoint;
    }

    public string UrlOf(string subscription) =>
        $"{_app.Urls.Single()}/{subscription}";

    /// <summary>Sets the function that maps an event id to the status code returned for the subscription's POSTs.</summary>
    public void RespondWith(string subscription, Func<string, int> statusFor) => _responses[subscription] = statusFor;

    public async ValueTask DisposeAsync()
    {
        await _app.StopAsync();
        await _app.DisposeAsync();
    }
}
