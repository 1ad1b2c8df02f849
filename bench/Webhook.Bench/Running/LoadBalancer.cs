using System.Diagnostics;
using System.Text.RegularExpressions;
using Webhook.Harness.Nodes;

namespace Webhook.Bench.Running;

/// <summary>
/// nginx with the manual's configuration. Sticky sessions send all loopback clients to the same position in the list of nodes,
/// so there is one port for each rotation of that list. Together, the ports use every node.
/// </summary>
internal sealed partial class LoadBalancer : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("webhook-nginx-").FullName;
    private readonly Process _process;

    public LoadBalancer(IReadOnlyList<NodeProcess> nodes)
    {
        using var reader = new StreamReader(typeof(LoadBalancer).Assembly.GetManifestResourceStream("nginx.conf")!);
        var sample = reader.ReadToEnd();
        Urls = [.. nodes.Select(_ => new Uri($"http://127.0.0.1:{Ports.Free()}"))];
        var servers = Urls.Select((url, first) => $$"""
            upstream nodes-{{first}} { ip_hash; {{ListServers(nodes, first)}} }
            upstream nodes-{{first}}-fallback { ip_hash; {{ListServers(nodes, first)}} }
            server {
                listen {{url.Authority}};
                {{sample.Replace("http://webhook", $"http://nodes-{first}", StringComparison.Ordinal)}}
            }
            """);
        var file = Path.Combine(_folder, "nginx.conf");
        File.WriteAllText(file, $$"""
            daemon off;
            master_process off;
            pid pid;
            error_log errors;
            events { }
            http {
                access_log off;
                client_body_temp_path body;
                proxy_temp_path proxy;
                fastcgi_temp_path fastcgi;
                uwsgi_temp_path uwsgi;
                scgi_temp_path scgi;
                {{string.Join('\n', MapDirective().Matches(sample).Select(map => map.Value))}}
                {{string.Join('\n', servers)}}
            }
            """);
        _process = Process.Start("nginx", ["-e", "stderr", "-p", _folder, "-c", file]);
    }

    public IReadOnlyList<Uri> Urls { get; }

    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private static string ListServers(IReadOnlyList<NodeProcess> nodes, int first) =>
        string.Join(' ', nodes.Skip(first).Concat(nodes.Take(first)).Select(node => $"server {node.Setup.Url.Authority};"));

    [GeneratedRegex(@"map \$.*")]
    private static partial Regex MapDirective();
}
