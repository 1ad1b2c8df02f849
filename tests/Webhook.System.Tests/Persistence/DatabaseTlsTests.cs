using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using MySqlConnector;
using Npgsql;
using Webhook.Cli;
using Webhook.Cluster.Hosting;
using Webhook.Harness.Databases;
using Webhook.Harness.Network;
using Webhook.Harness.Nodes;
using Webhook.Outbox;
using Webhook.Persistence;

namespace Webhook.Tests.Persistence;

/// <summary>Which servers a node's connection string and an outbox command's URL accept.</summary>
public sealed class DatabaseTlsTests : IAsyncLifetime, IDisposable
{
    private const string OwnName = "127.0.0.1";
    private const string OtherName = "127.0.0.2";

    private readonly TempFolder _folder = new();
    private readonly EndpointAuthority _root = new();
    private IAsyncDisposable? _server;
    private NodeDatabase _database = null!;
    private int _port;
    private string? _password;
    private string? _machineCaFile;
    private (string, string)[] _variables = [];

    public DatabaseTlsTests() => Linux.Require("SSL_CERT_FILE");

    public enum Certificate { FromCaFile, FromMachineCa, FromUnknownCa, Expired, Forged }

    public enum Accepts { Neither, OnlyNode, Both }

    private bool IsMySql => _database.Provider == DatabaseProvider.MySql;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await (_server?.DisposeAsync() ?? ValueTask.CompletedTask);

    public void Dispose()
    {
        _root.Dispose();
        _folder.Dispose();
    }

