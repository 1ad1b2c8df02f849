using System.Data.Common;
using System.Security.Authentication;
using System.Security.Cryptography;
using MySqlConnector;
using Npgsql;
using Webhook.Persistence.Hosts;
using Webhook.Persistence.MySql;

namespace Webhook.Persistence;

/// <summary>Finds and explains failures to verify a database server.</summary>
public static class DatabaseTls
{
    private const string CaFile = "/etc/webhook/database.pem";

    /// <summary>Like <see cref="DatabaseFault.Describe"/>. Returns null if TLS is not the cause.</summary>
    /// <param name="failure">The driver's exception.</param>
    /// <param name="isUrl">Whether the advice must use a URL's parameters instead of a connection string's keywords.</param>
    public static string? Describe(Exception failure, bool isUrl = false)
    {
        var (ca, verifyCa, require, disable) = (failure is MySqlException, isUrl) switch
        {
            (false, false) => ("Root Certificate", "SSL Mode=VerifyCA", "SSL Mode=Require", "SSL Mode=Disable"),
            (false, true) => ("sslrootcert", "sslmode=verify-ca", "sslmode=require", "sslmode=disable"),
            (true, false) => ("SSL CA", "SSL Mode=VerifyCA", "SSL Mode=Required", "SSL Mode=Disabled"),
            (true, true) => ("ssl-ca", "ssl-mode=VERIFY_CA", "ssl-mode=REQUIRED", "ssl-mode=DISABLED"),
        };
        var target = isUrl ? "the URL's parameters" : "the connection string";
        var mariaDb = failure is MySqlException
            ? "the certificate that MariaDB 11.4 and newer generate is refused because it cannot be verified safely, so give "
                + "such a server a certificate from a CA; "
            : "";
        return failure switch
        {
            NpgsqlException { InnerException: AggregateException { InnerException: { } first } } => Describe(first, isUrl),
            MySqlException when failure.GetBaseException() is ServerCertificateException { IsNameMismatch: true } refused =>
                $"TLS handshake failed: {refused.Message}; check the host name; if your CA's certificates lack it, as on Cloud "
                    + $"SQL, use {verifyCa} in {target}, which still verifies the server against {ca}",
            MySqlException when failure.GetBaseException() is ServerCertificateException refused =>
                $"TLS handshake failed: {refused.Message}; check {ca}, and see \"Verify the server's certificate\" in "
                    + "docs/databases.md",
            // The drivers' own checks do not say which test the certificate failed.
            DbException { InnerException: AuthenticationException } =>
                "TLS handshake failed; the server's certificate must have this host name, must not have expired, and must be "
                    + $"from a trusted root CA; {mariaDb}for a private CA, add {ca}={CaFile} to {target}; if that CA's "
                    + $"certificates lack the host name, as on Cloud SQL, also use {verifyCa}, which still verifies the server "
                    + $"against that file; as a last resort, use {require} instead of both, which encrypts but accepts any "
                    + "server",
            NpgsqlException { InnerException: { } inner } when IsUnreadableFile(inner) =>
                $"TLS handshake failed: cannot read a certificate; check {ca} and any client certificate",
            NpgsqlException { InnerException: null, SqlState: null } or MySqlException { InnerException: null, SqlState: null }
                when IsNotOffered(failure.Message) =>
                $"the server does not support TLS; turn it on there, or on a trusted network use {disable} in {target}",
            _ => null,
        };
    }

    /// <summary>
    /// Connects to every listed host, because a standby's certificate would otherwise fail only at a failover. Returns the first
    /// host whose TLS fails, and why. Other failures are ignored.
    /// </summary>
    /// <param name="engine">The kind of database.</param>
    /// <param name="connectionString">The connection string, with the shared defaults.</param>
    /// <param name="connect">Creates the connection, if it is not to have a node's settings.</param>
    /// <param name="isUrl">As for <see cref="Describe"/>.</param>
    public static async Task<string?> FindFaultAsync(
        DatabaseEngine engine, string connectionString, Func<string, DbConnection>? connect = null, bool isUrl = false)
    {
        if (!engine.IsRemote(connectionString))
        {
            return null;
        }

        var servers = engine.ListHosts(connectionString)?.Names
            .Select(host => engine.UseHost(connectionString, new Primary(host, HasShortTimeout: false)));
        var faults = await Task.WhenAll((servers ?? [connectionString]).Select(CheckAsync));
        return Array.Find(faults, fault => fault is not null);

        async Task<string?> CheckAsync(string server)
        {
            try
            {
                await using var connection = (connect ?? engine.CreateUnpooledConnection)(server);
                MySqlCaFile.Apply(connection);
                await connection.OpenAsync();
                return null;
            }
            catch (Exception e) when (Database.IsFault(e))
            {
                return Describe(e, isUrl) is { } fault ? $"Cannot verify the {engine.DescribeLocation(server)}: {fault}." : null;
            }
        }
    }

    private static bool IsUnreadableFile(Exception failure) =>
        failure is FileNotFoundException or DirectoryNotFoundException or UnauthorizedAccessException or CryptographicException;

    /// <summary>Neither driver has a code for this.</summary>
    private static bool IsNotOffered(string message) =>
        message.Contains("No SSL enabled", StringComparison.Ordinal)
        || message.Contains("does not support SSL", StringComparison.Ordinal);
}
