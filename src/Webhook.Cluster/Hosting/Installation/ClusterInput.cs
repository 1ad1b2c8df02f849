using Webhook.Cli;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Hosting.Options;
using Webhook.Domain;
using Webhook.Persistence;

namespace Webhook.Cluster.Hosting.Installation;

/// <summary>Parses what an operator gives to <c>install --cluster</c>. Errors never quote what may be a password.</summary>
internal static class ClusterInput
{
    public const string Forms = """
        The connection string has Host= for PostgreSQL, and Server= for MySQL:
          Host=db;Database=webhook;Username=…;Password=…;SSL Mode=VerifyFull;Root Certificate=/etc/webhook/database.pem
          Server=db;Database=webhook;User ID=…;Password=…;SSL Mode=VerifyFull;SSL CA=/etc/webhook/database.pem
        """;

    /// <summary>The unit's <c>ProtectHome</c> and <c>PrivateTmp</c> hide these folders from the node.</summary>
    private static readonly string[] HiddenFolders = ["/root/", "/home/", "/run/user/", "/tmp/", "/var/tmp/"];

    /// <summary>This machine comes first, because only the first seed node bootstraps a cluster without a delay.</summary>
    public static string[] ToSeedNodes(string ownName, string[] names)
    {
        var invalid = Array.FindIndex(names, name => Uri.CheckHostName(name) != UriHostNameType.Dns);
        if (invalid >= 0)
        {
            throw new InvalidSettingsException(
                $"--cluster: name {invalid + 1} is not a host name. List what \"hostname\" prints on each node, separated by "
                    + "spaces. The script asks for the connection string, or reads it from standard input.");
        }

        if (!names.Contains(ownName))
        {
            throw new InvalidSettingsException(
                $"--cluster: this machine's name, {ownName}, is not in the list. List exactly what \"hostname\" prints on each "
                    + "node.");
        }

        var port = new RemotingOptions().Port;
        return [.. names.Prepend(ownName).Distinct().Select(name => $"akka.ssl.tcp://{NetworkSetup.SystemName}@{name}:{port}")];
    }

    public static PersistenceOptions ToPersistence(string input)
    {
        var text = InvisibleCharacters.Trim(input);
        if (text is ['"', .., '"'] or ['\'', .., '\''])
        {
            text = text[1..^1];
        }

        var values = ConnectionStrings.ReadValues(text);
        var provider = DatabaseUrl.FindProvider(text) ?? FindProvider(values)
            ?? throw new InvalidSettingsException("The connection string is missing or malformed.", Forms);
        var persistence = new PersistenceOptions { Provider = provider, ConnectionString = text };
        if (ConnectionStrings.Validate(persistence) is { } error)
        {
            throw new InvalidSettingsException($"The connection string {error}{ProviderHint(persistence)}", Forms);
        }

        if (values.Values.FirstOrDefault(IsHiddenFile) is { } file)
        {
            throw new InvalidSettingsException(
                $"The connection string names {file}, but a node cannot read home folders or temporary folders. Move the file "
                    + "to /etc/webhook.");
        }

        return persistence;
    }

    /// <summary>A sentence to append to an error. Npgsql accepts <c>Server=</c> too, and Azure's strings use it.</summary>
    public static string ProviderHint(PersistenceOptions persistence) =>
        ConnectionStrings.ReadValues(persistence.ConnectionString).ContainsKey("Server")
            ? " If this is a PostgreSQL server, use Host= instead of Server=, which selects MySQL."
            : "";

    /// <summary>Whether each node would look for the database on its own machine.</summary>
    public static bool IsLocal(PersistenceOptions persistence) =>
        ConnectionStrings.FilePath(persistence) is null && !ConnectionStrings.IsRemote(persistence);

    private static string? FindProvider(Dictionary<string, string> values)
    {
        if (values.ContainsKey("Server"))
        {
            return DatabaseProvider.MySql;
        }

        return values.ContainsKey("Host") ? DatabaseProvider.PostgreSql : null;
    }

    private static bool IsHiddenFile(string value) =>
        File.Exists(value) && HiddenFolders.Any(folder => Path.GetFullPath(value).StartsWith(folder, StringComparison.Ordinal));
}
