using MySqlConnector;
using Npgsql;
using Webhook.Cli;

namespace Webhook.Tests.Cli;

public sealed class DatabaseUrlTests
{
    [Theory]
    [InlineData("postgres://a%40b:p+%C3%A4@db_1:6432/my%20db", "Username=a@b;Password=p+ä;Host=db_1;Port=6432;Database=my db")]
    [InlineData(" PostgreSQL+psycopg://[::1]/d?pool=5&connect_timeout=3\n", "Host=::1;Database=d;Timeout=3")]
    [InlineData("postgresql:///d?host=/run/postgresql&user=u", "Host=/run/postgresql;Database=d;Username=u")]
    [InlineData("postgres://h/d?channel_binding=disable&schema=s", "Host=h;Database=d;Channel Binding=Disable;Search Path=s")]
    [InlineData("postgres://h/d?sslcert=c&sslkey=k", "Host=h;Database=d;SSL Certificate=c;SSL Key=k")]
    [InlineData("postgres://h:6543/d?pgbouncer=true&connection_limit=1&supa=base-pooler.x", "Host=h;Port=6543;Database=d")]
    [InlineData("postgres://a:1,b,[::1]:3/d?target_session_attrs=read-write", "Host=a:1,b,[::1]:3;Database=d")]
    [InlineData("postgres://a,b/d?port=1", "Host=a,b;Port=1;Database=d")]
    [InlineData("postgres://a,b/d", "Host=a,b;Database=d")]
    [InlineData("postgres:///d?host=a,b&port=1,2", "Host=a:1,b:2;Database=d")]
    [InlineData("postgres://h/d?target_session_attrs=primary", "Host=h;Database=d")]
    [InlineData("pgsql://h/d", "Host=h;Database=d")]
    [InlineData("postgis://h/d", "Host=h;Database=d")]
    public void PostgreSQL_URL_means_what_its_connection_string_means(string url, string expected) =>
        Assert.Equal(Pairs($"{new NpgsqlConnectionStringBuilder(expected)}"), Pairs($"{PostgreSql(url)}"));

    [Theory]
    [InlineData("mysql2://u:p@h:3307/d?encoding=utf8mb4&reconnect=true", "Server=h;Port=3307;Database=d;User ID=u;Password=p")]
    [InlineData("mysql://localhost/d?socket=/run/my.sock", "Server=/run/my.sock;Database=d;Protocol=Unix")]
    [InlineData("mysql://h/d?ssl-cert=c&ssl-key=k&connect_timeout=3", "Server=h;Database=d;SslCert=c;SslKey=k;Connect Timeout=3")]
    [InlineData("mysql://h/d?sslaccept=strict&sslcert=ca.pem", "Server=h;Database=d;SslMode=VerifyFull;SslCa=ca.pem")]
    [InlineData("mysql://a:1,b:1/d", "Server=a,b;Port=1;Database=d")]
    [InlineData("mysql://a,b:1/d", "Server=a,b;Port=1;Database=d")]
    [InlineData("mysql://a,b/d", "Server=a,b;Database=d")]
    public void MySQL_URL_means_what_its_connection_string_means(string url, string expected) =>
        Assert.Equal(Pairs($"{new MySqlConnectionStringBuilder(expected)}"), Pairs($"{MySql(url)}"));

    [Theory]
    [InlineData("sqlite:db/a%2Db.db", "db/a-b.db")]
    [InlineData("sqlite3:/srv/a.db?timeout=5000", "/srv/a.db")]
    [InlineData("sqlite:///srv/a.db", "/srv/a.db")]
    [InlineData("sqlite:////srv/a.db", "/srv/a.db")]
    [InlineData("sqlite:///Webhook.Cli.dll", "Webhook.Cli.dll")]
    public void SQLite_URL_names_its_file(string url, string path) => Assert.Equal($"Data Source={path}", Convert(url));

