using System.Data.Common;
using System.Text.RegularExpressions;
using Webhook.Cli;
using Webhook.Cluster.Hosting.Options;
using Webhook.Persistence;

namespace Webhook.Cluster.Hosting;

/// <summary>Resolves and validates the configured connection string.</summary>
internal static class ConnectionStrings
{
    /// <summary>Returns the connection string that is used to open the database.</summary>
    public static string Resolve(PersistenceOptions options) =>
        DatabaseEngine.Get(options.Provider).Resolve(options.ConnectionString, HomePath.Expand);

    /// <summary>Returns the folder of the SQLite file; null for a database server.</summary>
    public static string? FolderPath(PersistenceOptions options) => Path.GetDirectoryName(FilePath(options));

    /// <summary>Returns the full path of the SQLite file; null for a database server.</summary>
    public static string? FilePath(PersistenceOptions options) =>
        DatabaseEngine.Get(options.Provider).GetFilePath(Resolve(options));

    /// <summary>Returns the values by keyword; empty if the connection string is malformed.</summary>
    public static Dictionary<string, string> ReadValues(string? connectionString)
    {
        try
        {
            var values = new DbConnectionStringBuilder { ConnectionString = connectionString };
            return values.Keys.Cast<string>().ToDictionary(key => key, key => $"{values[key]}", StringComparer.OrdinalIgnoreCase);
        }
        catch (ArgumentException)
        {
            return [];
        }
    }

    // old data: 0.3
    /// <summary>
    /// Returns the SQLite file that version 0.3.0 would use with <paramref name="configuration"/>, if that file exists. That
    /// version did not expand <c>~</c> and did not read <c>appsettings.json</c> from the working directory.
    /// </summary>
    public static string? FindVersion030File(IConfiguration configuration)
    {
        var section = configuration.GetSection($"{WebhookOptions.Section}:{nameof(WebhookOptions.Persistence)}");
        var engine = DatabaseEngine.Find(section[nameof(PersistenceOptions.Provider)] ?? DatabaseProvider.Sqlite);
        try
        {
            var file = engine?.GetFilePath(engine.Resolve(section[nameof(PersistenceOptions.ConnectionString)], path => path));
            return File.Exists(file) ? file : null;
        }
        catch (ArgumentException)
        {
            return null;
        }
    }

    /// <summary>
    /// Returns a validation error, or null if the connection string is valid. The error never quotes a value.
    /// </summary>
    public static string? Validate(PersistenceOptions options)
    {
        if (DatabaseUrl.FindProvider(options.ConnectionString ?? "") is { } provider)
        {
            var example = provider switch
            {
                DatabaseProvider.PostgreSql => "Host=db;Port=5432;Database=webhook;Username=…;Password=…;SSL Mode=VerifyFull",
                DatabaseProvider.MySql => "Server=db;Port=3306;Database=webhook;User ID=…;Password=…;SSL Mode=VerifyFull",
                _ => "Data Source=data/webhook.db",
            };
            return $"is a URL, which only the outbox commands accept. Use the provider {provider} and the form \"{example}\".";
        }

        try
        {
            var connectionString = Resolve(options);
            DatabaseEngine.CheckSeparators(connectionString);
            return string.IsNullOrWhiteSpace(connectionString)
                ? $"is missing. {options.Provider} requires it."
                : DatabaseEngine.Get(options.Provider).Validate(connectionString);
        }
        catch (Exception e) when (IsParseError(e))
        {
            var problem = DescribeWrongKeyword(options) is { } keyword ? $"is malformed: {keyword}" : "is malformed";
            return $"{problem}. Use keyword=value pairs that {options.Provider} supports, separated by semicolons.";
        }
    }

    /// <summary>
    /// Returns the connection string options that would enable verification of the server's certificate. Returns null if
    /// verification is already enabled or the database is local.
    /// </summary>
    public static string? MissingTlsOptions(PersistenceOptions options) =>
        DatabaseEngine.Get(options.Provider).FindUnverifiedHosts(Resolve(options)) is var (_, fix) && IsRemote(options)
            ? fix
            : null;

    /// <summary>Whether the database is reached by neither loopback nor a Unix socket. False for SQLite.</summary>
    /// <exception cref="ArgumentException">The connection string is malformed, which <see cref="Validate"/> reports.</exception>
    public static bool IsRemote(PersistenceOptions options) => DatabaseEngine.Get(options.Provider).IsRemote(Resolve(options));

    /// <summary>Tries each pair alone, because the drivers' messages can quote values. Null if no pair is to blame.</summary>
    private static string? DescribeWrongKeyword(PersistenceOptions options)
    {
        var text = options.ConnectionString ?? "";
        foreach (var (keyword, value) in ReadValues(text))
        {
            var builder = DatabaseEngine.Get(options.Provider).CreateConnectionStringBuilder();
            if (!IsAccepted(() => _ = builder[keyword]))
            {
                return DescribeUnknownKeyword(keyword, text);
            }

            if (!IsAccepted(() => builder[keyword] = value))
            {
                return $"the value of \"{keyword}\" is invalid";
            }
        }

        return null;
    }

    /// <summary>After a stray semicolon or a missing equals sign, a part of the password is parsed as a keyword.</summary>
    private static string? DescribeUnknownKeyword(string keyword, string text)
    {
        if (Regex.IsMatch(text, $@"(password|pwd|psw)\s*=[^;]*;[;\s]*{Regex.Escape(keyword)}", RegexOptions.IgnoreCase))
        {
            return "the keyword after the password is unknown, or the password has a semicolon and needs quotes";
        }

        return Regex.IsMatch(keyword, "^[a-z _-]+$") ? $"the keyword \"{keyword}\" is unknown" : null;
    }

    private static bool IsAccepted(Action parse)
    {
        try
        {
            parse();
            return true;
        }
        catch (Exception e) when (IsParseError(e))
        {
            return false;
        }
    }

    private static bool IsParseError(Exception e) =>
        e is ArgumentException or FormatException or InvalidOperationException or OverflowException;
}
