using LinqToDB.Data;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Webhook.Cluster.Hosting;
using Webhook.Harness.Nodes;
using Webhook.Persistence;

namespace Webhook.Tests;

/// <summary>An in-process node that may never become ready, with access to its database and its <c>database</c> commands.</summary>
internal sealed class StoredNode : INode, IAsyncDisposable
{
    private readonly TempFolder _folder = new();
    private readonly LogLines _log = new();
    private WebApplication? _node;

    private StoredNode(NodeDatabase? database)
    {
        Setup = new NodeSetup { Database = database ?? NodeDatabase.Sqlite(_folder.File) };
        Api = Setup.Connect();
    }

    public NodeSetup Setup { get; set; }

    public HttpClient Api { get; }

    public string Output => string.Join('\n', _log);

    public string Folder => _folder.Path;

    public IServiceProvider Services => _node!.Services;

    public static async Task<StoredNode> CreateAsync(string provider) =>
        new(provider == DatabaseProvider.Sqlite ? null : await EmptyDatabase.CreateOnServerAsync(provider));

    /// <summary>Starts or restarts the node, and waits until <c>/healthz/ready</c> contains <paramref name="health"/>.</summary>
    public async Task StartAsync(string health = "Healthy")
    {
        await StopAsync();
        _node = Node.Create([.. Setup.Arguments(Folder), "--Logging:Console:LogLevel:Default=None"], services => services.AddSingleton<ILoggerProvider>(_log));
        await _node.StartAsync();
        await UntilHealthAsync(health);
    }

    public async Task StopAsync()
    {
        if (Interlocked.Exchange(ref _node, null) is { } node)
        {
            await node.StopAndReleaseAsync();
        }
    }

    public async Task<string> UntilHealthAsync(string word)
    {
        var text = "";
        await Eventually.TrueAsync(
            async () =>
            {
                using var response = await Api.GetAsync(new Uri("/healthz/ready", UriKind.Relative));
                return (text = await response.Content.ReadAsStringAsync()).Contains(word, StringComparison.Ordinal);
            },
            () => $"the health check says {word}; it says {text}; {Output}",
            seconds: 50);
        return text;
    }

    public async Task ExecuteAsync(string sql)
    {
        await using var connection = Connect();
        await connection.ExecuteAsync(sql);
    }

    public async Task<long> CountAsync(string rows)
    {
        await using var connection = Connect();
        return await connection.ExecuteAsync<long>($"SELECT COUNT(*) FROM {rows}");
    }

    /// <summary>Runs a <c>database</c> command with the node's settings, asserts its exit code, and returns its output.</summary>
    public async Task<string> RunAsync(int expectedCode, params string[] command)
    {
        var (code, output, error) = await CommandRunner.RunAsync(["database", .. command, .. Setup.Arguments(Folder)]);
        Assert.True(code == expectedCode, $"exit code {code}: {output}{error}");
        return output + error;
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        Api.Dispose();
        _log.Dispose();
        _folder.Dispose();
    }

    private DataConnection Connect() => Database.Open(Setup.Database!.Provider, Setup.Database.ConnectionString).Connect();
}
