using System.Net;
using System.Net.Sockets;
using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;
using Webhook.Messages;
using Webhook.Tests.Packaging;

namespace Webhook.Tests.Clustering;

/// <summary>The Kubernetes manifest's nodes, where machines and names have only IPv6 addresses.</summary>
/// <remarks>These tests run alone, because Chromium aborts its requests whenever the machine gets a new address.</remarks>
[Collection(nameof(WholeProcess))]
public sealed class IPv6Tests : IAsyncLifetime, IDisposable
{
    private const string Key = "an-operator-key-for-these-tests";

    private static readonly Dictionary<string, string> OnlyListensOnIPv6 = new() { ["Webhook__Remoting__HostName"] = "::" };

    private readonly TempFolder _volumes = new();
    private readonly List<IPv6Network.Machine> _pods = [];
    private IPv6Network _network = null!;
    private IPv6Network.Machine _service = null!;
    private PostgresServer _database = null!;

    public async Task InitializeAsync()
    {
        _network = await IPv6Network.CreateAsync();
        for (var ordinal = 0; ordinal < 3; ordinal++)
        {
            _pods.Add(await _network.AddAsync($"webhook-{ordinal}.webhook.{Manifest.Namespace}.svc.cluster.local"));
        }

        _service = await _network.AddAsync("lessons-1");
        await _network.AddNameAsync("db", _network.Host);
        _database = await PostgresServer.StartNewAsync(_network.Host);
    }

    public async Task DisposeAsync()
    {
        await _database.DisposeAsync();
        await _network.DisposeAsync();
    }

    public void Dispose() => _volumes.Dispose();

    [Fact]
    public async Task Cluster_delivers_every_event_through_a_crash_and_a_rolling_restart()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync(address: _network.Host);
        using var first = CreatePod(0, Manifest.ReadIPv6Settings());
        using var second = CreatePod(1, Manifest.ReadIPv6Settings());
        using var third = CreatePod(2, Manifest.ReadIPv6Settings());
        NodeProcess[] nodes = [first, second, third];
        await Task.WhenAll(nodes.Select(node => node.StartAsync()));
        await CreateSubscriptionsAsync(first, endpoint);
        using var sender = new RemoteSender(_service.Launcher, SenderOptions(resolveToIPv6: true));
        await sender.AwaitReceiptsAsync();

        first.Kill();
        await Eventually.TrueAsync(() => second.HasMembersAsync(2), "the killed node is removed", seconds: 90);
        await sender.AwaitReceiptsAsync();
        await first.StartAsync();
        foreach (var node in nodes.Reverse())
        {
            node.Terminate();
            Assert.Equal(0, await node.ExitedAsync());
            await node.StartAsync();
            await Eventually.TrueAsync(() => node.HasMembersAsync(3), "the restarted node has joined the others", seconds: 90);
            await sender.AwaitReceiptsAsync();
        }

        var receipts = sender.Receipts;
        Assert.DoesNotContain(receipts, receipt => receipt.IsRejected);
        await Eventually.TrueAsync(
            () => receipts.All(receipt => endpoint.Has(receipt.Subscription, receipt.EventId)), "every event is delivered", 90);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Node_and_sender_without_the_setting_name_it()
    {
        using var member = CreatePod(0, OnlyListensOnIPv6);
        using var withoutSetting = CreatePod(1, OnlyListensOnIPv6);
        using var withSetting = CreatePod(2, Manifest.ReadIPv6Settings());
        await member.StartAsync();
        await withoutSetting.StartAsync(untilReady: false);
        await withSetting.StartAsync(untilReady: false);
        using var sender = new RemoteSender(_service.Launcher, SenderOptions(resolveToIPv6: false));

        await AwaitHealthAsync(withoutSetting, $"{_pods[0].Name} has no IPv4", "set Webhook:Remoting:ResolveToIPv6 to true");
        await AwaitHealthAsync(withSetting, $"{_pods[2].Name} has no IPv4", "member's Webhook:Remoting:ResolveToIPv6 to true");
        await Eventually.TrueAsync(() => sender.Errors.Length > 0, "the sender warns", seconds: 90);
        Assert.Matches($"{_pods[0].Name} has no IPv4 address.*option ResolveToIPv6 to true", sender.Errors);
        Assert.Matches("lessons-1, has no IPv4 address.*Webhook:Remoting:ResolveToIPv6 is true", sender.Errors);
    }

