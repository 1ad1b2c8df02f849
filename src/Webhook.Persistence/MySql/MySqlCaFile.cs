using System.Collections.Concurrent;
using System.Data.Common;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using LinqToDB.Interceptors;
using MySqlConnector;

namespace Webhook.Persistence.MySql;

/// <summary>
/// Replaces MySqlConnector's check of <c>SSL CA</c>. The driver verifies only the last certificate of the server's chain, so it
/// accepts a forged certificate that is followed by the CA's. It also cannot exclude the machine's CAs.
/// </summary>
public static class MySqlCaFile
{
    private static readonly ConcurrentDictionary<string, (string, RemoteCertificateValidationCallback?)> Cache = new();

    /// <summary>Returns a connection string that must only be used with the callback, which is null without a CA file.</summary>
    /// <param name="connectionString">The configured connection string.</param>
    /// <param name="isStrict">Whether to refuse the machine's CAs and expired certificates, which the driver accepts.</param>
    public static (string Text, RemoteCertificateValidationCallback? Validate) Extract(string connectionString, bool isStrict)
    {
        var settings = new MySqlConnectionStringBuilder(connectionString);
        if (settings is not { SslMode: >= MySqlSslMode.VerifyCA, SslCa: [_, ..] path, Server: not ['/', ..] })
        {
            return (connectionString, null);
        }

        var checksName = settings.SslMode == MySqlSslMode.VerifyFull;
        var checksRevocation = checksName && !settings.SkipCertificateRevocationCheck;
        // The driver calls a callback only with these settings.
        settings.SslMode = MySqlSslMode.Required;
        settings.SslCa = "";
        settings.SkipCertificateRevocationCheck = false;
        return (settings.ConnectionString, Validate);

        bool Validate(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
        {
            if (certificate is not X509Certificate2 server || chain is null
                || (checksName && errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch)))
            {
                throw new AuthenticationException("The server has no certificate for this host name.");
            }

            chain.ChainPolicy.RevocationMode = checksRevocation ? X509RevocationMode.Online : X509RevocationMode.NoCheck;
            if (!isStrict && chain.Build(server))
            {
                return true;
            }

            TrustOnly(path, chain.ChainPolicy);
            chain.ChainPolicy.VerificationFlags = isStrict ? default : X509VerificationFlags.IgnoreNotTimeValid;
            return chain.Build(server) ? true : throw new AuthenticationException(
                $"The CA file does not verify the server's certificate ({chain.ChainStatus.FirstOrDefault().Status}).");
        }
    }

    /// <summary>Call this on a node's connection once its host is selected. Ignores other drivers' connections.</summary>
    internal static void Apply(DbConnection connection)
    {
        if (connection is MySqlConnection mySql
            && Cache.GetOrAdd(mySql.ConnectionString, key => Extract(key, isStrict: false)) is (var text, { } validate))
        {
            mySql.ConnectionString = text;
            mySql.RemoteCertificateValidationCallback = validate;
        }
    }

    /// <summary>Reads the PEM or DER file for each handshake, so that a rotated CA needs no restart.</summary>
    private static void TrustOnly(string path, X509ChainPolicy policy)
    {
        policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        try
        {
            policy.CustomTrustStore.ImportFromPemFile(path);
            if (policy.CustomTrustStore.Count == 0)
            {
                policy.CustomTrustStore.Add(X509CertificateLoader.LoadCertificateFromFile(path));
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new AuthenticationException($"Cannot read a certificate from the CA file {path}.");
        }
    }

    internal sealed class Interceptor : ConnectionInterceptor
    {
        public override void ConnectionOpening(ConnectionEventData eventData, DbConnection connection) => Apply(connection);

        public override Task ConnectionOpeningAsync(
            ConnectionEventData eventData, DbConnection connection, CancellationToken cancellationToken)
        {
            Apply(connection);
            return Task.CompletedTask;
        }
    }
}