    /// <summary>Each row holds for both modes and both names, except where the test's body says otherwise.</summary>
    [Theory]
    [InlineData(DatabaseProvider.PostgreSql, Certificate.FromCaFile, Accepts.Both, Accepts.Neither)]
    [InlineData(DatabaseProvider.PostgreSql, Certificate.FromMachineCa, Accepts.Neither, Accepts.Both)]
    [InlineData(DatabaseProvider.PostgreSql, Certificate.FromUnknownCa, Accepts.Neither, Accepts.Neither)]
    [InlineData(DatabaseProvider.PostgreSql, Certificate.Expired, Accepts.Neither, Accepts.Neither)]
    [InlineData(DatabaseProvider.PostgreSql, Certificate.Forged, Accepts.Neither, Accepts.Neither)]
    [InlineData(DatabaseProvider.MySql, Certificate.FromCaFile, Accepts.Both, Accepts.Neither)]
    // OnlyNode: a connection string keeps MySqlConnector's meaning, as the manual warns.
    [InlineData(DatabaseProvider.MySql, Certificate.FromMachineCa, Accepts.OnlyNode, Accepts.Both)]
    [InlineData(DatabaseProvider.MySql, Certificate.FromUnknownCa, Accepts.Neither, Accepts.Neither)]
    [InlineData(DatabaseProvider.MySql, Certificate.Expired, Accepts.Neither, Accepts.Neither)]
    [InlineData(DatabaseProvider.MySql, Certificate.Forged, Accepts.Neither, Accepts.Neither)]
    public async Task Verifying_modes_accept_only_the_promised_certificates(
        string provider, Certificate certificate, Accepts withCaFile, Accepts withoutCaFile)
    {
        await StartAsync(provider, certificate);
        using var alias = new SilentLink(new IPEndPoint(IPAddress.Parse(OtherName), _port), _port);
        using var unrelated = new EndpointAuthority(name: "Unrelated authority");
        var isListed = certificate is Certificate.FromCaFile or Certificate.Expired or Certificate.Forged;
        var bundle = Save("bundle.pem", $"{unrelated.Pem}\n{(isListed ? _root.Pem : "")}");
        _machineCaFile = certificate == Certificate.FromMachineCa ? Save("machine.pem", _root.Pem) : null;
        var cases =
            from mode in (string[])["VerifyCA", "VerifyFull"]
            from host in (string[])[OwnName, OtherName]
            from caFile in (string[])[bundle, ""]
            select (mode, host, caFile);

        List<string> wrong = [];
        foreach (var (mode, host, caFile) in cases)
        {
            var expected = (mode, host, caFile) switch
            {
                ("VerifyFull", OtherName, _) => Accepts.Neither,
                (_, _, "") => withoutCaFile,
                ("VerifyCA", _, _) when certificate == Certificate.FromMachineCa => Accepts.Neither,
                _ => withCaFile,
            };
            var options = $"Server={host};SSL Mode={mode};{(IsMySql ? "SSL CA" : "Root Certificate")}={caFile}";
            Check(options, expected != Accepts.Neither, await ConnectNodeAsync(options));
            var query = $"sslmode={mode}&sslrootcert={caFile}";
            Check($"{host}?{query}", expected == Accepts.Both, await RunOutboxAsync(host, query));
        }

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));

        void Check(string settings, bool accepts, string? error)
        {
            if (accepts ? error is not null : !Regex.IsMatch(error ?? "", "TLS|certificate"))
            {
                wrong.Add($"{settings}: {error ?? "accepted"}");
            }
        }
    }

    [Theory]
    [InlineData(Certificate.FromCaFile, "^$")]
    [InlineData(Certificate.Forged, "SSL")]
    public async Task MySQL_host_lists_and_read_only_connections_use_the_CA_file(Certificate certificate, string error)
    {
        await StartAsync(DatabaseProvider.MySql, certificate);
        var caFile = Save("ca.pem", _root.Pem);
        var options = $"SSL Mode=VerifyFull;SSL CA={caFile}";
        await using var reader = new ReadOnlyDatabase(_database.Provider, $"{_database.ConnectionString};{options}");

        Assert.Matches(error, (await Record.ExceptionAsync(() => reader.OpenAsync(default)))?.Message ?? "");
        Assert.Matches(error, await ConnectNodeAsync($"{options};Server={OwnName},localhost") ?? "");
        Assert.Matches(error, await RunOutboxAsync($"{OwnName},localhost", $"ssl-ca={caFile}") ?? "");
    }

    [Fact]
    public async Task MySQL_tries_each_CA_of_the_same_name_and_a_node_says_why_none_fits()
    {
        await StartAsync(DatabaseProvider.MySql);
        using var namesake = new EndpointAuthority();
        using var another = new EndpointAuthority();

        Assert.Null(await ConnectAsync(namesake.Pem, _root.Pem));
        Assert.Null(await ConnectAsync(_root.Pem, namesake.Pem));
        Assert.Null(await RunOutboxAsync(OwnName, $"ssl-ca={Save("url.pem", $"{namesake.Pem}\n{_root.Pem}")}"));
        Assert.Matches("CA file does not verify", await ConnectAsync(namesake.Pem, another.Pem));
        Assert.Matches("cannot read .* CA file", await ConnectAsync("no certificate"));
        Assert.DoesNotContain(_folder.Path, await ConnectAsync("no certificate"), StringComparison.Ordinal);

        Task<string?> ConnectAsync(params string[] pems) =>
            ConnectNodeAsync($"SSL Mode=VerifyCA;SSL CA={Save("bundle.pem", string.Join('\n', pems))}");
    }

    [Fact]
    public async Task PostgreSQL_URL_that_asks_for_the_machines_CAs_trusts_no_other_file()
    {
        await StartAsync(DatabaseProvider.PostgreSql);
        using var unrelated = new EndpointAuthority(name: "Unrelated authority");
        _machineCaFile = Save("machine.pem", _root.Pem);
        _variables = [("PGSSLROOTCERT", Save("variable.pem", unrelated.Pem))];
        Assert.Null(await RunOutboxAsync(OwnName, "sslrootcert=system"));

        Save("machine.pem", unrelated.Pem);
        Save("variable.pem", _root.Pem);
        Assert.Matches("TLS.*host name", await RunOutboxAsync(OwnName, "sslrootcert=system"));

        Directory.CreateDirectory(Path.Combine(_folder.Path, ".postgresql"));
        Save(".postgresql/root.crt", _root.Pem);
        Assert.Matches("root.crt", await RunOutboxAsync(OwnName, "sslrootcert=system"));
    }

    [Fact]
    public async Task A_wrong_password_on_a_TLS_only_PostgreSQL_is_not_blamed_on_encryption()
    {
        await StartAsync(DatabaseProvider.PostgreSql);
        _password = "wrong";

        Assert.Matches("authentication failed.*Password", await ConnectNodeAsync("Password=wrong"));
        Assert.Matches("authentication failed.*Password", await RunOutboxAsync(OwnName, ""));
    }

    [Theory]
    [InlineData("scram-sha-256", true)]
    [InlineData("password", false)]
    public async Task Required_channel_binding_cannot_be_skipped_by_PostgreSQL(string authentication, bool connects)
    {
        await StartAsync(DatabaseProvider.PostgreSql, authentication: authentication);

        var error = await RunOutboxAsync(OwnName, "sslmode=require&channel_binding=require");

        Assert.Matches(connects ? "^$" : "ScramSHA256", error ?? "");
    }

    [Theory]
    [InlineData(DatabaseProvider.PostgreSql, "Root Certificate", "Require", "sslrootcert")]
    [InlineData(DatabaseProvider.MySql, "SSL CA", "Required", "ssl-ca")]
    public async Task Remote_server_is_verified_by_default_and_the_error_gives_the_line_to_add(
        string provider, string keyword, string mode, string parameter)
    {
        await StartAsync(provider);
        var caFile = Save("ca.pem", _root.Pem);

        Assert.Matches($"add {keyword}=.*SSL Mode={mode} ", await MigrateRemoteAsync("db", ""));
        Assert.Null(await MigrateRemoteAsync("db", $"{keyword}={caFile}"));
        Assert.Matches("TLS.*host name", await MigrateRemoteAsync("other", $"{keyword}={caFile}"));
        Assert.Null(await MigrateRemoteAsync("other", $"SSL Mode={mode}"));

        Assert.Matches($"add {parameter}=", await RunRemoteAsync("outbox", "erase", "--id=1", "--yes", Url("db", "")));
        Assert.Null(await RunRemoteAsync("outbox", "erase", "--id=1", "--yes", Url("db", $"{parameter}={caFile}")));
    }

    [Theory]
    [InlineData(DatabaseProvider.PostgreSql, "Root Certificate", "sslrootcert")]
    [InlineData(DatabaseProvider.MySql, "SSL CA", "ssl-ca")]
    public async Task First_advice_for_a_certificate_without_the_host_name_works_and_still_verifies(
        string provider, string keyword, string parameter)
    {
        await StartAsync(provider);
        using var unrelated = new EndpointAuthority(name: "Unrelated authority");
        var caFile = Save("ca.pem", _root.Pem);
        var wrongFile = Save("wrong.pem", unrelated.Pem);

        var nodeMode = FirstMode(await MigrateRemoteAsync("other", $"{keyword}={caFile}"));
        Assert.Equal("SSL Mode=VerifyCA", nodeMode);
        Assert.Null(await MigrateRemoteAsync("other", $"{keyword}={caFile};{nodeMode}"));

        var relayMode = FirstMode(await CheckRelayAsync($"{parameter}={caFile}"));
        Assert.Matches("(?i)=verify.ca$", relayMode);
        Assert.Null(await CheckRelayAsync($"{parameter}={caFile}&{relayMode}"));
        Assert.Matches("TLS", await CheckRelayAsync($"{parameter}={wrongFile}&{relayMode}"));

        static string FirstMode(string? error) => Regex.Match(error ?? "", @"(SSL Mode|ssl-?mode)=[\w-]+").Value;

        Task<string?> CheckRelayAsync(string query) =>
            RunRemoteAsync("install-step", "check-relay", "outbox", "relay", Url("other", query));
    }

    [Theory]
    [InlineData(DatabaseProvider.PostgreSql, "Root Certificate")]
    [InlineData(DatabaseProvider.MySql, "SSL CA")]
    public async Task Install_finds_a_standby_that_cannot_be_verified_but_ignores_a_relays_other_faults(
        string provider, string keyword)
    {
        await StartAsync(provider);
        var caFile = Save("ca.pem", _root.Pem);
        string[] relay = ["install-step", "check-relay", "outbox", "relay", "--keep", "2d"];

        Assert.Matches("on other: TLS", await RunRemoteAsync([.. relay, Url("db,other", $"sslrootcert={caFile}")]));
        Assert.Matches("on other: TLS", await RunRemoteAsync(
            ["install-step", "check-settings", .. RemoteSettings("db,other", $"{keyword}={caFile}")]));
        _password = "wrong";
        Assert.Null(await RunRemoteAsync([.. relay, Url("db", $"sslrootcert={caFile}")]));
    }

    [Theory]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task Remote_server_without_TLS_needs_a_named_mode(string provider)
    {
        _database = await EmptyDatabase.CreateOnServerAsync(provider);
        var mode = IsMySql ? "SSL Mode=Disabled" : "SSL Mode=Disable";

        // Unlike MariaDB, MySQL generates a certificate.
        var expected = IsMySql && !MySqlServer.IsMariaDb ? "TLS handshake failed" : $"does not support TLS.*{mode} ";
        Assert.Matches(expected, await MigrateRemoteAsync("db", ""));
        Assert.Null(await MigrateRemoteAsync("db", IsMySql ? $"{mode};Allow Public Key Retrieval=true" : mode));
    }

    [Fact]
    public async Task MySQL_CA_file_does_not_excuse_an_expired_certificate_in_any_verifying_mode()
    {
        await StartAsync(DatabaseProvider.MySql, Certificate.Expired);
        var caFile = Save("ca.pem", _root.Pem);

        Assert.Matches("expired.*renew", await MigrateRemoteAsync("db", $"SSL CA={caFile}"));
        foreach (var mode in (string[])["VerifyCA", "VerifyFull"])
        {
            var options = $"SSL Mode={mode};SSL CA={caFile}";
            Assert.Matches("expired.*renew", await ConnectNodeAsync(options));
            Assert.Matches("expired.*renew", await RunAsync(
                "outbox", "erase", "--id=1", "--yes", $"--database={_database.ConnectionString};{options}"));
        }
    }

    /// <summary>To the driver, the certificate that MariaDB generates is one from an unknown CA.</summary>
    [Fact]
    public async Task Error_for_an_untrusted_MariaDB_advises_a_certificate_from_a_CA_before_a_weaker_mode()
    {
        await StartAsync(DatabaseProvider.MySql, Certificate.FromUnknownCa);
        const string Advice = @"^[^=]*MariaDB 11\.4[^=]*certificate from a CA";

        Assert.Matches(Advice, await ConnectNodeAsync("SSL Mode=VerifyFull"));
        Assert.Matches(Advice, await RunOutboxAsync(OwnName, "ssl-mode=VERIFY_IDENTITY"));
    }

    private Task<string?> MigrateRemoteAsync(string hosts, string options) =>
        RunRemoteAsync(["database", "migrate", .. RemoteSettings(hosts, options)]);

    private string[] RemoteSettings(string hosts, string options) =>
    [
        $"--Webhook:Persistence:Provider={_database.Provider}",
        $"--Webhook:Persistence:ConnectionString={_database.ConnectionString};{(IsMySql ? "Server" : "Host")}={hosts};{options}",
        "--Webhook:Secrets:AllowUnencryptedKeys=true",
    ];

    private string Url(string hosts, string query) =>
        $"--database={(IsMySql ? "mysql" : "postgres")}://webhook:{_password}@{hosts}/webhook?port={_port}&{query}";

    /// <summary>Runs the program with its own hosts file, in which two remote names lead to the test's server.</summary>
    private async Task<string?> RunRemoteAsync(params string[] arguments)
    {
        var hosts = Save("hosts", $"{OwnName} localhost db other {Dns.GetHostName()}\n");
        var (code, _, error) = await CommandRunner.RunProgramAsync(
            "unshare", _folder.Path,
            [
                "--mount", "sh", "-c", "mount --bind $0 /etc/hosts && exec \"$@\"", hosts,
                "dotnet", typeof(Node).Assembly.Location, .. arguments,
            ]);
        return code == 0 ? null : error;
    }

    /// <summary>Like a public certificate, the server's has an intermediate CA and names a revocation list.</summary>
    private async Task StartAsync(string provider, Certificate kind = default, string authentication = "scram-sha-256")
    {
        using var intermediate = new EndpointAuthority(_root);
        using var certificate = intermediate.Issue(
            kind == Certificate.Expired, new Uri($"http://{OwnName}:{Ports.Free()}/"), "localhost", "db");
        var chain = $"{certificate.ExportCertificatePem()}\n{intermediate.Pem}";
        if (kind == Certificate.Forged)
        {
            byte[] badSignature = [.. certificate.RawData[..^1], (byte)~certificate.RawData[^1]];
            chain = $"{PemEncoding.WriteString("CERTIFICATE", badSignature)}\n{intermediate.Pem}\n{_root.Pem}";
        }

        var key = certificate.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem();
        if (provider == DatabaseProvider.MySql)
        {
            string[] options = [$"--ssl-cert={Save("chain.pem", chain)}", $"--ssl-key={Save("key.pem", key)}"];
            await CommandRunner.RunProgramAsync("chmod", _folder.Path, "-R", "a+rX", ".");
            var server = await MySqlServer.StartNewAsync(options);
            var settings = new MySqlConnectionStringBuilder(server.Database.ConnectionString);
            _server = server;
            _database = server.Database;
            _port = (int)settings.Port;
            _password = settings.Password;
        }
        else
        {
            var server = await PostgresServer.StartNewAsync();
            var settings = new NpgsqlConnectionStringBuilder(server.ConnectionString);
            _server = server;
            _database = server.Database;
            _port = settings.Port;
            _password = settings.Password;
            await server.RequireTlsAsync(chain, key, authentication);
        }

        await new LessonOutbox(OutboxConnection.Parse(_database.ConnectionString).Create).CreateTableAsync();
    }

    /// <summary>Returns the error, or null.</summary>
    private async Task<string?> ConnectNodeAsync(string options)
    {
        var text = $"{_database.ConnectionString};Pooling=false;{options}";
        if (_machineCaFile is not null)
        {
            const string Section = "--Webhook:Persistence";
            return await RunAsync(
                "database", "migrate", $"{Section}:Provider={_database.Provider}", $"{Section}:ConnectionString={text}");
        }

        var database = Database.Open(_database.Provider, text);
        var failure = await Record.ExceptionAsync(async () => await (await database.OpenAsync()).DisposeAsync());
        return failure is null ? null : DatabaseFault.Describe(failure);
    }

    /// <summary>The application name gives each run its own pool, and so its own handshake.</summary>
    private Task<string?> RunOutboxAsync(string host, string query) => RunAsync(
        "outbox", "erase", "--id", "1", "--yes", "--database",
        $"{(IsMySql ? "mysql" : "postgres")}://webhook:{_password}@{host}:{_port}/webhook"
            + $"?application_name={Guid.NewGuid():N}&{query}");

    /// <summary>Only a new process can have another trust store.</summary>
    private async Task<string?> RunAsync(params string[] arguments)
    {
        var (code, _, error) = await (_machineCaFile is null
            ? CommandRunner.RunAsync(arguments)
            : CommandRunner.RunProgramAsync(
                "dotnet", _folder.Path, "", [typeof(Node).Assembly.Location, .. arguments],
                [("SSL_CERT_FILE", _machineCaFile), ("HOME", _folder.Path), .. _variables]));
        return code == 0 ? null : error;
    }

    private string Save(string name, string text)
    {
        var path = Path.Combine(_folder.Path, name);
        File.WriteAllText(path, text);
        return path;
    }
}