    [Fact]
    public async Task Node_and_sender_without_IPv4_name_the_setting_although_a_members_name_has_both_families()
    {
        await _network.AddNameAsync(_pods[0].Name, IPAddress.Parse("10.0.0.1"));
        using var member = CreatePod(0, Manifest.ReadIPv6Settings());
        using var withoutSetting = CreatePod(1, OnlyListensOnIPv6);
        await member.StartAsync();
        await withoutSetting.StartAsync(untilReady: false);
        using var sender = new RemoteSender(_service.Launcher, SenderOptions(resolveToIPv6: false));

        await AwaitHealthAsync(withoutSetting, "not replying", "Webhook:Remoting:ResolveToIPv6");
        await Eventually.TrueAsync(() => sender.Errors.Length > 0, "the sender warns", seconds: 90);
        Assert.Matches($"{_pods[0].Name}:4053 is unreachable: [^.]+\\. [^.]+ResolveToIPv6", sender.Errors);
    }

    [Fact]
    public async Task Node_that_listens_only_on_IPv4_is_told_what_members_need_to_connect_by_IPv6()
    {
        var settings = Manifest.ReadIPv6Settings();
        settings["Webhook__Remoting__HostName"] = "0.0.0.0";
        settings["Webhook__Remoting__PublicHostName"] = $"{_pods[1].Address}";
        using var member = CreatePod(0, Manifest.ReadIPv6Settings());
        using var added = CreatePod(1, settings);
        await member.StartAsync();

        await added.StartAsync(untilReady: false);

        await AwaitHealthAsync(added, "not been able to connect", "Webhook:Remoting:HostName");
    }

    [Theory]
    [InlineData("lessons-1", false, "no IPv4 address.*ResolveToIPv6 to true")]
    [InlineData("only-ipv4", true, "no IPv6 address.*ResolveToIPv6 to false")]
    public async Task Listen_name_without_the_family_stops_startup_with_one_line(string name, bool resolveToIPv6, string error)
    {
        await _network.AddNameAsync("only-ipv4", IPAddress.Loopback);
        using var node = new NodeProcess(new NodeSetup
        {
            Launcher = _service.Launcher,
            Settings = [$"--Webhook:Remoting:HostName={name}", $"--Webhook:Remoting:ResolveToIPv6={resolveToIPv6}"],
        });
        var options = SenderOptions(resolveToIPv6);
        options.HostName = name;
        options.Tls = null;

        await node.StartAsync(untilReady: false);
        using var sender = new RemoteSender(_service.Launcher, options);

        Assert.Equal(1, await node.ExitedAsync());
        Assert.Matches($"Webhook:Remoting:HostName {name} has {error}", node.Output);
        Assert.DoesNotContain("   at ", node.Output, StringComparison.Ordinal);
        await Eventually.TrueAsync(() => sender.Errors.Length > 0, "the sender throws", seconds: 60);
        Assert.Matches($"ArgumentException: HostName {name} has {error}", sender.Errors);
    }

    [Fact]
    public async Task Node_with_slow_DNS_joins_after_its_first_connections_have_failed()
    {
        // Each of the second node's lookups sends four queries to this silent server, and then reads the hosts file.
        using var dns = new UdpClient(new IPEndPoint(_network.Host, 53));
        var etc = _volumes.Path;
        await File.WriteAllTextAsync($"{etc}/resolv.conf", $"nameserver {_network.Host}\nsearch .\noptions timeout:1 attempts:1\n");
        await File.WriteAllTextAsync($"{etc}/nsswitch.conf", "passwd: files\ngroup: files\nhosts: dns files\n");
        const string Mount = "for f in resolv.conf nsswitch.conf; do mount --bind $0/$f /etc/$f; done && exec \"$@\"";
        _pods[1] = _pods[1] with { Launcher = [.. _pods[1].Launcher, "sh", "-c", Mount, etc] };
        var settings = Manifest.ReadIPv6Settings();
        settings["Webhook__Persistence__ConnectionString"] = _database.ConnectionString;
        using var member = CreatePod(0, settings);
        using var added = CreatePod(1, settings);
        await member.StartAsync();
        await RouteAsync("add");

        await added.StartAsync(untilReady: false);
        await AwaitHealthAsync(added, "not replying", _pods[0].Name);
        await RouteAsync("del");

        await added.UntilReadyAsync(TimeSpan.FromSeconds(60));

        Task RouteAsync(string verb) =>
            ToolRun.OfAsync([.. _pods[1].Launcher, "ip", "route", verb, "unreachable", $"{_pods[0].Address}"]);
    }

    [Fact]
    public async Task IP_addresses_need_no_setting()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync(address: _network.Host);
        using var first = CreatePod(0, LiteralSettings(0));
        using var second = CreatePod(1, LiteralSettings(1));
        await Task.WhenAll(first.StartAsync(), second.StartAsync());
        await CreateSubscriptionsAsync(second, endpoint);
        var options = SenderOptions(resolveToIPv6: false);
        options.ContactPoints = [$"[{_pods[0].Address}]:4053"];
        options.PublicHostName = $"{_service.Address}";