    [Theory]
    [InlineData("sslmode=disable", SslMode.Disable, MySqlSslMode.Disabled)]
    [InlineData("sslmode=prefer", SslMode.Prefer, MySqlSslMode.Preferred)]
    [InlineData("sslmode=require", SslMode.Require, MySqlSslMode.Required)]
    [InlineData("ssl-mode=REQUIRED", SslMode.Require, MySqlSslMode.Required)]
    [InlineData("sslmode=verify-ca", SslMode.VerifyCA, MySqlSslMode.VerifyCA)]
    [InlineData("sslmode=require&sslrootcert=ca.pem", SslMode.VerifyCA, MySqlSslMode.VerifyCA)]
    [InlineData("sslca=ca.pem", SslMode.VerifyFull, MySqlSslMode.VerifyFull)]
    [InlineData("ssl_mode=verify_identity&ssl-ca=ca.pem", SslMode.VerifyFull, MySqlSslMode.VerifyFull)]
    [InlineData("sslrootcert=system", SslMode.VerifyFull, MySqlSslMode.VerifyFull)]
    [InlineData("sslaccept=strict", SslMode.VerifyFull, MySqlSslMode.VerifyFull)]
    [InlineData("sslaccept=strict&sslmode=require", SslMode.VerifyFull, MySqlSslMode.VerifyFull)]
    [InlineData("sslmode=require&sslaccept=strict", SslMode.VerifyFull, MySqlSslMode.VerifyFull)]
    [InlineData("ssl={\"rejectUnauthorized\":true}", SslMode.VerifyFull, MySqlSslMode.VerifyFull)]
    [InlineData("ssl={rejectUnauthorized:%20true}", SslMode.VerifyFull, MySqlSslMode.VerifyFull)]
    [InlineData("sslaccept=accept_invalid_certs", SslMode.Require, MySqlSslMode.Required)]
    [InlineData("ssl={\"rejectUnauthorized\":false}", SslMode.Require, MySqlSslMode.Required)]
    [InlineData("ssl=true", SslMode.VerifyFull, MySqlSslMode.VerifyFull)]
    public void TLS_is_never_weaker_than_the_URL_asks(string query, SslMode postgreSql, MySqlSslMode mySql) =>
        Assert.Equal((postgreSql, mySql), (PostgreSql($"postgres://h/d?{query}").SslMode, MySql($"mysql://h/d?{query}").SslMode));

    [Theory]
    [InlineData("PGSSLMODE", "verify-full", "", "SSL Mode=VerifyFull")]
    [InlineData("PGSSLMODE", "no-verify", "", "SSL Mode=Require")]
    [InlineData("PGSSLMODE", "no-verify", "sslmode=verify-full", "SSL Mode=VerifyFull")]
    [InlineData("PGCHANNELBINDING", "require", "", "Channel Binding=require")]
    [InlineData("PGCHANNELBINDING", "disable", "channel_binding=require", "Channel Binding=require")]
    public void A_variable_applies_unless_the_URL_has_its_parameter(string variable, string value, string query, string expected)
    {
        var url = DatabaseUrl.Parse($"postgres://h/d?{query}", name => name == variable ? value : null)!;
        Assert.Contains(expected, Pairs(url.ConnectionString));
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("SkipCertificateRevocationCheck=false", false)]
    public void MySQL_checks_revocation_only_on_request(string option, bool skips)
    {
        using var connection = OutboxConnection.Parse($"Server=h;SSL Mode=VerifyFull;{option}").Create();
        Assert.Equal(skips, new MySqlConnectionStringBuilder(connection.ConnectionString).SkipCertificateRevocationCheck);
    }

    [Fact]
    public void Require_verifies_the_server_once_the_default_CA_file_exists()
    {
        using var folder = new TempFolder();
        var home = folder.File;
        Assert.Equal(SslMode.Require, Mode());

        Directory.CreateDirectory($"{home}/.postgresql");
        File.WriteAllText($"{home}/.postgresql/root.crt", "");
        Assert.Equal(SslMode.VerifyCA, Mode());

        SslMode Mode() => new NpgsqlConnectionStringBuilder(
            DatabaseUrl.Parse("postgres://h/d?sslmode=require", name => name == "HOME" ? home : null)!.ConnectionString).SslMode;
    }

