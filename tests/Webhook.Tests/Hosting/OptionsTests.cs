using Microsoft.Extensions.Configuration;
using Webhook.Cluster.Hosting.Options;
using Webhook.Cluster.Security;

namespace Webhook.Tests.Hosting;

public sealed class OptionsTests
{
    private const string LongKey = "0123456789abcdef-key";

    private static string Hash => new('a', 64);

    [Fact]
    public void Without_configuration_one_node_runs_on_loopback_and_sqlite()
    {
        var options = Valid();
        Assert.Equal(("http://127.0.0.1:8080", null), (options.Http.Url, options.Http.PublicUrl));
        Assert.Equal(("127.0.0.1", 4053, null), (options.Remoting.HostName, options.Remoting.Port, options.Remoting.PublicHostName));
        Assert.Empty(options.Cluster.SeedNodes);
        Assert.Empty(options.Cluster.Roles);
        Assert.Equal(TimeSpan.FromMinutes(2), options.Cluster.PassivateAfter);
        Assert.Equal(("SQLite.MS", null), (options.Persistence.Provider, options.Persistence.ConnectionString));
        Assert.Equal(TimeSpan.FromDays(3), options.Persistence.Retention);
        Assert.Equal((TimeSpan.FromMinutes(5), 3, TimeSpan.FromSeconds(15)), (options.Delivery.Interval, options.Delivery.Retries, options.Delivery.Timeout));
        Assert.Equal((null, null, 10000), (options.Delivery.MaxInFlightPerNode, options.Delivery.MaxInFlightPerHost, options.Delivery.OutboxLimit));
        Assert.Empty(options.Delivery.AllowedNetworks);
        Assert.False(options.Delivery.AllowHttp);
        Assert.Empty(options.ApiKeys);
    }

    [Fact]
    public void Environment_variables_set_options_of_each_type()
    {
        var variables = new Dictionary<string, string>
        {
            ["Http__Url"] = "http://127.0.0.1:9090",
            ["Http__PublicUrl"] = "https://webhooks.example.com",
            ["Remoting__HostName"] = "0.0.0.0",
            ["Remoting__Port"] = "4054",
            ["Remoting__PublicHostName"] = "node-1",
            ["Cluster__SeedNodes__0"] = "akka.tcp://webhook@node-1:4054",
            ["Cluster__Roles__0"] = "web",
            ["Cluster__PassivateAfter"] = "00:01:00",
            ["Persistence__Provider"] = "PostgreSQL.15",
            ["Persistence__ConnectionString"] = "Host=db;Database=webhook",
            ["Persistence__Retention"] = "02:00:00",
            ["Delivery__Interval"] = "00:01:00",
            ["Delivery__Retries"] = "5",
            ["Delivery__Timeout"] = "00:00:10",
            ["Delivery__MaxInFlightPerNode"] = "10",
            ["Delivery__MaxInFlightPerHost"] = "2",
            ["Delivery__OutboxLimit"] = "100",
            ["Delivery__AllowedNetworks__0"] = "10.1.0.0/16",
            ["Delivery__AllowHttp"] = "true",
            ["ApiKeys__0__Name"] = "platform",
            ["ApiKeys__0__Key"] = LongKey,
            ["ApiKeys__0__Role"] = "sender",
            ["ApiKeys__1__Name"] = "operations",
            ["ApiKeys__1__KeyHash"] = Hash,
            ["ApiKeys__1__Role"] = "Operator",
        };
        const string Prefix = "WEBHOOKTEST_";
        foreach (var (key, value) in variables)
        {
            Environment.SetEnvironmentVariable($"{Prefix}Webhook__{key}", value);
        }

        var (options, faults, _) = OptionsReader.Read(new ConfigurationBuilder().AddEnvironmentVariables(Prefix).Build());
        Assert.Empty(faults);
        Assert.Equal(("http://127.0.0.1:9090", "https://webhooks.example.com"), (options!.Http.Url, options.Http.PublicUrl));
        Assert.Equal(
            ("0.0.0.0", 4054, "node-1"), (options.Remoting.HostName, options.Remoting.Port, options.Remoting.PublicHostName));
        Assert.Equal(["akka.tcp://webhook@node-1:4054"], options.Cluster.SeedNodes);
        Assert.Equal(["web"], options.Cluster.Roles);
        Assert.Equal(TimeSpan.FromMinutes(1), options.Cluster.PassivateAfter);
        Assert.Equal(
            ("PostgreSQL.15", "Host=db;Database=webhook"), (options.Persistence.Provider, options.Persistence.ConnectionString));
        Assert.Equal(TimeSpan.FromHours(2), options.Persistence.Retention);
        Assert.Equal(
            (TimeSpan.FromMinutes(1), 5, TimeSpan.FromSeconds(10)),
            (options.Delivery.Interval, options.Delivery.Retries, options.Delivery.Timeout));
        Assert.Equal(
            (10, 2, 100),
            (options.Delivery.MaxInFlightPerNode, options.Delivery.MaxInFlightPerHost, options.Delivery.OutboxLimit));
        Assert.Equal(["10.1.0.0/16"], options.Delivery.AllowedNetworks);
        Assert.True(options.Delivery.AllowHttp);
        Assert.Equal(
            ("platform", LongKey, ApiRole.Sender),
            (options.ApiKeys[0].Name, options.ApiKeys[0].Key, options.ApiKeys[0].Role!.Value));
        Assert.Equal(
            ("operations", Hash, ApiRole.Operator),
            (options.ApiKeys[1].Name, options.ApiKeys[1].KeyHash, options.ApiKeys[1].Role!.Value));
    }