        using var sender = new RemoteSender(_service.Launcher, options);

        await endpoint.CountAsync(10);
        var (code, output, error) = await CommandRunner.RunWithKeyAsync(Key, "cluster", "show", "--url", $"{second.Setup.Url}");
        Assert.True(code == 0, error);
        Assert.Contains($"[{_pods[0].Address}]:4053", output, StringComparison.Ordinal);
        using var relay = new RelayProcess(_database.ConnectionString, second.Setup with { Launcher = _service.Launcher }, Key);
        await relay.UntilLoggedAsync("first checkpoint");

        Dictionary<string, string> LiteralSettings(int ordinal) => new(OnlyListensOnIPv6)
        {
            ["Webhook__Remoting__PublicHostName"] = $"{_pods[ordinal].Address}",
            ["Webhook__Cluster__SeedNodes__0"] = $"akka.ssl.tcp://webhook@[{_pods[0].Address}]:4053",
            ["Webhook__Cluster__SeedNodes__1"] = $"akka.ssl.tcp://webhook@[{_pods[1].Address}]:4053",
            ["Webhook__Persistence__ConnectionString"] = _database.ConnectionString,
        };
    }

    [Fact]
    public async Task Endpoint_that_has_only_IPv4_is_told_that_the_service_has_no_such_route()
    {
        var settings = Manifest.ReadIPv6Settings();
        settings["Webhook__Delivery__AllowedNetworks__1"] = "10.0.0.1";
        using var node = CreatePod(0, settings);
        await node.StartAsync();
        await node.CreateSubscriptionAsync("customer-1", "https://10.0.0.1/hook");

        using var test = await node.Api.PostAsync(new Uri("/v1/subscriptions/customer-1/test", UriKind.Relative), null);

        Assert.Contains("this service has no IPv4 route", await test.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    private static async Task CreateSubscriptionsAsync(NodeProcess node, ScriptedEndpoint endpoint)
    {
        for (var i = 0; i < 10; i++)
        {
            await node.CreateSubscriptionAsync($"customer-{i}", endpoint.UrlOf($"customer-{i}"));
        }
    }

    private static async Task AwaitHealthAsync(NodeProcess node, string cause, string advice)
    {
        var health = "";
        await Eventually.TrueAsync(
            async () =>
            {
                health = await ReadHealthAsync(node);
                return health.Contains(cause, StringComparison.Ordinal);
            },
            () => $"the health check names the cause: {health}\n{node.Output}",
            seconds: 120);
        Assert.Contains(advice, health, StringComparison.Ordinal);
    }

    private static async Task<string> ReadHealthAsync(NodeProcess node)
    {
        try
        {
            using var response = await node.Api.GetAsync(new Uri("/healthz/ready", UriKind.Relative));
            return await response.Content.ReadAsStringAsync();
        }
        catch (HttpRequestException e)
        {
            return e.Message;
        }
    }

    private LessonEventSenderOptions SenderOptions(bool resolveToIPv6) => new()
    {
        ContactPoints = [.. _pods.Select(pod => $"{pod.Name}:4053")],
        HostName = "::",
        PublicHostName = _service.Name,
        Port = 4054,
        ResolveToIPv6 = resolveToIPv6,
        LongestWait = TimeSpan.FromSeconds(2),
        Tls = new SenderTlsOptions
        {
            CertificatePath = Path.Combine(_volumes.Path, "node.pfx"),
            AuthorityPath = Path.Combine(_volumes.Path, "authority.pem"),
        },
    };

    private NodeProcess CreatePod(int ordinal, Dictionary<string, string> changes)
    {
        var settings = Manifest.EnvironmentOf($"webhook-{ordinal}", _volumes.Path);
        settings.Remove("Webhook__ApiKeys__0__KeyHash");
        settings["Webhook__Delivery__AllowedNetworks__0"] = _network.Prefix;
        settings["Webhook__Persistence__ConnectionString"] = $"{_database.ConnectionString};Host=db";
        foreach (var (name, value) in changes)
        {
            settings[name] = value;
        }

        return new NodeProcess(new NodeSetup
        {
            Launcher = _pods[ordinal].Launcher,
            Address = _pods[ordinal].Address,
            HttpPort = 8080,
            OperatorKey = Key,
            Settings = [.. settings.Select(s => $"--{s.Key.Replace("__", ":", StringComparison.Ordinal)}={s.Value}")],
        });
    }
}
