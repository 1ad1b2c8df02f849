using System.Data.Common;
using System.Text.RegularExpressions;
using Webhook.Persistence;

namespace Webhook.Cli;

/// <summary>Converts a database URL to a connection string. Errors never quote a value, which may be a password.</summary>
internal sealed partial class DatabaseUrl
{
    private const string SslMode = "SSL Mode";
    private const string HostAndPort = @"(?>\[(?<Host>[^\]@]+)\]|(?<Host>[^:/?@,]*))(:(?<Port>[0-9]{1,5})|(?<Port>))";
    private const string EncodingHint = "Percent-encode special characters: @ as %40, / as %2F, ? as %3F and & as %26.";

    /// <summary>Both drivers' modes that use TLS, weakest first.</summary>
    private static readonly string[] TlsModes = ["Prefer", "Preferred", "Require", "Required", "VerifyCA", "VerifyFull"];

    private readonly DbConnectionStringBuilder _settings = [];
    private readonly List<string> _ignored = [];
    private bool _isFromPrisma;

    private DatabaseUrl(string provider) => Provider = provider;

    /// <summary>A <see cref="DatabaseProvider"/>.</summary>
    public string Provider { get; }

    public string ConnectionString => _settings.ConnectionString;

    /// <summary>The parameters that configure only the service's own framework.</summary>
    public IReadOnlyList<string> Ignored => _ignored;

    public bool UsesSystemCas { get; private set; }

    private bool IsMySql => Provider == DatabaseProvider.MySql;

    private bool IsRemote =>
        DatabaseEngine.Get(Provider).IsRemote(new DbConnectionStringBuilder { ["Host"] = Get("Host") }.ConnectionString);

    private string CaKeyword => IsMySql ? "SslCa" : "Root Certificate";

    private string CertificateKeyword => IsMySql ? "SslCert" : "SSL Certificate";

    private string CaParameter => IsMySql ? "ssl-ca=FILE" : "sslrootcert=FILE";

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

