using System.Data.Common;
using System.Text.RegularExpressions;
using Webhook.Persistence;

namespace Webhook.Cli;

/// <summary>Converts a database URL to a connection string. Errors never quote a value, which may be a password.</summary>
internal sealed partial class DatabaseUrl
{
    private const string SslMode = "SSL Mode";
    private const string EncodingHint = "Percent-encode special characters: @ as %40, / as %2F, ? as %3F and & as %26.";

    private readonly DbConnectionStringBuilder _settings = [];
    private readonly List<string> _ignored = [];

    private DatabaseUrl(string provider) => Provider = provider;

    /// <summary>A <see cref="DatabaseProvider"/>.</summary>
    public string Provider { get; }

    public string ConnectionString => _settings.ConnectionString;

    /// <summary>The parameters that configure only the service's own framework.</summary>
    public IReadOnlyList<string> Ignored => _ignored;

    private bool IsMySql => Provider == DatabaseProvider.MySql;

    private string CaKeyword => IsMySql ? "SslCa" : "Root Certificate";

    /// <summary>Returns null unless the text starts with the scheme of a supported database.</summary>
    public static string? FindProvider(string text) => Scheme().Match(text).Groups[1].Value.ToLowerInvariant() switch
    {
        "postgres" or "postgresql" or "pgsql" or "postgis" => DatabaseProvider.PostgreSql,
        "mysql" or "mysql2" or "mariadb" or "trilogy" => DatabaseProvider.MySql,
        "sqlite" or "sqlite3" => DatabaseProvider.Sqlite,
        _ => null,
    };

    /// <summary>Returns null if the text is not a database URL.</summary>
    /// <exception cref="InvalidSettingsException">The URL is malformed, or has an unsupported parameter.</exception>
    public static DatabaseUrl? Parse(string text, Func<string, string?> environment)
    {
        if (FindProvider(text) is not { } provider)
        {
            return null;
        }

        var url = new DatabaseUrl(provider);
        var rest = text.Trim().Split(':', 2)[1];
        if (provider == DatabaseProvider.Sqlite)
        {
            var parts = rest.Split('?', 2);
            url.Set("Data Source", ToFilePath(Uri.UnescapeDataString(parts[0])));
            url.ReadQuery(parts.ElementAtOrDefault(1) ?? "");
            return url;
        }

        url.ReadServerUrl(rest);
        url.ResolveTls(url.IsMySql ? _ => null : environment);
        return url;
    }

    /// <summary>After three slashes, the path is absolute for Rails, but relative for Django and SQLAlchemy.</summary>
    private static string ToFilePath(string path) => path switch
    {
        ['/', '/', '/', '/', ..] => path[3..],
        ['/', '/', '/', .. var relative] when !File.Exists(path[2..]) && File.Exists(relative) => relative,
        ['/', '/', .. var rest] => rest,
        _ => path,
    };

    /// <summary>Frameworks spell the same word as <c>ssl-mode</c>, <c>ssl_mode</c> or <c>sslMode</c>.</summary>
    private static string Normalize(string word) => string.Concat(word.Where(c => c is not ('-' or '_'))).ToLowerInvariant();

    private void ReadServerUrl(string text)
    {
        if (ServerUrl().Match(text) is not { Success: true } match)
        {
            throw new InvalidSettingsException(
                $"The database URL is malformed. Use scheme://user:password@host:port/database. {EncodingHint}");
        }

        // As in libpq, parameters override the other parts.
        ReadQuery(match.Groups["query"].Value);
        foreach (var keyword in (string[])["Host", "Port", "Database", "Username", "Password"])
        {
            Set(keyword, Get(keyword) ?? Uri.UnescapeDataString(match.Groups[keyword].Value));
        }

        if (Get("Host") is not { } host || Get("Database") is null)
        {
            throw new InvalidSettingsException("The database URL needs a host and a database. For a socket, add ?host=/path.");
        }

        if (IsMySql && host.StartsWith('/'))
        {
            Set("Protocol", "Unix");
        }
    }

