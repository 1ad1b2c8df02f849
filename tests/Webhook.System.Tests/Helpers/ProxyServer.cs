using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Webhook.Harness.Nodes;

namespace Webhook.Tests;

/// <summary>A real proxy on loopback, with a folder of its own.</summary>
internal sealed class ProxyServer : IAsyncDisposable
{
    private readonly string _folder;
    private readonly Process _process;

    private ProxyServer(string folder, Process process, int port) => (_folder, _process, Port) = (folder, process, port);

    public int Port { get; }

    /// <summary>What it wrote.</summary>
    public string Log => File.ReadAllText(LogIn(_folder));

    /// <summary>
    /// Starts Tinyproxy, which programs use to reach others; with <paramref name="credentials"/> (name and password, with a blank
    /// between) it asks for them.
    /// </summary>
    public static Task<ProxyServer> StartForwardAsync(string? credentials = null, string rules = "") => StartAsync(
        "tinyproxy",
        (folder, port) => $"""
            Listen 127.0.0.1
            Port {port}
            Allow 127.0.0.1
            LogLevel Connect
            LogFile "{LogIn(folder)}"
            {(credentials is null ? "" : $"BasicAuth {credentials}")}
            {rules}

            """,
        file => ["-d", "-c", file]);

    /// <summary>Starts nginx, which speaks https for the server behind it.</summary>
    /// <param name="location">How it passes requests on.</param>
    /// <param name="certificate">Its certificate, with the key.</param>
    /// <param name="upstream">An upstream block that <paramref name="location"/> refers to.</param>
    public static Task<ProxyServer> StartReverseAsync(string location, X509Certificate2 certificate, string upstream = "") => StartAsync(
        "nginx",
        (folder, port) =>
        {
            File.WriteAllText(
                Path.Combine(folder, "certificate.pem"),
                $"{certificate.ExportCertificatePem()}\n{certificate.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem()}\n");
            return $$"""
                daemon off;
                pid {{folder}}/pid;
                error_log {{LogIn(folder)}};
                events { }
                http {
                    access_log off;
                    client_body_temp_path {{folder}}/body;
                    proxy_temp_path {{folder}}/proxy;
                    fastcgi_temp_path {{folder}}/fastcgi;
                    uwsgi_temp_path {{folder}}/uwsgi;
                    scgi_temp_path {{folder}}/scgi;
                    {{upstream}}
                    server {
                        listen 127.0.0.1:{{port}} ssl;
                        ssl_certificate {{folder}}/certificate.pem;
                        ssl_certificate_key {{folder}}/certificate.pem;
                        {{location}}
                    }
                }
                """;
        },
        file => ["-e", "stderr", "-c", file]);

    /// <summary>The maps and upstreams that the manual adds to the http block, with <paramref name="servers"/>.</summary>
    public static string SampleUpstreams(string servers)
    {
        var lines = Regex.Match(Repository.Read("docs", "reverse-proxy.md"), "```nginx\n( *map [^`]+)```").Groups[1].Value;
        return Regex.Replace(lines, "ip_hash;[^}]+", servers);
    }

    /// <summary>Starts Apache with TLS. Unlike nginx, it can renegotiate. Every path returns 200, unless <paramref name="directives"/> prevent it.</summary>
    public static Task<ProxyServer> StartApacheAsync(string directives) => StartAsync(
        "apache2",
        (folder, port) => $"""
            LoadModule mpm_event_module /usr/lib/apache2/modules/mod_mpm_event.so
            LoadModule authz_core_module /usr/lib/apache2/modules/mod_authz_core.so
            LoadModule alias_module /usr/lib/apache2/modules/mod_alias.so
            LoadModule ssl_module /usr/lib/apache2/modules/mod_ssl.so
            ServerName 127.0.0.1
            Listen 127.0.0.1:{port}
            DefaultRuntimeDir {folder}
            PidFile {folder}/pid
            ErrorLog {LogIn(folder)}
            AliasMatch .* /dev/null
            SSLEngine on
            {directives}

            """,
        file => ["-X", "-f", file]);

    public async ValueTask DisposeAsync()
    {
        // Tinyproxy does not always exit on SIGTERM. nginx has worker processes.
        _process.Kill(entireProcessTree: true);
        await _process.WaitForExitAsync().WaitAsync(TimeSpan.FromSeconds(20));
        _process.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private static async Task<ProxyServer> StartAsync(string program, Func<string, int, string> settings, Func<string, string[]> arguments)
    {
        var folder = Directory.CreateTempSubdirectory($"webhook-{program}-").FullName;
        var port = Ports.Free();
        var file = Path.Combine(folder, "settings");
        await File.WriteAllTextAsync(file, settings(folder, port));
        await File.WriteAllTextAsync(LogIn(folder), "");
        var server = new ProxyServer(folder, Process.Start(new ProcessStartInfo(program, arguments(file)))!, port);
        await Eventually.TrueAsync(server.AnswersAsync, () => $"{program} answers; it wrote:\n{server.Log}", TimeSpan.FromSeconds(20));
        return server;
    }

    private static string LogIn(string folder) => Path.Combine(folder, "log");

    private async Task<bool> AnswersAsync()
    {
        try
        {
            using var client = new TcpClient();
            await client.ConnectAsync(IPAddress.Loopback, Port);
            return true;
        }
        catch (SocketException) when (!_process.HasExited)
        {
            return false;
        }
    }
}
