using System.Net;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Webhook.Delivery;
using Webhook.Messages;
using Webhook.Tests.Delivery;

namespace Webhook.Tests.Api;

/// <summary>Verifies that delivery options take effect through the production wiring.</summary>
public sealed class DeliveryOptionTests
{
    private const string Id = "customer-1";
    private const int Events = 5;

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Timeout_aborts_a_slow_request()
    {
        using var released = new ManualResetEventSlim();
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => Held(released));
        await using var node = await ApiNode.StartAsync("--Webhook:Delivery:Timeout=00:00:00.3");
        await node.CreateAsync(Id, endpoint.Url);
        var report = await node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{Id}/test");
        released.Set();
        Assert.Equal("Failed", report.GetProperty("outcome").GetString());
        Assert.Contains("after 0.3 s", report.GetProperty("error").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Failed_delivery_is_retried_Retries_times_at_the_configured_Interval()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => StatusCodes.Status500InternalServerError);
        await using var node = await ApiNode.StartAsync("--Webhook:Delivery:Retries=1", "--Webhook:Delivery:Interval=00:00:00.5");
        await node.CreateAsync(Id, endpoint.Url);
        await node.SendAsync(Id, "event-1");
        await node.AwaitAsync(Id, v => v.GetProperty("phase").GetString() == "Suspended", "it is suspended");
        Assert.Equal(2, endpoint.All.Count);
        var attempts = (await node.GetAsync($"/v1/subscriptions/{Id}/attempts")).GetProperty("attempts");
        var starts = attempts.EnumerateArray().Select(a => a.GetProperty("started_at").GetDateTimeOffset()).Order().ToList();
        Assert.True(starts[1] - starts[0] >= TimeSpan.FromSeconds(0.5), $"the retry came after {starts[1] - starts[0]}");
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Without_QuickRetries_a_429_waits_for_the_first_regular_retry()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => StatusCodes.Status429TooManyRequests);
        await using var node = await ApiNode.StartAsync("--Webhook:Delivery:QuickRetries=false");
        await node.CreateAsync(Id, endpoint.Url);
        await node.SendAsync(Id, "event-1");
        await node.AwaitAsync(Id, v => v.GetProperty("phase").GetString() == "Waiting", "it is waiting");
        var retry = (await node.GetAsync($"/v1/subscriptions/{Id}")).GetProperty("retry");
        Assert.Equal((1, 1), (endpoint.All.Count, retry.GetProperty("number").GetInt32()));
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task AllowedNetworks_exempts_no_other_private_address()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var node = await ApiNode.StartAsync("--Webhook:Delivery:AllowedNetworks:0=127.0.0.2/31");
        await node.CreateAsync(Id, endpoint.Url);
        var report = await node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{Id}/test");
        Assert.Contains("Blocked", report.GetProperty("error").GetString(), StringComparison.Ordinal);
        Assert.Empty(endpoint.All);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task BlockedNetworks_reaches_the_policy_of_all_requests()
    {
        await using var node = await ApiNode.StartAsync("--Webhook:Delivery:BlockedNetworks:0=2600:1f18::/56");
        var policy = node.Services.GetRequiredService<EgressPolicy>();

        Assert.NotNull(policy.GetBlockReason(IPAddress.Parse("2600:1f18::1")));
        Assert.Null(policy.GetBlockReason(IPAddress.Parse("2600:1f19::1")));
    }

    [Theory]
    [InlineData("127.0.0.1")]
    [InlineData("customer.example", "--Webhook:Delivery:ProxyLooksUpNames=true")]
    [Trait("Category", "Gate")]
    public async Task Proxy_is_never_bypassed_and_gets_the_checked_address_by_default(string target, params string[] settings)
    {
        await using var proxy = new RawEndpoint("HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\n\r\n");
        await using var endpoint = new RawEndpoint("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
        await using var node = await ApiNode.StartAsync(
            folder: null, services => services.AddSingleton<INameResolver>(new ScriptedNames([IPAddress.Loopback])),
            [$"--Webhook:Delivery:Proxy=http://127.0.0.1:{proxy.Port}", .. settings]);
        await node.CreateAsync(Id, $"http://customer.example:{endpoint.Port}/hook");

        await node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{Id}/test");

        var request = Encoding.ASCII.GetString(Assert.Single(proxy.Requests));
        Assert.StartsWith($"CONNECT {target}:{endpoint.Port} ", request, StringComparison.Ordinal);
        Assert.Equal(0, endpoint.Connections);
    }

    [Theory]
    [InlineData(nameof(DeliveryOptions.MaxInFlightPerHost))]
    [InlineData(nameof(DeliveryOptions.MaxInFlightPerNode))]
    public async Task Concurrency_limits_cap_requests_in_flight_and_queue_the_rest(string cap)
    {
        using var released = new ManualResetEventSlim();
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => Held(released));
        await using var node = await ApiNode.StartAsync(folder: null, FreezeLimiterClock, $"--Webhook:Delivery:{cap}=2");
        await node.OkAsync(HttpMethod.Put, $"/v1/subscriptions/{Id}", JsonSerializer.Serialize(new { callback_url = endpoint.Url, max_in_flight = 8 }));
        await node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{Id}/pause");
        for (var i = 0; i < Events; i++)
        {
            // Use different learners, because one learner's events are delivered sequentially.
            var lesson = Lessons.Sample(Id, $"event-{i}") with { User = new User($"{i}", "Sample Sampleson", "") };
            await node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{Id}/events", Encoding.UTF8.GetString(LessonPayload.Render(lesson)), lesson.EventId);
        }

        var limiter = node.Services.GetRequiredService<DeliveryLimiter>();
        await node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{Id}/resume");
        await Eventually.TrueAsync(
            () => (limiter.InFlight, limiter.Waiting) == (2, Events - 2),
            $"two are in flight and the others wait; {limiter.InFlight} and {limiter.Waiting} are");
        released.Set();
        await endpoint.CountAsync(Events);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task A_node_that_is_behind_holds_requests_back_and_then_delivers_them()
    {
        var load = new FakeProcessorLoad { Backlog = 10_000 };
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => StatusCodes.Status200OK);
        await using var node = await ApiNode.StartAsync(folder: null, services => services.AddSingleton<IProcessorLoad>(load));
        await node.CreateAsync(Id, endpoint.Url);
        var payload = Encoding.UTF8.GetString(LessonPayload.Render(Lessons.Sample(Id, "event-1")));
        await node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{Id}/events", payload, "event-1");

        await Eventually.TrueAsync(() => load.IsAwaited, "the request is waiting for a processor");
        var limiter = node.Services.GetRequiredService<DeliveryLimiter>();
        Assert.Equal((0, 1), (limiter.InFlight, limiter.Waiting));

        load.ServeBacklog();
        await endpoint.CountAsync(1);
    }

    private static int Held(ManualResetEventSlim released)
    {
        released.Wait(TimeSpan.FromSeconds(30));
        return StatusCodes.Status200OK;
    }

    /// <summary>With a running clock, held requests count as slow after half a second, and more requests start.</summary>
    private static void FreezeLimiterClock(IServiceCollection services)
    {
        var create = services.Single(service => service.ServiceType == typeof(DeliveryLimiter)).ImplementationFactory!;
        services.AddSingleton(provider => (DeliveryLimiter)create(new FrozenClockServices(provider)));
    }

    private sealed class FrozenClockServices(IServiceProvider services) : IServiceProvider
    {
        public object? GetService(Type serviceType) =>
            serviceType == typeof(TimeProvider) ? new FakeTimeProvider() : services.GetService(serviceType);
    }
}