    [Theory]
    [InlineData("postgres://h/d", 15)]
    [InlineData("mysql://h/d", 15)]
    [InlineData("Host=h;ConnectionLifetime=99", 99)]
    [InlineData("Server=h;ConnectionLifeTime=99", 99)]
    public void Pooled_connections_expire_so_that_the_relay_leaves_a_former_primary(string text, int seconds)
    {
        using var connection = OutboxConnection.Parse(text).Create();
        Assert.Contains($"Connection Lifetime={seconds}", Pairs(connection.ConnectionString));
    }

    [Theory]
    [InlineData("postgres://u:hush@h/d?pool=5?sslmode=verify-full", "malformed")]
    [InlineData("postgres://u:hush@h/d?sslcrl=list.pem", "sslcrl")]
    [InlineData("mysql://u:hush@h/d?sslcipher=x", "sslcipher")]
    [InlineData("mysql://u:hush@h/d?tls=true", "ssl-mode=VERIFY_IDENTITY")]
    [InlineData("mysql://u:hush@h/d?verifyServerCertificate=true", "ssl-mode=VERIFY_IDENTITY")]
    [InlineData("mysql://h/d?ssl={\"rejectUnauthorized\":true,\"ca\":\"hush\"}", "ssl-ca")]
    [InlineData("mysql://u:hush@a:1,b:2/d", "same port")]
    [InlineData("postgres://u:hush@a,b/d?port=1,2,3", "each host")]
    [InlineData("postgres://u:hush@a,b/d?target_session_attrs=standby", "writable")]
    [InlineData("postgres://u:hush@h/d?sslmode=", "sslmode")]
    [InlineData("postgres://u:hush@h/d?sslmode=verify-full&ssl=false", "conflicts")]
    [InlineData("postgres://u:hush@h/d&sslmode=require", "malformed")]
    [InlineData("postgres://h/d?password=a&hush=b", "Percent-encode")]
    [InlineData("postgres://u:hush/d", "malformed")]
    [InlineData("postgres://u:hush@h", "needs a host and a database")]
    [InlineData("sqlserver://u:hush@h/d", "postgres://")]
    [InlineData("Host=h;Port=hush", "invalid")]
    [InlineData("Server=h;hush=1", "invalid")]
    [InlineData("host=h port=5432 user=u password=hush dbname=d", "semicolon")]
    [InlineData("Host=h;Username=u Password = hush", "semicolon")]
    [InlineData("Server=h,Database=d,Pwd=hush", "semicolon")]
    [InlineData("sqlite:", "missing")]
    [InlineData("", "WEBHOOK_OUTBOX_DATABASE")]
    public void An_error_names_the_problem_but_no_password(string text, string keyWord)
    {
        var error = Assert.Throws<InvalidSettingsException>(() => OutboxConnection.Parse(text)).Message;
        Assert.Contains(keyWord, error, StringComparison.Ordinal);
        Assert.DoesNotContain("hush", error, StringComparison.Ordinal);
    }

    [Fact]
    public void A_password_with_any_two_special_characters_is_read_exactly_or_rejected_without_being_quoted()
    {
        const string Special = "@:/?#&=;'\" \\[]+%,";
        foreach (var password in Special.SelectMany(first => Special.Select(second => $"12{first}hush{second}hush")))
        {
            Assert.Equal(password, MySql($"mysql://u:{Uri.EscapeDataString(password)}@h/d").Password);
            try
            {
                Assert.Equal(password, PostgreSql($"postgres://u:{password}@h/d").Password);
            }
            catch (InvalidSettingsException e)
            {
                Assert.DoesNotContain("hush", e.Message, StringComparison.Ordinal);
            }
        }
    }

    private static string Convert(string url) => DatabaseUrl.Parse(url, _ => null)!.ConnectionString;

    private static NpgsqlConnectionStringBuilder PostgreSql(string url) => new(Convert(url));

    private static MySqlConnectionStringBuilder MySql(string url) => new(Convert(url));

    private static string[] Pairs(string connectionString) => [.. connectionString.Split(';').Order(StringComparer.Ordinal)];
}
