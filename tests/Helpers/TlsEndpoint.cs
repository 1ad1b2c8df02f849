using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging;

namespace Webhook.Tests;

/// <summary>An https endpoint, whose certificate nobody trusts unless the test gives one. Each request needs a connection of its own.</summary>
internal sealed class TlsEndpoint : IAsyncDisposable
{
    private readonly X509Certificate2 _certificate;
    private readonly WebApplication _app;
    private int _connections;
    private int _requests;

    private TlsEndpoint(X509Certificate2 certificate, X509Certificate2Collection intermediates, CipherSuitesPolicy? suites)
    {
        // Windows cannot use a key that exists only in memory.
        _certificate = X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), password: null);
        certificate.Dispose();
        // Offline: this process must not fetch what the certificate names, either.
        var sent = new SslServerAuthenticationOptions
        {
            ServerCertificateContext = SslStreamCertificateContext.Create(_certificate, intermediates, offline: true),
            CipherSuitesPolicy = suites
        };
        var builder = WebApplication.CreateSlimBuilder(["--hostBuilder:reloadConfigOnChange=false"]);
        builder.Logging.ClearProviders();
        builder.WebHost.UseKestrelHttpsConfiguration();
        builder.WebHost.ConfigureKestrel(k => k.Listen(IPAddress.Loopback, 0, l =>
        {
            l.Use(next => connection =>
            {
                Interlocked.Increment(ref _connections);
                return next(connection);
            });
            l.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = _ => ValueTask.FromResult(sent) });
        }));
        _app = builder.Build();
        _app.MapFallback((HttpResponse response) =>
        {
            response.Headers.Connection = "close";
            return Results.Ok(Interlocked.Increment(ref _requests));
        });
    }

    public int Connections => _connections;

    public int Requests => _requests;

    public Uri Url => new(_app.Urls.Single());

    /// <summary>
    /// Starts an endpoint with <paramref name="certificate"/>, which it disposes of; by default one that signs itself. It sends
    /// <paramref name="intermediates"/>, too.
    /// </summary>
    public static async Task<TlsEndpoint> StartAsync(X509Certificate2? certificate = null, params X509Certificate2[] intermediates)
    {
        var endpoint = new TlsEndpoint(certificate ?? Create(), [.. intermediates], null);
        await endpoint._app.StartAsync();
        return endpoint;
    }

    /// <summary>Starts an endpoint that takes <paramref name="suite"/> alone.</summary>
    public static async Task<TlsEndpoint> StartAsync(X509Certificate2 certificate, TlsCipherSuite suite)
    {
        var endpoint = new TlsEndpoint(certificate, [], OperatingSystem.IsWindows() ? null : new CipherSuitesPolicy([suite]));
        await endpoint._app.StartAsync();
        return endpoint;
    }

    public async ValueTask DisposeAsync()
    {
        await _app.StopAsync();
        await _app.DisposeAsync();
        _certificate.Dispose();
    }

    private static X509Certificate2 Create()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=127.0.0.1", key, HashAlgorithmName.SHA256);
        return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
    }
}
