using System.Net;
using System.Net.Sockets;
using LinqToDB.Data;
using Microsoft.AspNetCore.Builder;
using Webhook.Cluster.Hosting;

namespace Webhook.Tests.Hosting;

[HasSystemTests]
public sealed class HealthTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    [SystemTest]
    public async Task A_node_whose_journal_cannot_be_written_is_alive_but_not_ready_until_it_can()
    {
        await using var node = await StartAsync();
        await AnswersAsync(node, "/healthz/ready", HttpStatusCode.OK);
        await RunAsync("ALTER TABLE webhook_probe RENAME TO webhook_gone");
        await AnswersAsync(node, "/healthz/ready", HttpStatusCode.ServiceUnavailable);
        await AnswersAsync(node, "/healthz/live", HttpStatusCode.OK);
        await RunAsync("ALTER TABLE webhook_gone RENAME TO webhook_probe");
        await AnswersAsync(node, "/healthz/ready", HttpStatusCode.OK);
    }

    [Fact]
    [SystemTest]
    public async Task Node_with_stale_reads_is_not_ready()
    {
        await using var node = await StartAsync();
        await AnswersAsync(node, "/healthz/ready", HttpStatusCode.OK);
        await RunAsync("CREATE TRIGGER lag AFTER UPDATE ON webhook_probe BEGIN UPDATE webhook_probe SET seen_at = 1; END");
        await AnswersAsync(node, "/healthz/ready", HttpStatusCode.ServiceUnavailable);
        await RunAsync("DROP TRIGGER lag");
        await AnswersAsync(node, "/healthz/ready", HttpStatusCode.OK);
    }

    [Fact]
    public async Task A_node_that_found_no_cluster_yet_is_alive_but_not_ready()
    {
        using var closed = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        await using var node = await StartAsync($"--Webhook:Cluster:SeedNodes:0=akka.tcp://webhook@{closed.LocalEndPoint}");
        await AnswersAsync(node, "/healthz/live", HttpStatusCode.OK);
        await AnswersAsync(node, "/healthz/ready", HttpStatusCode.ServiceUnavailable, "has not joined");
    }

    private async Task RunAsync(string statement)
    {
        using var database = _folder.OpenDatabase().Connect();
        await database.ExecuteAsync(statement);
    }

    private async Task<WebApplication> StartAsync(params string[] settings)
    {
        var node = Node.Create(
        [
            "--Webhook:Http:Url=http://127.0.0.1:0",
            "--Webhook:Remoting:Port=0",
            $"--Webhook:Persistence:ConnectionString=Data Source={_folder.File}",
            "--Logging:LogLevel:Default=None",
            .. settings,
        ]);
        await node.StartAsync();
        return node;
    }

    private static async Task AnswersAsync(WebApplication node, string path, HttpStatusCode expected, string reason = "")
    {
        var url = node.Urls.Single();
        using var http = new HttpClient();
        await Eventually.TrueAsync(
            async () =>
            {
                using var answer = await http.GetAsync(new Uri($"{url}{path}"));
                return answer.StatusCode == expected
                    && (await answer.Content.ReadAsStringAsync()).Contains(reason, StringComparison.Ordinal);
            },
            $"{path} returns {expected} {reason}");
    }
}
