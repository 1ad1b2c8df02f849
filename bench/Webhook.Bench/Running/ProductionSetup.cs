using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Npgsql;
using Webhook.Bench.Processes;
using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;

namespace Webhook.Bench.Running;

/// <summary>The TLS, API keys, secrets certificate and logging of a cluster that follows <c>docs/production.md</c>.</summary>
internal sealed class ProductionSetup(string folder)
{
    private const int KeyLength = 48;

    private readonly string _operatorKey = RandomNumberGenerator.GetHexString(KeyLength);
    private readonly string _senderKey = RandomNumberGenerator.GetHexString(KeyLength);

    public string SecretsCertificate => Path.Combine(folder, "secrets.pfx");

    public string[] SenderArguments => ["--certificates", folder, "--key", _senderKey];

    private string DatabaseCertificate => Path.Combine(folder, "database.pem");

    /// <summary>Creates the certificates in <paramref name="folder"/>, and restarts the server with TLS.</summary>
    public static async Task<ProductionSetup> CreateAsync(string folder, PostgresServer server)
    {
        await ToolRun.OfAsync([.. new NodeSetup().Invocation, "certificates", "create", folder]);
        var setup = new ProductionSetup(folder);
        using var certificate = EndpointHosts.CreateRootCertificate();
        using var key = certificate.GetECDsaPrivateKey()!;
        await File.WriteAllTextAsync(setup.DatabaseCertificate, certificate.ExportCertificatePem());
        await server.RequireTlsAsync(certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem());
        return setup;
    }

    /// <summary>Uses environment variables, because a scenario can replace the node's settings.</summary>
    public NodeSetup ApplyTo(NodeSetup node)
    {
        var environment = new Dictionary<string, string>(node.Environment)
        {
            ["Webhook__Remoting__Tls__CertificatePath"] = Path.Combine(folder, "node.pfx"),
            ["Webhook__Remoting__Tls__AuthorityPath"] = Path.Combine(folder, "authority.pem"),
            ["Webhook__Secrets__CertificatePath"] = SecretsCertificate,
            ["Webhook__ApiKeys__1__Name"] = "lessons",
            ["Webhook__ApiKeys__1__Role"] = "sender",
            ["Webhook__ApiKeys__1__Key"] = _senderKey,
            ["Logging__LogLevel__Default"] = "Information",
            ["Logging__Console__FormatterName"] = "systemd",
        };
        foreach (var (index, seed) in node.SeedNodes.Index())
        {
            environment[$"Webhook__Cluster__SeedNodes__{index}"] = $"akka.ssl.tcp://webhook@{seed}";
        }

        var connection = new NpgsqlConnectionStringBuilder(node.Database!.ConnectionString)
        {
            Host = "localhost",
            SslMode = SslMode.VerifyFull,
            RootCertificate = DatabaseCertificate,
        };
        return node with
        {
            Database = NodeDatabase.PostgreSql(connection.ConnectionString),
            Environment = environment,
            OperatorKey = _operatorKey,
            SeedNodes = [],
        };
    }
}