    private void ReadQuery(string query)
    {
        foreach (var pair in query.Split('&', StringSplitOptions.RemoveEmptyEntries).Select(pair => pair.Split('=', 2)))
        {
            var name = Uri.UnescapeDataString(pair[0]);
            if (Normalize(name) is "pool" or "timeout" or "encoding" or "charset" or "collation" or "reconnect"
                or "preparedstatements" or "serverversion")
            {
                _ignored.Add(name);
                continue;
            }

            if (pair.Length < 2 || ToKeyword(Normalize(name)) is not { } keyword)
            {
                // What follows a password may be the rest of that password.
                throw new InvalidSettingsException(
                    (Get("Password") ?? Get("SSL Password")) is null
                        ? $"The database URL's parameter {name} is not supported. Remove it, or use a connection string."
                        : $"The database URL has an unsupported parameter after its password. {EncodingHint}");
            }

            var value = Uri.UnescapeDataString(pair[1]);
            value = keyword == SslMode ? ToSslMode(name, value) : value;
            if (Get(keyword) is { } earlier && earlier != value)
            {
                throw new InvalidSettingsException($"The database URL's parameter {name} conflicts with an earlier parameter.");
            }

            Set(keyword, value);
        }
    }

    private string? ToKeyword(string parameter) => parameter switch
    {
        _ when Provider == DatabaseProvider.Sqlite => null,
        "host" or "socket" or "unixsocket" => "Host",
        "port" => "Port",
        "dbname" => "Database",
        "user" => "Username",
        "password" => "Password",
        "applicationname" => "Application Name",
        "connecttimeout" => IsMySql ? "Connection Timeout" : "Timeout",
        "sslmode" or "ssl" => SslMode,
        "sslrootcert" or "sslca" => CaKeyword,
        "sslcert" => IsMySql ? "SslCert" : "SSL Certificate",
        "sslkey" => "SSL Key",
        _ when IsMySql => null,
        "sslpassword" => "SSL Password",
        "channelbinding" => "Channel Binding",
        "options" => "Options",
        "schema" or "currentschema" or "searchpath" or "schemasearchpath" => "Search Path",
        _ => null,
    };

    private string ToSslMode(string parameter, string value) => Normalize(value) switch
    {
        "disable" or "disabled" or "false" => IsMySql ? "Disabled" : "Disable",
        "allow" or "prefer" or "preferred" => IsMySql ? "Preferred" : "Prefer",
        "require" or "required" => IsMySql ? "Required" : "Require",
        "verifyca" => "VerifyCA",
        // Drivers disagree about ssl=true, so it gets the strictest meaning.
        "verifyfull" or "verifyidentity" or "true" => "VerifyFull",
        _ => throw new InvalidSettingsException($"{parameter}: expected disable, prefer, require, verify-ca or verify-full."),
    };

    /// <summary>Native clients verify the server once a CA is named. The .NET drivers would ignore that CA.</summary>
    private void ResolveTls(Func<string, string?> environment)
    {
        if (Get(SslMode) is null && environment("PGSSLMODE") is { Length: > 0 } mode)
        {
            Set(SslMode, ToSslMode("PGSSLMODE", mode));
        }

        var authority = Get(CaKeyword) ?? environment("PGSSLROOTCERT");
        if (authority == "system")
        {
            _settings.Remove(CaKeyword);
            Set(SslMode, "VerifyFull");
        }
        else if (!string.IsNullOrEmpty(authority) && Get(SslMode) is not ("VerifyFull" or "Disable" or "Disabled"))
        {
            Set(SslMode, "VerifyCA");
        }
        else if (Get(SslMode) == "Require" && File.Exists($"{environment("HOME")}/.postgresql/root.crt"))
        {
            Set(SslMode, "VerifyCA");
        }
    }

    private string? Get(string keyword) => _settings.TryGetValue(keyword, out var value) ? (string)value : null;

    private void Set(string keyword, string value) => _settings[keyword] = value.Length > 0 ? value : null;

    /// <summary>SQLAlchemy appends its driver, as in <c>postgresql+psycopg:</c>.</summary>
    [GeneratedRegex(@"^\s*(\w+)(\+\w+)?:")]
    private static partial Regex Scheme();

    /// <summary>No @ may follow the host, or part of an unescaped password would be logged as a host or a database.</summary>
    [GeneratedRegex(
        @"^//((?<Username>[^:/?]*)(:(?<Password>[^/?]*))?@)?(\[(?<Host>[^\]@]+)\]|(?<Host>[^:/?@]*))(:(?<Port>[0-9]{1,5}))?"
            + @"(/(?<Database>[^?@&#]*))?(\?(?<query>[^@?]*))?$")]
    private static partial Regex ServerUrl();
}