    [Theory]
    [InlineData("Http:Url", "127.0.0.1:8080")]
    [InlineData("Http:Url", "ftp://127.0.0.1")]
    [InlineData("Http:Url", "http://127.0.0.1:8080/path")]
    [InlineData("Http:PublicUrl", "webhooks.example.com")]
    [InlineData("Http:PublicUrl", "https://webhooks.example.com/?page=1")]
    [InlineData("Remoting:HostName", "http://host")]
    [InlineData("Remoting:Port", "-1")]
    [InlineData("Remoting:Port", "65536")]
    [InlineData("Remoting:Port", "many")]
    [InlineData("PetabridgeCmd:Port", "65536")]
    [InlineData("Remoting:PublicHostName", "a b")]
    [InlineData("Cluster:SeedNodes:0", "node-1:4053")]
    [InlineData("Cluster:SeedNodes:0", "akka.tcp://other@node-1:4053")]
    [InlineData("Cluster:Roles:0", "a role")]
    [InlineData("Cluster:Roles:0", "delivery-off")]
    [InlineData("Cluster:PassivateAfter", "00:00:00")]
    [InlineData("Cluster:StableAfter", "9s")]
    [InlineData("Cluster:Discovery", "dns")]
    [InlineData("Persistence:Provider", "Oracle")]
    [InlineData("Persistence:Provider", "SqlServer.2022")]
    [InlineData("SettingsPath", "/no/such/folder")]
    [InlineData("Persistence:ConnectionString", "Data Source=:memory:")]
    [InlineData("Persistence:ConnectionString", "Data Source=x.db;Cache=Shared")]
    [InlineData("Persistence:ConnectionString", "Data Source=x.db;Mode=Memory")]
    [InlineData("Persistence:ConnectionString", "Data Source=:MEMORY:")]
    [InlineData("Persistence:ConnectionString", "Filename=file::memory:?cache=shared")]
    [InlineData("Persistence:ConnectionString", "Data Source=file:x.db?mode=memory")]
    [InlineData("Persistence:ConnectionString", "Data Source=file:///data/webhook.db")]
    [InlineData("Persistence:Retention", "00:59:59")]
    [InlineData("Delivery:Interval", "abc")]
    [InlineData("Delivery:Interval", "00:00:00")]
    [InlineData("Delivery:Interval", "1.00:00:01")]
    [InlineData("Delivery:Retries", "-1")]
    [InlineData("Delivery:Retries", "21")]
    [InlineData("Delivery:RetrySuspendedFor", "-00:00:01")]
    [InlineData("Delivery:RetrySuspendedFor", "30.00:00:01")]
    [InlineData("Delivery:Timeout", "00:00:00.099")]
    [InlineData("Delivery:Timeout", "00:05:00.001")]
    [InlineData("Delivery:MaxInFlightPerNode", "0")]
    [InlineData("Delivery:MaxInFlightPerHost", "0")]
    [InlineData("Delivery:OutboxLimit", "0")]
    [InlineData("Delivery:OutboxLimit", "10001")]
    [InlineData("Delivery:AllowedNetworks:0", "10.1")]
    [InlineData("Delivery:AllowedNetworks:0", "10/8")]
    [InlineData("Delivery:AllowedNetworks:0", "012.0.0.0/8")]
    [InlineData("Delivery:AllowedNetworks:0", "0x0a.0.0.0/8")]
    [InlineData("Delivery:AllowedNetworks:0", "10.0.0.0/33")]
    [InlineData("Delivery:AllowedNetworks:0", "[fd00::]/8")]
    [InlineData("Delivery:BlockedNetworks:0", "2001:db8::/129")]
    [InlineData("Delivery:BlockedNetworks:0", "YOUR-NETWORK/56")]
    [InlineData("Delivery:BlockedNetworks:0", "::ffff:203.0.113.0/120")]
    [InlineData("Delivery:BlockedNetworks:0", "64:ff9b::203.0.113.0/120")]
    [InlineData("Delivery:SourceAddresses:0", "example.com")]
    [InlineData("Http:TrustedProxies:0", "10.1/16")]
    [InlineData("Http:TrustedProxies:0", "proxy.example.com")]
    [InlineData("Delivery:AllowHttp", "perhaps")]
    [InlineData("Delivery:Intervall", "00:05:00")]
    [InlineData("Deliveries", "1")]
    [InlineData("Cluster:SeedNodes", "akka.tcp://webhook@node-1:4053")]
    public void Invalid_value_is_reported_once_by_setting_name(string key, string value) =>
        Assert.StartsWith($"Webhook:{key} ", Assert.Single(Faults((key, value))), StringComparison.Ordinal);

