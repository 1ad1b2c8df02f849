using System.Collections.Concurrent;
using System.Data.Common;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using LinqToDB.Interceptors;
using MySqlConnector;

namespace Webhook.Persistence.MySql;

/// <summary>Replaces MySqlConnector's check of <c>SSL CA</c>, which cannot exclude the machine's CAs.</summary>
public static class MySqlCaFile
{
    private static readonly ConcurrentDictionary<string, (string, RemoteCertificateValidationCallback?)> Cache = new();

    /// <summary>Returns a connection string that must only be used with the callback, which is null without a CA file.</summary>
    /// <param name="connectionString">The connection string, with the shared defaults.</param>
    /// <param name="isStrict">Whether to refuse the machine's CAs even with <c>VerifyFull</c>, unlike the driver.</param>
    public static (string Text, RemoteCertificateValidationCallback? Validate) Extract(string connectionString, bool isStrict)
    {
        var settings = new MySqlConnectionStringBuilder(connectionString);
        if (IsOnlyOption(settings))
        {
            // Only a mode that the operator has named keeps the driver's weaker meaning.
            isStrict = true;
            settings.SslMode = MySqlSslMode.VerifyFull;
            settings = MySqlConnections.ApplySharedDefaults(settings.ConnectionString);
        }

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
                throw new ServerCertificateException("the server has no certificate for this host name", isNameMismatch: true);
            }

            chain.ChainPolicy.RevocationMode = checksRevocation ? X509RevocationMode.Online : X509RevocationMode.NoCheck;
            // Without a host name check, the machine's CAs would admit any public certificate.
            if (!isStrict && checksName && chain.Build(server))
            {
                return true;
            }

            chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            return BuildChain(chain, server, Read(path)) ? true : throw CreateFailure(chain);
        }
    }

    /// <summary>Whether the settings name a CA file, but no mode.</summary>
    internal static bool IsOnlyOption(MySqlConnectionStringBuilder settings) =>
        settings.SslCa.Length > 0 && !settings.ContainsKey("SSL Mode");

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

    private static bool BuildChain(X509Chain chain, X509Certificate2 server, List<X509Certificate2> authorities)
    {
        // OpenSSL tries only the first CA with the issuer's name. MySQL's generated CAs share a name, and have no key identifier.
        var namesakes = authorities.GroupBy(ca => ca.Subject).Where(group => group.Count() > 1).SelectMany(group => group);
        var stores = namesakes.Select(chosen => authorities.FindAll(ca => ca == chosen || ca.Subject != chosen.Subject));
        foreach (var store in stores.Prepend(authorities))
        {
            chain.ChainPolicy.CustomTrustStore.Clear();
            chain.ChainPolicy.CustomTrustStore.AddRange(store.ToArray());
            if (chain.Build(server))
            {
                return true;
            }
        }

        return false;
    }

    private static ServerCertificateException CreateFailure(X509Chain chain)
    {
        var status = chain.ChainStatus.FirstOrDefault().Status;
        var advice = status switch
        {
            X509ChainStatusFlags.PartialChain => "; the file must contain the server's root CA",
            X509ChainStatusFlags.NotTimeValid =>
                "; that certificate or its CA has expired or is not valid yet, so renew it, or correct this machine's clock",
            _ => "",
        };
        return new ServerCertificateException($"the CA file does not verify the server's certificate ({status}){advice}");
    }

    /// <summary>Reads the PEM or DER file for each handshake, so that a rotated CA needs no restart.</summary>
    private static List<X509Certificate2> Read(string path)
    {
        try
        {
            var authorities = new X509Certificate2Collection();
            authorities.ImportFromPemFile(path);
            return authorities.Count > 0 ? [.. authorities] : [X509CertificateLoader.LoadCertificateFromFile(path)];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new ServerCertificateException("cannot read a certificate from the CA file");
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

/// <summary>The server's certificate was refused.</summary>
/// <param name="reason">A description in the form of <see cref="DatabaseFault.Describe"/>.</param>
/// <param name="isNameMismatch">Whether the certificate lacks the host name.</param>
internal sealed class ServerCertificateException(string reason, bool isNameMismatch = false) : AuthenticationException(reason)
{
    public bool IsNameMismatch => isNameMismatch;
}
