using System.Net;
using Webhook.Delivery;
using Webhook.Domain;

namespace Webhook.Tests.Delivery;

/// <summary>SSRF attempts: callback URLs and DNS responses that point to this machine or its network.</summary>
public sealed class HostileAddressTests
{
    public static TheoryData<string> Urls() =>
    [
        "http://127.0.0.1/", "http://127.0.0.2/", "http://127.255.255.254/", "http://127.1/", "http://127.0.1/",
        "http://0x7f.1/", "http://0x7f.0x0.0x0.0x1/", "http://0x7f000001/", "http://0X7F000001/", "http://2130706433/",
        "http://017700000001/", "http://0177.0.0.1/", "http://0177.1/", "http://127.0x1/", "http://0/",
        "http://0.0.0.0/", "http://0x0/", "http://00000000/", "http://127.0.0.1./",
        "http://①②⑦.⓪.⓪.①/", "http://127。0。0。1/", "http://localhost/", "http://LOCALHOST/", "http://localhost./",
        "http://ⓛocalhost/", "http://[::1]/", "http://[0:0:0:0:0:0:0:1]/", "http://[::]/", "http://[::127.0.0.1]/",
        "http://[::ffff:127.0.0.1]/", "http://[::ffff:7f00:1]/", "http://[0:0:0:0:0:ffff:7f00:0001]/", "http://[::ffff:0:0]/",
        "http://[::ffff:169.254.169.254]/", "http://[64:ff9b::7f00:1]/", "http://[64:ff9b::127.0.0.1]/", "http://[64:ff9b:1::7f00:1]/",
        "http://[2002:7f00:1::]/", "http://[2002:a00:1::1]/", "http://[2001:0:7f00:1::]/", "http://[fe80::1]/", "http://[fe80::1%25lo]/",
        "http://[fc00::1]/", "http://[fd00:ec2::254]/", "http://[fec0::1]/", "http://[ff02::1]/", "http://[2001:db8::1]/",
        "http://169.254.169.254/latest/meta-data/", "http://2852039166/", "http://0xA9FEA9FE/", "http://10.0.0.1/", "http://172.31.255.254/",
        "http://192.168.0.1/", "http://100.100.100.200/", "http://192.0.0.192/", "http://192.0.2.1/", "http://198.18.0.1/",
        "http://224.0.0.1/", "http://240.0.0.1/", "http://255.255.255.255/",
    ];

    public static TheoryData<string> Answers() =>
    [
        "127.0.0.1", "127.1.2.3", "0.0.0.0", "10.1.2.3", "100.64.0.1", "169.254.169.254", "172.16.0.1", "192.168.1.1", "192.0.0.8", "198.19.255.254",
        "224.0.0.251", "250.1.1.1", "255.255.255.255", "::", "::1", "::127.0.0.1", "::ffff:127.0.0.1", "::ffff:10.0.0.1", "64:ff9b::a00:1",
        "2002:7f00:1::1", "2001:0:7f00:1::1", "fd12:3456::1", "fe80::1", "ff0e::1",
        "93.184.216.34 127.0.0.1", "127.0.0.1 93.184.216.34", "93.184.216.34 ::1", "2606:2800:220:1:248:1893:25c8:1946 169.254.169.254",
        "93.184.216.34 93.184.216.35 ::ffff:127.0.0.1",
    ];

    [Fact]
    public void At_least_sixty_hostile_cases_are_covered() => Assert.True(Urls().Count + Answers().Count >= 60);

    [Theory]
    [MemberData(nameof(Urls))]
    public async Task Hostile_URL_is_blocked_before_connecting(string url)
    {
        var dialler = new NoDialler();
        using var poster = Posting.Poster(dialler, new LocalNames(), "203.0.113.1");
        AssertBlocked(await poster.PostAsync(Posting.Request(new Uri(url)), CancellationToken.None), dialler);
    }

    [Theory]
    [MemberData(nameof(Answers))]
    public async Task Hostile_DNS_response_is_blocked_before_connecting(string answer)
    {
        var dialler = new NoDialler();
        using var poster = Posting.Poster(dialler, new ScriptedNames(answer.Split(' ').Select(IPAddress.Parse).ToArray()), "203.0.113.1");
        AssertBlocked(await poster.PostAsync(Posting.Request(new Uri("http://customer.test/")), CancellationToken.None), dialler);
    }