    /// <summary>Frameworks write <c>ssl-mode</c>, <c>ssl_mode</c> or <c>sslMode</c>, and shells strip JSON's quotes.</summary>
    private static string Normalize(string word) =>
        string.Concat(word.Where(c => c is not ('-' or '_' or '"' or ' '))).ToLowerInvariant();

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
            Set(keyword, Get(keyword) ?? Uri.UnescapeDataString(string.Join(',', match.Groups[keyword].Captures)));
        }

        if (Get("Host") is not { } host || Get("Database") is null)
        {
            throw new InvalidSettingsException("The database URL needs a host and a database. For a socket, add ?host=/path.");
        }

        if (IsMySql && host.StartsWith('/'))
        {
            Set("Protocol", "Unix");
        }

        if (Get("Port")?.Split(',') is { Length: > 1 } ports)
        {
            AssignPorts(host.Split(','), ports);
        }
    }

    private void AssignPorts(string[] hosts, string[] ports)
    {
        if (IsMySql)
        {
            string[] distinct = [.. ports.Except([""])];
            Set("Port", distinct.Length <= 1
                ? distinct.FirstOrDefault("")
                : throw new InvalidSettingsException("All MySQL hosts in the database URL must use the same port."));
            return;
        }

        if (hosts.Length != ports.Length)
        {
            throw new InvalidSettingsException("The database URL needs one port for all hosts, or one port for each host.");
        }

        _settings.Remove("Port");
        Set("Host", string.Join(',', hosts.Zip(ports, (host, port) => port switch
        {
            "" => host,
            _ when host.Contains(':', StringComparison.Ordinal) => $"[{host}]:{port}",
            _ => $"{host}:{port}",
        })));
    }

    private void ReadQuery(string query)
    {
        foreach (var pair in query.Split('&', StringSplitOptions.RemoveEmptyEntries).Select(pair => pair.Split('=', 2)))
        {
            var name = Uri.UnescapeDataString(pair[0]);
            if (Normalize(name) is "pool" or "timeout" or "encoding" or "charset" or "collation" or "reconnect"
                or "preparedstatements" or "serverversion" or "pgbouncer" or "supa" or "connectionlimit" or "pooltimeout")
            {
                _ignored.Add(name);
                continue;
            }

            // The outbox always needs a writable host.
            if (pair is ["target_session_attrs", "any" or "read-write" or "primary"])
            {
                continue;
            }

            if (pair.Length < 2 || ToKeyword(Normalize(name)) is not { } keyword)
            {
                // What follows a password may be the rest of that password.
                throw new InvalidSettingsException(
                    (Get("Password") ?? Get("SSL Password")) is null
                        ? $"The database URL's parameter {name} is not supported. {Advise(Normalize(name))}"
                        : $"The database URL has an unsupported parameter after its password. {EncodingHint}");
            }

            var value = Uri.UnescapeDataString(pair[1]);
            value = keyword == SslMode ? ToSslMode(name, value) : value;
            _isFromPrisma |= name == "sslaccept";
            if (Get(keyword) is { } earlier && earlier != value)
            {
                // Hosts combine TLS parameters, as in sslmode=require&sslaccept=strict. The stricter mode applies.
                value = keyword == SslMode && TlsModes.Intersect([earlier, value]).ToArray() is [_, var stricter]
                    ? stricter
                    : throw new InvalidSettingsException($"The database URL's parameter {name} conflicts with an earlier one.");
            }

            Set(keyword, value);
        }
    }

    /// <summary>Removing a TLS parameter could turn verification off.</summary>
    private string Advise(string parameter) => parameter switch
    {
        "targetsessionattrs" => "The outbox needs a writable server, so use target_session_attrs=read-write.",
        _ when SecurityParameter().IsMatch(parameter) =>
            $"To verify the server, use {(IsMySql ? "ssl-mode=VERIFY_IDENTITY" : "sslmode=verify-full")}, with {CaParameter} "
            + "for a private CA. A client certificate needs sslcert and sslkey. For other options, use a connection string.",
        _ => "Remove it, or use a connection string.",
    };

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
        "sslmode" or "ssl" or "sslaccept" => SslMode,
        "sslrootcert" or "sslca" => CaKeyword,
        "sslcert" => CertificateKeyword,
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
        "require" or "required" or "noverify" or "acceptinvalidcerts" or "{rejectunauthorized:false}" =>
            IsMySql ? "Required" : "Require",
        "verifyca" => "VerifyCA",
        // Drivers disagree about ssl=true, so it gets the strictest meaning.
        "verifyfull" or "verifyidentity" or "true" or "strict" or "{rejectunauthorized:true}" => "VerifyFull",
        _ => throw new InvalidSettingsException(
            $"{parameter}: expected disable, prefer, require, verify-ca or verify-full. For a private CA, add {CaParameter}."),
    };

    /// <summary>Native clients verify the server once a CA is named. The .NET drivers would ignore that CA.</summary>
    private void ResolveTls(Func<string, string?> environment)
    {
        if (Get(SslMode) is null && environment("PGSSLMODE") is { Length: > 0 } mode)
        {
            Set(SslMode, ToSslMode("PGSSLMODE", mode));
        }

        Set("Channel Binding", Get("Channel Binding") ?? environment("PGCHANNELBINDING") ?? "");
        if (string.Equals(Get("Channel Binding"), "require", StringComparison.OrdinalIgnoreCase))
        {
            // Npgsql skips channel binding if the server asks for another method, such as a cleartext password.
            Set("Require Auth", "ScramSHA256");
        }

        // Prisma's sslcert names the CA, not a client certificate.
        if (_isFromPrisma && Get(CertificateKeyword) is { } file && Get("SSL Key") is null && Get(CaKeyword) is null)
        {
            _settings.Remove(CertificateKeyword);
            Set(CaKeyword, file);
        }

        var authority = Get(CaKeyword) ?? environment("PGSSLROOTCERT");
        var hasDefaultCaFile = File.Exists($"{environment("HOME")}/.postgresql/root.crt");
        UsesSystemCas = authority == "system";
        if (UsesSystemCas && hasDefaultCaFile)
        {
            throw new InvalidSettingsException(
                "~/.postgresql/root.crt would override sslrootcert=system. Move that file, or name the machine's CA bundle, "
                    + "as in sslmode=verify-full&sslrootcert=/etc/ssl/certs/ca-certificates.crt.");
        }

        if (UsesSystemCas)
        {
            _settings.Remove(CaKeyword);
            Set(SslMode, "VerifyFull");
        }
        else if (!string.IsNullOrEmpty(authority) && Get(SslMode) is not ("VerifyFull" or "Disable" or "Disabled"))
        {
            Set(SslMode, Get(SslMode) is null && IsRemote ? "VerifyFull" : "VerifyCA");
        }
        else if (Get(SslMode) == "Require" && hasDefaultCaFile)
        {
            Set(SslMode, "VerifyCA");
        }
    }

    private string? Get(string keyword) => _settings.TryGetValue(keyword, out var value) ? (string)value : null;

    private void Set(string keyword, string value) => _settings[keyword] = value.Length > 0 ? value : null;

    /// <summary>SQLAlchemy appends its driver, as in <c>postgresql+psycopg:</c>.</summary>
    [GeneratedRegex(@"^\s*(\w+)(\+\w+)?:")]
    private static partial Regex Scheme();

    [GeneratedRegex("ssl|tls|gss|cert|verif|trust|crypt|secur|auth|binding|^ca$")]
    private static partial Regex SecurityParameter();

    /// <summary>No @ may follow the host, or part of an unescaped password would be logged as a host or a database.</summary>
    [GeneratedRegex(
        @"^//((?<Username>[^:/?]*)(:(?<Password>[^/?]*))?@)?" + $"{HostAndPort}(,{HostAndPort})*"
            + @"(/(?<Database>[^?@&#]*))?(\?(?<query>[^@?]*))?$")]
    private static partial Regex ServerUrl();
}
