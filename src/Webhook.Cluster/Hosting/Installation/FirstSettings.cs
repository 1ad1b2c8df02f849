using System.Security.Cryptography;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Webhook.Cli;
using Webhook.Cluster.Hosting.Options;
using Webhook.Persistence;

namespace Webhook.Cluster.Hosting.Installation;

/// <summary>The settings file of a new installation.</summary>
internal static class FirstSettings
{
    private const string Retention = "7.00:00:00";
    private const int KeyLength = 48;

    private static readonly (string Name, string Role)[] Clients =
        [("operations", "operator"), ("lessons", "sender"), ("prometheus", "reader")];

    private static readonly JsonSerializerOptions Readable = new()
    {
        WriteIndented = true,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    public static JsonNode ForSingleNode(string folder) => JsonSerializer.SerializeToNode(new
    {
        Http = new { Url = "http://127.0.0.1:8080" },
        // Other users of the machine can reach loopback too.
        Remoting = new { Tls = TlsIn(folder) },
        Persistence = new { ConnectionString = "Data Source=/var/lib/webhook/webhook.db", Retention },
        Secrets = SecretsIn(folder),
    })!;

    public static JsonNode ForCluster(string folder, string[] seedNodes, PersistenceOptions persistence) =>
        JsonSerializer.SerializeToNode(new
        {
            Http = new { Url = "http://0.0.0.0:8080" },
            Remoting = new { HostName = "0.0.0.0", Tls = TlsIn(folder) },
            Cluster = new { SeedNodes = seedNodes },
            Persistence = new { persistence.Provider, persistence.ConnectionString, Retention },
            Secrets = SecretsIn(folder),
        })!;

    /// <summary>Adds new API keys to the <c>Webhook</c> section, prints them, and creates the file.</summary>
    public static void Write(string folder, JsonNode section, TextWriter output)
    {
        var path = Path.Combine(folder, SettingsFiles.Name);
        if (File.Exists(path))
        {
            throw new InvalidSettingsException($"{path} already exists. To use these settings, run the script without options.");
        }

        DurableFiles.CreateFolder(folder, ownerOnly: true);
        // Print the keys first, so that an interruption cannot leave settings whose keys nobody has seen.
        output.WriteLine($"\nSave these API keys now. They are shown only once, because {path} has only their hashes.\n");
        section["ApiKeys"] = CreateKeys(output);
        var settings = new { Logging = new { Console = new { FormatterName = "systemd" } }, Webhook = section };
        DurableFiles.Write(path, Encoding.UTF8.GetBytes($"{JsonSerializer.Serialize(settings, Readable)}\n"), ownerOnly: true);
    }

    /// <summary>Throws if the folder has settings, unless they have these seed nodes, as after an earlier run.</summary>
    public static void CheckSameCluster(string folder, string[] seedNodes)
    {
        var path = Path.Combine(folder, SettingsFiles.Name);
        if (!File.Exists(path))
        {
            return;
        }

        using var existing = new ConfigurationManager();
        existing.AddJsonFile(path);
        var configured = existing.GetSection("Webhook:Cluster:SeedNodes").GetChildren().Select(seed => seed.Value);
        if (!configured.ToHashSet().SetEquals(seedNodes))
        {
            throw new InvalidSettingsException(
                $"{path} already exists, and is not for a cluster of these nodes. --cluster never replaces settings.",
                "  To correct a node's name, edit Cluster:SeedNodes in that file, and run the script again.",
                "  To use these settings, run the script without --cluster.",
                $"  To turn a single node into a cluster, {ClusterCreation.ExistingDataAdvice}",
                $"  To start again without your data, run the script with --uninstall, move {folder} away, and use a new, empty "
                    + "database.");
        }
    }

    private static object TlsIn(string folder) =>
        new { CertificatePath = $"{folder}/node.pfx", AuthorityPath = $"{folder}/authority.pem" };

    private static object SecretsIn(string folder) => new { CertificatePath = $"{folder}/secrets.pfx" };

    private static JsonArray CreateKeys(TextWriter output)
    {
        var entries = new JsonArray();
        output.WriteLine("  Name        Role      Key");
        foreach (var (name, role) in Clients)
        {
            var key = RandomNumberGenerator.GetHexString(KeyLength, lowercase: true);
            var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.ASCII.GetBytes(key)));
            output.WriteLine($"  {name,-10}  {role,-8}  {key}");
            entries.Add(new JsonObject { ["Name"] = name, ["Role"] = role, ["KeyHash"] = hash });
        }

        output.WriteLine();
        return entries;
    }
}
