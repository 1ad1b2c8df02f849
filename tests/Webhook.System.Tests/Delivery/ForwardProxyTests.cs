using System.Net;
using System.Text;
using Webhook.Delivery;
using Webhook.Domain;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Delivery;

/// <summary>Deliveries through a forward proxy.</summary>
public sealed class ForwardProxyTests
{
    private const string Thanks = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n";

    [Fact]
    [Trait("Category", "Gate")]
    public async Task The_endpoint_gets_the_same_bytes_and_the_proxy_the_address_that_was_checked()
    {
        await using var proxy = await ProxyServer.StartForwardAsync();
        await using var endpoint = new RawEndpoint(Thanks);
        var named = new Uri($"http://customer.example:{endpoint.Port}/hook");

        Assert.Equal(
            Outcome.Delivered, (await PostAsync(named, new DeliveryOptions(), new ScriptedNames([IPAddress.Loopback]))).Outcome);
        var proxied = new DeliveryOptions { Proxy = $"127.0.0.1:{proxy.Port}" };
        Assert.Equal(Outcome.Delivered, (await PostAsync(named, proxied, new ScriptedNames([IPAddress.Loopback]))).Outcome);

        Assert.Equal(2, endpoint.Requests.Count);
        Assert.Equal(Encoding.UTF8.GetString(endpoint.Requests[0]), Encoding.UTF8.GetString(endpoint.Requests[1]));
        Assert.Matches($"Request.*CONNECT 127.0.0.1:{endpoint.Port} ", proxy.Log);
        Assert.DoesNotContain("customer.example", proxy.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task TLS_goes_through_to_the_endpoint_whose_certificate_is_checked()
    {
        await using var proxy = await ProxyServer.StartForwardAsync();
        await using var endpoint = await TlsEndpoint.StartAsync();

        var result = await PostAsync(endpoint.Url, new DeliveryOptions { Proxy = $"127.0.0.1:{proxy.Port}" });

        Assert.StartsWith("TLS certificate ", result.Error, StringComparison.Ordinal);
        Assert.Contains($"CONNECT 127.0.0.1:{endpoint.Url.Port} ", proxy.Log, StringComparison.Ordinal);
        Assert.Equal(0, endpoint.Requests);
    }

    [Theory]
    [InlineData("http://10.1.2.3/hook", false)]
    [InlineData("http://customer.example/hook", false)]
    [InlineData("http://10.1.2.3/hook", true)]
    [InlineData("http://localhost/hook", true)]
    public async Task Blocked_address_is_never_sent_to_the_proxy(string url, bool proxyLooksUpNames)
    {
        await using var proxy = await ProxyServer.StartForwardAsync();
        var options = new DeliveryOptions { Proxy = $"127.0.0.1:{proxy.Port}", ProxyLooksUpNames = proxyLooksUpNames };

        var result = await PostAsync(new Uri(url), options, new ScriptedNames([IPAddress.Parse("10.1.2.3")]));

        Assert.StartsWith("Blocked: the address 10.1.2.3 is private", result.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("Request", proxy.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_proxy_that_looks_up_names_gets_the_name()
    {
        await using var proxy = await ProxyServer.StartForwardAsync();

        var result = await PostAsync(
            new Uri("http://customer.invalid/hook"), new DeliveryOptions { Proxy = $"127.0.0.1:{proxy.Port}", ProxyLooksUpNames = true }, new ScriptedNames());

        Assert.Contains("CONNECT customer.invalid:80 ", proxy.Log, StringComparison.Ordinal);
        Assert.StartsWith("Proxy could not reach the endpoint (HTTP 5", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("127.0.0.1", false, "IP address 127.0.0.1")]
    [InlineData("::1", false, "IP address [::1]")]
    [InlineData("127.0.0.1", true, "this host")]
    public async Task A_denial_says_whether_the_proxy_was_given_an_IP_address(string address, bool looksUpNames, string target)
    {
        await using var proxy = await ProxyServer.StartForwardAsync(rules: "ConnectPort 443");
        await using var endpoint = new RawEndpoint(Thanks);
        var options = new DeliveryOptions { Proxy = $"127.0.0.1:{proxy.Port}", ProxyLooksUpNames = looksUpNames };
        var url = new Uri($"http://customer.invalid:{endpoint.Port}/hook");

        var result = await PostAsync(url, options, new ScriptedNames([IPAddress.Parse(address)]), address);

        Assert.StartsWith("Proxy denied", result.Error, StringComparison.Ordinal);
        Assert.Contains(target, result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Credentials_are_sent_and_never_shown()
    {
        await using var proxy = await ProxyServer.StartForwardAsync("node s3cret.word");
        await using var endpoint = new RawEndpoint(Thanks);

        Assert.Equal(
            Outcome.Delivered,
            (await PostAsync(endpoint.Url, new DeliveryOptions { Proxy = $"http://node:s3cret%2Eword@127.0.0.1:{proxy.Port}" }))
                .Outcome);
        var refused = await PostAsync(endpoint.Url, new DeliveryOptions { Proxy = $"http://node:guessed@127.0.0.1:{proxy.Port}" });

        Assert.Equal(Outcome.Failed, refused.Outcome);
        Assert.StartsWith("Proxy authentication failed (HTTP 4", refused.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("guessed", refused.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Unreachable_proxy_is_not_blamed_on_the_endpoint()
    {
        var result = await PostAsync(new Uri("http://127.0.0.1:1/hook"), new DeliveryOptions { Proxy = $"127.0.0.1:{Ports.Free()}" });

        Assert.Equal("Proxy unreachable (ConnectionRefused). This service cannot connect to its outbound proxy.", result.Error);
        Assert.False(result.Reached);
    }

    [Theory]
    [InlineData("http://proxy.example.com:3128", true)]
    [InlineData("proxy.example.com:3128", true)]
    [InlineData("http://name:word@[::1]:3128/", true)]
    [InlineData("https://proxy.example.com", false)]
    [InlineData("socks5://proxy.example.com", false)]
    [InlineData("http://proxy.example.com/path", false)]
    [InlineData("http://", false)]
    public void Only_HTTP_proxy_URLs_are_accepted(string text, bool isTaken) => Assert.Equal(isTaken, ForwardProxy.Parse(text) is not null);

    private static async Task<PostResult> PostAsync(Uri url, DeliveryOptions options, INameResolver? names = null, params string[] allowed)
    {
        using var client = Posting.Poster(options, names ?? new SystemNameResolver(options), allowed.Length > 0 ? allowed : ["127.0.0.0/8"]);
        return await client.PostAsync(Posting.Request(url), CancellationToken.None).WaitAsync(TimeSpan.FromSeconds(30));
    }
}
