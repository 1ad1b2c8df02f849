using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Webhook.Cluster.Hosting.Options;
using Webhook.Persistence;

namespace Webhook.Cluster.Hosting.Installation;

/// <summary>Tells the install script which files a node needs, and whether the running node has today's settings.</summary>
internal static class SettingsInventory
{
    private const string RecordName = "loaded-settings";

    /// <summary>The configuration also has every other environment variable, some of which change with each start.</summary>
    private static readonly string[] Prefixes =
        ["Webhook:", "Kestrel:", "Logging:", "AllowedHosts", "OTEL_", "DOTNET_", "ASPNETCORE_", "PG", "SSL_CERT_"];

    /// <summary>The full paths of the settings' own files and folder, of every file that they name, and of the catalog.</summary>
    public static IEnumerable<string> Paths(ConfigurationManager configuration)
    {
        var sources = SettingsFiles.LoadedPaths(configuration).ToList();
        var named = Settings(configuration).Select(setting => setting.Value)
            .Concat(ConnectionStrings.ReadValues(configuration["Webhook:Persistence:ConnectionString"]).Values)
            .Select(FindFile).OfType<string>();
        return sources.Concat(sources.Where(Directory.Exists).SelectMany(Directory.GetFiles)).Concat(named)
            .Concat(CatalogPaths(configuration)).Distinct();
    }

    /// <summary>A hash of what a node reads only at startup. That leaves out the database and HTTPS certificates.</summary>
    public static string Fingerprint(IConfiguration configuration)
    {
        var settings = Settings(configuration).ToList();
        var files = settings
            .Where(setting => setting.Key.StartsWith("Webhook:", StringComparison.OrdinalIgnoreCase)
                && setting.Key.EndsWith("Path", StringComparison.OrdinalIgnoreCase))
            .Select(setting => FindFile(setting.Value)).OfType<string>().Select(File.ReadAllBytes);
        return Convert.ToHexStringLower(SHA256.HashData(JsonSerializer.SerializeToUtf8Bytes(new { settings, files })));
    }

    /// <summary>
    /// Under systemd, records this start's fingerprint in the unit's state directory. The listen URL lets the script reach the
    /// node after the settings have changed.
    /// </summary>
    public static void Record(IConfiguration configuration, string listenUrl)
    {
        if (configuration["STATE_DIRECTORY"] is not { } folders || configuration["INVOCATION_ID"] is not { } invocation)
        {
            return;
        }

        try
        {
            var record = Encoding.UTF8.GetBytes($"{invocation} {Fingerprint(configuration)} {listenUrl}\n");
            DurableFiles.Write(Path.Combine(folders.Split(':')[0], RecordName), record, ownerOnly: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Without a record, the script assumes that the settings have changed.
        }
    }

    private static IEnumerable<KeyValuePair<string, string?>> Settings(IConfiguration configuration) =>
        configuration.AsEnumerable()
            .Where(setting => Prefixes.Any(prefix => setting.Key.StartsWith(prefix, StringComparison.OrdinalIgnoreCase)))
            .OrderBy(setting => setting.Key, StringComparer.OrdinalIgnoreCase);

    private static IEnumerable<string> CatalogPaths(ConfigurationManager configuration)
    {
        var folder = HomePath.Expand(configuration[$"Webhook:{nameof(WebhookOptions.EventTypesPath)}"]?.Trim() ?? "");
        if (!Directory.Exists(folder))
        {
            return [];
        }

        // Other files stay closed, in case the folder also has private keys.
        folder = Path.GetFullPath(folder);
        return Directory.GetFiles(folder).Where(file => Path.GetExtension(file).ToUpperInvariant() is ".JSON" or ".TXT")
            .Prepend(folder);
    }

    private static string? FindFile(string? value)
    {
        var path = HomePath.Expand(value?.Trim() ?? "");
        return File.Exists(path) ? Path.GetFullPath(path) : null;
    }
}
