using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Webhook.Tests.Api;

/// <summary>Lists each route's response for an unknown and for a cancelled subscription. A new route needs a row.</summary>
public sealed class SubscriptionRouteTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private const string Prefix = "/v1/subscriptions/{id}";

    private const string NotFound = "404 subscription-not-found";
    private const string Cancelled = "409 subscription-cancelled";

    private const string Settings = """{"callback_url":"http://127.0.0.1:9/hook"}""";
    private const string Payload =
        """{"user":{"id":"1","name":"Ann"},"lesson":{"id":"1","title":"Safety"},"completed_at":"2026-01-01T00:00:00Z"}""";

    /// <summary>
    /// The rows run in order. The cancelled subscription has delivered <c>sent</c> (#1), and still holds <c>held-2</c> to
    /// <c>held-5</c> (#2 to #5).
    /// </summary>
    private static readonly Row[] Rows =
    [
        new("GET", "", null, NotFound, "200"),
        new("GET", "/attempts", null, NotFound, "200"),
        new("GET", "/attempts?failed=true", null, NotFound, "200"),
        new("GET", "/comparison", null, NotFound, "200"),
        new("GET", "/contact", null, NotFound, "200"),
        new("GET", "/events", null, NotFound, "200"),
        new("GET", "/events?state=all", null, NotFound, "200"),
        new("GET", "/events?state=all&search=ann", null, NotFound, "200"),
        new("GET", "/events?state=deferred", null, NotFound, "200"),
        new("GET", "/events?state=parked", null, NotFound, "200"),
        new("GET", "/events?state=filtered", null, NotFound, "200"),
        new("GET", "/events?state=delivered", null, NotFound, "200"),
        new("GET", "/events?state=delivered&after=100", null, NotFound, "200"),
        new("GET", "/events?state=delivered&search=%231", null, NotFound, "200"),
        new("GET", "/events/sent", null, NotFound, "200"),
        new("GET", "/events/held-2", null, NotFound, "200"),
        new("GET", "/events/%231", null, NotFound, "200"),
        new("GET", "/events/never-sent", null, NotFound, "404 event-not-found"),
        new("GET", "/rejections", null, NotFound, "200"),
        new("GET", "/rejections?unresolved=true", null, NotFound, "200"),
        new("GET", "/statement", null, NotFound, "200"),
        new("POST", "/events", Payload, NotFound, NotFound),
        new("POST", "/typed-events", Payload, NotFound, NotFound),
        new("POST", "/replay", """{"events":["sent"]}""", NotFound, Cancelled),
        new("POST", "/replay", """{"events":["held-2"]}""", NotFound, Cancelled),
        new("POST", "/replay", """{"events":["#1"]}""", NotFound, Cancelled),
        new("POST", "/replay", """{"events":["never-sent"]}""", NotFound, Cancelled),
        new("POST", "/replay", """{"all":true}""", NotFound, Cancelled),
        new("POST", "/replay", """{"since":"2020-01-01T00:00:00Z"}""", NotFound, Cancelled),
        new("POST", "/replay", """{"since":"2020-01-01T00:00:00Z","until":"2020-01-02T00:00:00Z"}""", NotFound, Cancelled),
        new("POST", "/replay", """{"since":"2020-01-01T00:00:00Z","only_filtered":true}""", NotFound, Cancelled),
        new("POST", "/replay", """{"since":"2020-01-01T00:00:00Z","dry_run":true}""", NotFound, "200"),
        new("GET", "/replays", null, NotFound, "200"),
        new("POST", "/replays/{replayId}/continue", null, NotFound, "404 replay-not-found"),
        new("DELETE", "/replays/{replayId}", null, NotFound, "404 replay-not-found"),
        new("POST", "/pause", null, NotFound, Cancelled),
        new("POST", "/resume", null, NotFound, Cancelled),
        new("POST", "/customer-pause", null, NotFound, Cancelled),
        new("DELETE", "/customer-pause", null, NotFound, Cancelled),
        new("POST", "/test", null, NotFound, Cancelled),
        new("POST", "/check", null, NotFound, Cancelled),
        new("POST", "/secret", null, NotFound, "409 conflict"),
        new("POST", "/secret/keep-previous", null, NotFound, "409 conflict"),
        new("POST", "/contact/verify", """{"email":"it@example.com"}""", NotFound, Cancelled),
        new("POST", "/validate", Settings, "204", "204"),
        new("POST", "/dry-run", Settings, "200", "200"),
        new("POST", "/check-export?fingerprint=fp-0123456789abcdef-0123456789abcdef", Settings, NotFound, "200"),
        new("POST", "/check-export?fingerprint=damaged", Settings, "422 invalid", "422 invalid"),
        new("POST", "/confirm", null, NotFound, "200"),
        new("POST", "/preview", """{"transformation":"user"}""", NotFound, "200"),
        new("POST", "/preview", """{"transformation":"user","event":"sent"}""", NotFound, "200"),
        new("POST", "/rejections/resolve", """{"events":["never-sent"]}""", NotFound, "200"),
        new("POST", "/rejections/resolve", """{"all":true}""", NotFound, "200"),
        new("DELETE", "/events/held-2", null, NotFound, "200"),
        new("DELETE", "/events/%233", null, NotFound, "200"),
        new("POST", "/drop", """{"events":["held-4"]}""", NotFound, "200"),
        new("POST", "/drop", """{"events":["#5"]}""", NotFound, "200"),
        new("POST", "/drop", """{"all":true}""", NotFound, "200"),
        new("POST", "/link", null, NotFound, "200"),
        new("DELETE", "/links", null, NotFound, "204"),
        new("POST", "/link", """{"invite":true}""", "200", "409 conflict"),
        new("DELETE", "", null, NotFound, "200"),
        new("POST", "/remove", null, NotFound, "200"),
        new("PUT", "?discard=false", Settings, "201", "201"),
    ];

    private readonly ApiNode _node = shared.Node;

    [Fact]
    public void Every_route_under_a_subscription_has_a_row()
    {
        var routes = (
            from route in _node.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()
            where route.RoutePattern.RawText!.StartsWith("/v1/subscriptions/{", StringComparison.Ordinal)
            select $"{route.Metadata.GetMetadata<HttpMethodMetadata>()!.HttpMethods[0]} {route.RoutePattern.RawText}").ToList();
        var listed = Rows.Select(
            row => $"{row.Method} {Prefix}{Regex.Replace(row.Path.Split('?')[0], "^/events/.+", "/events/{eventId}")}");

        Assert.Empty(routes.Except(listed));
        Assert.Empty(listed.Except(routes));
    }

    [Fact]
    public Task Every_route_responds_to_an_unknown_subscription_as_its_row_says() =>
        AssertRowsAsync("routes-unknown", row => row.IfUnknown);

    [Fact]
    public async Task Every_route_responds_to_a_cancelled_subscription_as_its_row_says()
    {
        const string id = "routes-cancelled";
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await _node.CreateAsync(id, endpoint.Url);
        await _node.SendAsync(id, "sent");
        await _node.AwaitAsync(id, view => view.GetProperty("delivered").GetInt32() == 1, "the event is delivered");
        await _node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/pause");
        for (var number = 2; number <= 5; number++)
        {
            await _node.SendAsync(id, $"held-{number}");
        }

        await _node.OkAsync(HttpMethod.Put, $"/v1/subscriptions/{id}", Settings);
        await _node.OkAsync(HttpMethod.Delete, $"/v1/subscriptions/{id}");

        await AssertRowsAsync(id, row => row.IfCancelled);
        Assert.Equal("sent", Assert.Single(endpoint.All).WebhookId);
    }

    private async Task AssertRowsAsync(string id, Func<Row, string> expected)
    {
        List<string> faults = [];
        foreach (var row in Rows)
        {
            var actual = await SendAsync(id, row);
            if (actual != expected(row))
            {
                faults.Add($"{row.Method} {Prefix}{row.Path} {row.Body} returned {actual}, expected {expected(row)}");
            }
        }

        Assert.True(faults.Count == 0, string.Join('\n', faults));
    }

    /// <summary>Returns the status code and, for an error, the last part of its type.</summary>
    private async Task<string> SendAsync(string id, Row row)
    {
        using var request = new HttpRequestMessage(new HttpMethod(row.Method), $"/v1/subscriptions/{id}{row.Path}");
        request.Content = row.Body is null ? null : new StringContent(row.Body, Encoding.UTF8, "application/json");
        request.Headers.Add("Idempotency-Key", "new-event");
        using var response = await _node.Http.SendAsync(request);
        if (response.IsSuccessStatusCode)
        {
            return $"{(int)response.StatusCode}";
        }

        var type = JsonElement.Parse(await response.Content.ReadAsStringAsync()).GetProperty("type").GetString()!;
        return $"{(int)response.StatusCode} {Regex.Match(type, "[a-z-]+$")}";
    }

    private sealed record Row(string Method, string Path, string? Body, string IfUnknown, string IfCancelled);
}