    [Fact]
    public async Task AllowedNetworks_allows_only_the_listed_addresses()
    {
        var dialler = new NoDialler();
        using var poster = Posting.Poster(dialler, new LocalNames(), "127.0.0.2/32");
        await poster.PostAsync(Posting.Request(new Uri("http://127.0.0.2/")), CancellationToken.None);
        var blocked = await poster.PostAsync(Posting.Request(new Uri("http://127.0.0.1/")), CancellationToken.None);
        Assert.Equal("Blocked: the address 127.0.0.1 is private or otherwise reserved; use an address that is reachable from the internet.", blocked.Error);
        Assert.Equal("127.0.0.2", Assert.Single(dialler.Dialled));
    }

    [Fact]
    public async Task A_proxy_of_the_system_is_not_used()
    {
        await using var proxy = new RawEndpoint("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
        await using var endpoint = new RawEndpoint("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
        var before = HttpClient.DefaultProxy;
        HttpClient.DefaultProxy = new ProxyFor(endpoint.Port, proxy.Url);
        try
        {
            Assert.Equal(Outcome.Delivered, (await Posting.PostAsync(endpoint.Url)).Outcome);
        }
        finally
        {
            HttpClient.DefaultProxy = before;
        }

        Assert.Equal((1, 0), (endpoint.Requests.Count, proxy.Connections));
    }

    [Theory]
    [InlineData("https://127.0.0.1/", true)]
    [InlineData("https://0x7f.1/", true)]
    [InlineData("https://2852039166/", true)]
    [InlineData("https://[::ffff:10.0.0.1]/", true)]
    [InlineData("https://api.localhost./", true)]
    [InlineData("https://xn--a\uFFFD.example/", true)]
    [InlineData("https://93.184.216.34/", false)]
    [InlineData("https://example.com/", false)]
    public void URL_that_can_only_fail_gets_a_warning(string url, bool foreseen) =>
        Assert.Equal(foreseen, new EgressPolicy([]).CheckUrl(new Uri(url), out _) is not null);

    private static void AssertBlocked(PostResult result, NoDialler dialler)
    {
        Assert.Equal((Outcome.Failed, null), (result.Outcome, result.Status));
        Assert.StartsWith("Blocked: ", result.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("Webhook:", result.Error, StringComparison.Ordinal);
        Assert.Contains("AllowedNetworks", OperatorHint.For(result.ErrorKind), StringComparison.Ordinal);
        Assert.Empty(dialler.Dialled);
    }

    [Fact]
    public async Task Stored_http_URL_is_blocked_once_AllowHttp_is_off()
    {
        var guard = new EgressPolicy(["127.0.0.0/8"], allowHttp: false);
        var url = new Uri("http://127.0.0.1:1/hook");
        using var poster = new WebhookHttpClient(
            new DeliveryOptions(), guard, new SystemNameResolver(new DeliveryOptions()), TestVault.Shared, TimeProvider.System);
        var result = await poster.PostAsync(Posting.Request(url, "secret"), CancellationToken.None);
        Assert.Equal((Outcome.Failed, "Blocked: plain http:// is not allowed; use https://."), (result.Outcome, result.Error));
        Assert.Equal("Every POST to this URL will fail: plain http:// is not allowed; use https://.", guard.CheckUrl(url, out _));
        Assert.Null(guard.CheckUrl(new Uri("https://127.0.0.1:1/hook"), out _));
    }

    /// <summary>Resolves localhost names, like a system resolver.</summary>
    private sealed class LocalNames : INameResolver
    {
        public Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancellation) => Task.FromResult(new[] { IPAddress.Loopback });
    }

    /// <summary>A system proxy for one port only, so that it does not affect tests running in parallel.</summary>
    private sealed class ProxyFor(int port, Uri proxy) : IWebProxy
    {
        public ICredentials? Credentials { get; set; }

        public Uri GetProxy(Uri destination) => proxy;

        public bool IsBypassed(Uri host) => host.Port != port;
    }
}