    [Theory]
    [InlineData("Persistence:ConnectionString", "Nonsense=1;Secret=hunter2")]
    [InlineData("Persistence:ConnectionString", "Data Source=x.db;Password=hunter2")]
    [InlineData("Persistence:ConectionString", "Password=hunter2")]
    [InlineData("Persistence:Provider", "Password=hunter2")]
    [InlineData("Http:Url", "ftp://name:hunter2@127.0.0.1")]
    [InlineData("Http:PublicUrl", "https://webhooks.example.com/?key=hunter2")]
    [InlineData("Remoting:Port", "hunter2")]
    [InlineData("Cluster:Discovery", "hunter2")]
    [InlineData("Cluster:SeedNodes", "hunter2")]
    [InlineData("Delivery:Proxy", "ftp://name:hunter2@127.0.0.1")]
    [InlineData("Delivery:Interval", "hunter2")]
    [InlineData("Delivery:AllowHttp", "hunter2")]
    [InlineData("Delivery:AllowedNetworks:0", "hunter2")]
    public void Invalid_value_is_never_echoed(string key, string value)
    {
        var faults = Faults((key, value));
        Assert.StartsWith($"Webhook:{key} ", Assert.Single(faults), StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", faults[0], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Mail:Host", "smtp://mail.example.com")]
    [InlineData("Mail:Port", "0")]
    [InlineData("Mail:Tls", "perhaps")]
    [InlineData("Mail:Tls", "none")]
    [InlineData("Mail:User", "")]
    [InlineData("Mail:Password", "")]
    [InlineData("Mail:From", "")]
    [InlineData("Mail:From", "webhooks")]
    [InlineData("Mail:From", "a@example.com, b@example.com")]
    [InlineData("Mail:PerMinute", "0")]
    [InlineData("Http:PublicUrl", "")]
    public void Invalid_SMTP_setting_is_reported_without_the_password(string key, string value)
    {
        (string, string)[] good =
        [
            ("Mail:Host", "mail.example.com"), ("Mail:User", "webhooks"), ("Mail:Password", "hunter2"), ("Mail:From", "Webhooks <webhooks@example.com>"),
            ("Http:PublicUrl", "https://webhooks.example.com"),
        ];
        Assert.Equal(587, Valid(good).Mail.EffectivePort);
        var fault = Assert.Single(Faults([.. good, (key, value)]));
        Assert.StartsWith($"Webhook:{key} ", fault, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", fault, StringComparison.Ordinal);
    }

    [Fact]
    public void Mail_settings_without_a_host_are_an_error() =>
        Assert.StartsWith("Webhook:Mail:Host is missing", Assert.Single(Faults(("Mail:From", "webhooks@example.com"))), StringComparison.Ordinal);

    [Theory]
    [InlineData("sqlite", "SQLite.MS")]
    [InlineData(" PostgreSQL\n", "PostgreSQL.15")]
    [InlineData("postgres", "PostgreSQL.15")]
    [InlineData("postgresql.15", "PostgreSQL.15")]
    [InlineData("MariaDB", "MySql.8.0")]
    public void Provider_accepts_common_aliases(string written, string provider) =>
        Assert.Equal(
            provider,
            Valid(
                ("Persistence:Provider", written),
                ("Persistence:ConnectionString",
                    provider == "SQLite.MS" ? "" : "Host=db;Database=webhook")).Persistence.Provider);

    [Theory]
    [InlineData("Http:TrustedProxies:0", "10.1.0.5")]
    [InlineData("Http:TrustedProxies:0", "::1")]
    [InlineData("Delivery:AllowedNetworks:0", "10.1.0.5")]
    [InlineData("Delivery:AllowedNetworks:0", "fd00::5")]
    [InlineData("Delivery:AllowedNetworks:0", "FD00:0::5")]
    public void Single_IP_address_is_accepted_as_a_network(string key, string address) => Valid((key, address));

    [Theory]
    [InlineData("2001:db8::/32", "2001:db8:1::/48")]
    [InlineData("2001:db8::/32", "2001:DB8::/32")]
    [InlineData("0.0.0.0/0", "203.0.113.7")]
    public void Blocked_network_inside_an_allowed_one_is_an_error(string allowed, string blocked)
    {
        var faults = Faults(("Delivery:AllowedNetworks:0", allowed), ("Delivery:BlockedNetworks:0", blocked));

        Assert.Matches("^Webhook:Delivery:BlockedNetworks:0 .*nothing.*AllowedNetworks:0", Assert.Single(faults));
    }

    [Theory]
    [InlineData("2001:db8::/48", "2001:db8::/32")]
    [InlineData("::/0", "203.0.113.0/24")]
    [InlineData("0.0.0.0/0", "::/0")]
    public void Blocked_network_may_contain_or_miss_an_allowed_one(string allowed, string blocked) =>
        Valid(("Delivery:AllowedNetworks:0", allowed), ("Delivery:BlockedNetworks:0", blocked));

    [Fact]
    public void Names_resolve_to_IPv4_by_default_even_on_an_IPv6_listener() =>
        Assert.False(Valid(("Remoting:HostName", "::"), ("Remoting:PublicHostName", "node-1")).Remoting.ResolveToIPv6);

    [Fact]
    public void IPv6_name_on_an_IPv4_listener_is_an_error()
    {
        var faults = Faults(
            ("Remoting:HostName", "0.0.0.0"), ("Remoting:PublicHostName", "node-1"), ("Remoting:ResolveToIPv6", "true"));

        Assert.Matches("^Webhook:Remoting:HostName .*\"::\"", Assert.Single(faults));
    }

    [Theory]
    [InlineData("yes", true)]
    [InlineData(" On ", true)]
    [InlineData("1", true)]
    [InlineData("no", false)]
    [InlineData("", false)]
    public void Booleans_accept_common_spellings(string written, bool value) => Assert.Equal(value, Valid(("Delivery:AllowHttp", written)).Delivery.AllowHttp);

    [Fact]
    public void Values_are_trimmed_and_blank_values_are_unset()
    {
        var options = Valid(("Http:Url", "\ufeff http://127.0.0.1:9090\r\n"), ("Http:PublicUrl", " "), ("Delivery:Retries", ""), ("Delivery:Interval", "5m"));
        Assert.Equal(("http://127.0.0.1:9090", null, 3), (options.Http.Url, options.Http.PublicUrl, options.Delivery.Retries));
        Assert.Equal(TimeSpan.FromMinutes(5), options.Delivery.Interval);
    }

    [Fact]
    public void Ambiguous_duration_causes_a_warning()
    {
        var notes = OptionsReader.Read(new ConfigurationBuilder().AddInMemoryCollection([new("Webhook:Delivery:Interval", "5:00")]).Build()).Warnings;
        Assert.Matches("^Webhook:Delivery:Interval .*5 hours.*05:00:00", Assert.Single(notes));
        Assert.Contains("300 days", Assert.Single(Faults(("Delivery:Interval", "300"))), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("0.0.0.0", true)]
    [InlineData("::", true)]
    [InlineData("10.1.0.11", true)]
    [InlineData("node-1", true)]
    [InlineData("127.0.0.2", false)]
    [InlineData("::1", false)]
    [InlineData("localhost", false)]
    public void Remoting_beyond_loopback_without_TLS_causes_a_warning(string host, bool warns)
    {
        var (_, errors, warnings) = Read([("Remoting:HostName", host), ("Remoting:PublicHostName", "node-1")]);

        Assert.Empty(errors);
        Assert.Equal(warns, warnings.Any(warning => warning.StartsWith("Webhook:Remoting:Tls ", StringComparison.Ordinal)));
    }

    [Fact]
    public void All_errors_are_reported_together()
    {
        var faults = Faults(("Delivery:Interval", "abc"), ("Delivery:Retries", "99"), ("Remoting:Prot", "1"));
        Assert.Equal(3, faults.Count);
    }

    [Theory]
    [InlineData("http://0.0.0.0:8080")]
    [InlineData("http://*:8080")]
    [InlineData("http://[::]:8080")]
    [InlineData("http://webhook.example:8080")]
    public void Non_loopback_URL_requires_an_API_key(string url)
    {
        Assert.Contains("no API key", Assert.Single(Faults(("Http:Url", url))), StringComparison.Ordinal);
        Valid(("Http:Url", url), ("ApiKeys:0:Name", "a"), ("ApiKeys:0:KeyHash", Hash), ("ApiKeys:0:Role", "operator"));
    }

    [Theory]
    [InlineData("PostgreSQL.15", "", "is missing")]
    [InlineData("PostgreSQL.15", "Database=webhook", "has no host")]
    [InlineData("MySql.8.0", "Server=db", "has no server or no database")]
    [InlineData("MySql.8.0", "Server=db;Database=webhook;Nonsense=1", "is malformed")]
    [InlineData("MySql.8.0", "Server=db;Database=webhook,Password=secret", "is malformed")]
    [InlineData("PostgreSQL.15", "host=db user=webhook password=secret", "is malformed")]
    [InlineData("PostgreSQL.15", "postgres://webhook:secret@db/webhook?sslmode=require", "is a URL")]
    [InlineData("SQLite.MS", "mysql2://webhook:secret@db/webhook", "is a URL")]
    public void Database_server_requires_a_complete_connection_string(string provider, string text, string fault) => Assert.StartsWith(
        $"Webhook:Persistence:ConnectionString {fault}",
        Assert.Single(Faults(("Persistence:Provider", provider), ("Persistence:ConnectionString", text))),
        StringComparison.Ordinal);

    [Theory]
    [InlineData("PostgreSQL.15", "Host=db;Database=webhook", false)]
    [InlineData("PostgreSQL.15", "Host=db;Database=webhook;SSL Mode=Require", true)]
    [InlineData("PostgreSQL.15", "Host=db;Database=webhook;SSL Mode=VerifyFull", false)]
    [InlineData("PostgreSQL.15", "Host=localhost:5433,127.0.0.1;Database=webhook", false)]
    [InlineData("PostgreSQL.15", "Host=localhost,db:5433;Database=webhook;SSL Mode=Prefer", true)]
    [InlineData("PostgreSQL.15", "Host=/var/run/postgresql;Database=webhook", false)]
    [InlineData("MySql.8.0", "Server=db;Database=webhook;SSL Mode=Required", true)]
    [InlineData("MySql.8.0", "Server=db;Database=webhook;SSL CA=ca.pem", false)]
    [InlineData("MySql.8.0", "Server=db;Database=webhook;SSL Mode=VerifyCA", false)]
    public void Remote_database_without_certificate_verification_causes_a_warning(string provider, string text, bool isTold)
    {
        var (_, faults, notes) = Read([("Persistence:Provider", provider), ("Persistence:ConnectionString", text)]);
        Assert.Empty(faults);
        Assert.Equal(isTold, notes.Any(note => note.Contains("SSL Mode=VerifyFull", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("Authority", "http://login.example.com")]
    [InlineData("Authority", "login.example.com")]
    [InlineData("Authority", "")]
    [InlineData("ClientId", "")]
    public void Invalid_single_sign_on_setting_is_reported(string setting, string value)
    {
        (string, string)[] good =
        [
            ("ApiKeys:0:Name", "a"), ("ApiKeys:0:Key", LongKey), ("ApiKeys:0:Role", "operator"),
            ("SignIn:Authority", "https://login.example.com"), ("SignIn:ClientId", "webhook"), ("SignIn:ClientSecret", "hunter2"),
        ];
        Valid(good);
        Assert.StartsWith($"Webhook:SignIn:{setting} ", Assert.Single(Faults([.. good, ($"SignIn:{setting}", value)])), StringComparison.Ordinal);
        Assert.StartsWith("Webhook:SignIn:Authority requires an API key", Assert.Single(Faults(good[3..])), StringComparison.Ordinal);
    }

    [Fact]
    public void SQL_Server_is_reported_as_unsupported() => Assert.Matches(
        "^Webhook:Persistence:Provider .*SQL Server.*not supported.*SQLite.MS, PostgreSQL.15, MySql.8.0",
        Assert.Single(Faults(("Persistence:Provider", "SqlServer.2022"), ("Persistence:ConnectionString", "Server=db"))));

    [Fact]
    public void Cluster_across_machines_cannot_use_SQLite()
    {
        (string, string)[] settings =
        [
            ("Remoting:PublicHostName", "node-1"),
            ("Cluster:SeedNodes:0", "akka.tcp://webhook@node-1:4053"),
            ("Cluster:SeedNodes:1", "akka.tcp://webhook@node-2:4053")
        ];
        var fault = Assert.Single(Faults(settings));
        Assert.StartsWith("Webhook:Persistence:Provider ", fault, StringComparison.Ordinal);
        Assert.Contains("SeedNodes:1", fault, StringComparison.Ordinal);
        Valid([.. settings, ("Persistence:Provider", "PostgreSQL.15"), ("Persistence:ConnectionString", "Host=db;Database=webhook")]);
        Valid(settings[..2]);
        Valid(("Cluster:SeedNodes:0", "akka.tcp://webhook@127.0.0.1:4053"), ("Cluster:SeedNodes:1", "akka.tcp://webhook@localhost:4054"));
    }

    [Fact]
    public void Kestrel_endpoints_are_rejected_because_they_bypass_the_API_key_check()
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection([new("Kestrel:Endpoints:Https:Url", "https://0.0.0.0:8443")]).Build();
        var (options, faults, _) = OptionsReader.Read(configuration);
        Assert.Null(options);
        Assert.StartsWith("Kestrel:Endpoints is not supported", Assert.Single(faults), StringComparison.Ordinal);
    }

    [Fact]
    public void HTTPS_URL_requires_a_certificate()
    {
        Assert.StartsWith(
            "Webhook:Http:Url uses HTTPS, but no certificate",
            Assert.Single(Faults(("Http:Url", "https://127.0.0.1:8443"))),
            StringComparison.Ordinal);
        var configuration = new ConfigurationBuilder()
            .AddInMemoryCollection([new("Webhook:Http:Url", "https://127.0.0.1:8443"), new("Kestrel:Certificates:Default:Path", "node.pfx")]).Build();
        Assert.Empty(OptionsReader.Read(configuration).Errors);
    }

    [Theory]
    [InlineData("Name", "")]
    [InlineData("Key", "short")]
    [InlineData("Key", "with a blank in the key")]
    [InlineData("Role", "admin")]
    [InlineData("Role", "1")]
    [InlineData("KeyHash", "abc")]
    [InlineData("Colour", "red")]
    public void Invalid_API_key_is_reported_without_its_value(string setting, string value)
    {
        var faults = Faults(("ApiKeys:0:Name", "a"), ("ApiKeys:0:Key", LongKey), ("ApiKeys:0:Role", "sender"), ($"ApiKeys:0:{setting}", value));
        Assert.Contains(faults, f => f.StartsWith($"Webhook:ApiKeys:0:{setting} ", StringComparison.Ordinal));
        Assert.DoesNotContain(faults, f => f.Contains(LongKey, StringComparison.Ordinal) || (setting == "Key" && f.Contains(value, StringComparison.Ordinal)));
    }

    [Fact]
    public void An_API_key_has_at_least_16_characters()
    {
        Assert.Single(Valid(("ApiKeys:0:Name", "a"), ("ApiKeys:0:Key", LongKey[..16]), ("ApiKeys:0:Role", "operator")).ApiKeys);
        Assert.Single(Faults(("ApiKeys:0:Name", "a"), ("ApiKeys:0:Key", LongKey[..15]), ("ApiKeys:0:Role", "operator")));
    }

    [Fact]
    public void Two_keys_do_not_share_a_name() =>
        Assert.StartsWith("Webhook:ApiKeys:1:Name is already used", Assert.Single(Faults(
            ("ApiKeys:0:Name", "a"), ("ApiKeys:0:Key", LongKey), ("ApiKeys:0:Role", "sender"),
            ("ApiKeys:1:Name", "A"), ("ApiKeys:1:Key", LongKey + "2"), ("ApiKeys:1:Role", "sender"))), StringComparison.Ordinal);

    private static IReadOnlyList<string> Faults(params (string Key, string Value)[] settings)
    {
        var (options, faults, _) = Read(settings);
        Assert.Null(options);
        return faults;
    }

    private static WebhookOptions Valid(params (string Key, string Value)[] settings)
    {
        var (options, faults, _) = Read(settings);
        Assert.Empty(faults);
        return options!;
    }

    private static OptionsResult Read((string Key, string Value)[] settings) =>
        OptionsReader.Read(new ConfigurationBuilder()
            .AddInMemoryCollection(settings.Select(s => KeyValuePair.Create($"Webhook:{s.Key}", (string?)s.Value)).GroupBy(p => p.Key).Select(g => g.Last()))
            .Build());
}
