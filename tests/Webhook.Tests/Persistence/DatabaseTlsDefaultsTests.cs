using MySqlConnector;
using Npgsql;
using Webhook.Cli;
using Webhook.Persistence;

namespace Webhook.Tests.Persistence;

public sealed class DatabaseTlsDefaultsTests
{
    [Theory]
    [InlineData("Host=db", "VerifyFull")]
    [InlineData("Host=10.0.0.5", "VerifyFull")]
    [InlineData("Host=localhost.example.com", "VerifyFull")]
    [InlineData("Host=localhost,db", "VerifyFull")]
    [InlineData("Host=db;SSL Mode=", "VerifyFull")]
    [InlineData("Host=db;SslMode=Prefer", "Prefer")]
    [InlineData("Host=LocalHost", "Prefer")]
    [InlineData("Host=127.0.0.2,::1", "Prefer")]
    [InlineData("Host=/run/database", "Prefer")]
    public void Node_verifies_a_remote_server_unless_a_mode_is_named(string settings, string mode)
    {
        var postgreSql = Database.Open(DatabaseProvider.PostgreSql, settings).Options.ConnectionOptions.ConnectionString;
        var mySql = Database.Open(DatabaseProvider.MySql, settings.Replace("Prefer", "Preferred", StringComparison.Ordinal))
            .Options.ConnectionOptions.ConnectionString!;

        Assert.Equal(mode, $"{new NpgsqlConnectionStringBuilder(postgreSql).SslMode}");
        Assert.StartsWith(mode, $"{new MySqlConnectionStringBuilder(mySql).SslMode}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("postgres://db/d", "VerifyFull")]
    [InlineData("postgres://db/d?sslrootcert=ca.pem", "VerifyFull")]
    [InlineData("postgres://db/d?sslmode=prefer", "Prefer")]
    [InlineData("postgres://[::1]:5433/d", "Prefer")]
    [InlineData("postgres://localhost/d?sslrootcert=ca.pem", "VerifyCA")]
    [InlineData("mysql://db/d", "VerifyFull")]
    [InlineData("mysql://db/d?ssl-mode=REQUIRED", "Required")]
    [InlineData("mysql://db/d?socket=/run/my.sock", "Preferred")]
    [InlineData("Host=db", "VerifyFull")]
    [InlineData("Server=db", "VerifyFull")]
    public void Relay_verifies_a_remote_server_unless_a_mode_is_named(string text, string mode)
    {
        using var connection = OutboxConnection.Parse(text).Create();

        Assert.Equal(mode, connection is MySqlConnection
            ? $"{new MySqlConnectionStringBuilder(connection.ConnectionString).SslMode}"
            : $"{new NpgsqlConnectionStringBuilder(connection.ConnectionString).SslMode}");
    }
}
