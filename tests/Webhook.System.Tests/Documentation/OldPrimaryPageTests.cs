using System.Data.Common;
using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using MySqlConnector;
using Npgsql;
using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;
using static Webhook.Tests.Documentation.OperatorShell;

namespace Webhook.Tests.Documentation;

/// <summary>Follows "Fetch lost settings from the old primary" in <c>docs/failover.md</c>.</summary>
public sealed class OldPrimaryPageTests : IDisposable
{
    private const string Page = "failover.md";
    private const string Plant = "CREATE TABLE planted (id int); INSERT INTO planted VALUES (7)";

    private readonly OperatorShell _shell = new();

    public void Dispose() => _shell.Dispose();

    [Fact]
    public async Task A_copy_of_a_crashed_PostgreSQL_primary_starts_on_another_port_with_its_data()
    {
        await using var primary = await PostgresServer.StartNewAsync();
        await using var connection = new NpgsqlConnection($"{primary.ConnectionString};Pooling=false");
        await QueryAsync(connection, Plant);
        var data = (string)(await QueryAsync(connection, "SHOW data_directory"))!;
        await primary.KillAsync();

        var port = Ports.Free();
        await using var toCopy = new NpgsqlConnection($"{primary.ConnectionString};Port={port};Pooling=false");
        await AssertCopyStartsAsync(
            Block(Page, "cp -RLp /var/lib/postgresql").Replace("/var/lib/postgresql/15/main", data, StringComparison.Ordinal),
            Block(Page, "-u postgres").Replace("/usr/lib/postgresql/15/bin/", "", StringComparison.Ordinal), port, toCopy);
    }

    [Fact]
    public async Task A_copy_of_a_crashed_MySQL_primary_starts_on_another_port_with_its_data()
    {
        await using var primary = await MySqlServer.StartPrimaryAsync();
        await primary.RunAsync($"{Plant}; FLUSH ENGINE LOGS");
        var data = (string)(await primary.RunAsync("SELECT @@datadir"))!;
        await primary.KillAsync();

        var port = Ports.Free();
        await using var toCopy = new MySqlConnection($"{primary.Database.ConnectionString};Port={port};Pooling=false");
        await AssertCopyStartsAsync(
            Block(Page, "cp -RLp /var/lib/mysql").Replace("/var/lib/mysql", data, StringComparison.Ordinal),
            Block(Page, MySqlServer.IsMariaDb ? "-u mysql mariadbd" : "-u mysql mysqld"), port, toCopy);
    }

    [Fact]
    public async Task Importing_one_line_restores_a_URL_with_its_credential_and_keeps_other_subscriptions_newer_settings()
    {
        const string Lost = "/v1/subscriptions/customer-1";
        const string Newer = "/v1/subscriptions/customer-10";
        await using var node = await ApiNode.StartAsync();
        var url = node.Http.BaseAddress!.GetLeftPart(UriPartial.Authority);
        _shell.Variables["WEBHOOK_URL"] = url;
        await PutBothAsync("""{"callback_url":"https://exported.example.com/hook","authorization":"Bearer 1"}""");
        await _shell.RunAsync(
            Block(Page, "mkdir -p ~/failover && cd ~/failover && umask")
                .Replace("http://127.0.0.1:41327", url, StringComparison.Ordinal));
        await PutBothAsync("""{"callback_url":"https://live.example.com/hook","authorization":null}""");

        await _shell.RunAsync($"cd ~/failover\n{Block(Page, "{ echo")}");

        var restored = await node.GetAsync(Lost);
        Assert.Equal("https://exported.example.com/hook", restored.GetProperty("callback_url").GetString());
        Assert.True(restored.GetProperty("authorization_set").GetBoolean());
        Assert.Equal("https://live.example.com/hook", (await node.GetAsync(Newer)).GetProperty("callback_url").GetString());

        Task PutBothAsync(string json) =>
            Task.WhenAll(node.OkAsync(HttpMethod.Put, Lost, json), node.OkAsync(HttpMethod.Put, Newer, json));
    }

    [Fact]
    public async Task A_line_without_its_newer_fields_keeps_those_and_leaves_the_new_host_none_of_the_old_credentials()
    {
        const string Route = "/v1/subscriptions/customer-1";
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var node = await ApiNode.StartAsync();
        var url = node.Http.BaseAddress!.GetLeftPart(UriPartial.Authority);
        _shell.Variables["WEBHOOK_URL"] = url;
        await PutAsync(new { callback_url = endpoint.Url, headers = JsonNode.Parse("""{"X-Api-Key":"new"}""") });
        await _shell.RunAsync(
            Block(Page, "mkdir -p ~/failover && cd ~/failover && umask")
                .Replace("http://127.0.0.1:41327", url, StringComparison.Ordinal));
        var oldHeaders = JsonNode.Parse("""{"X-Api-Key":"old","X-Tenant":"old"}""");
        await PutAsync(new { authorization = "Bearer old", headers = oldHeaders, max_in_flight = 4 });
        await node.OkAsync(HttpMethod.Post, $"{Route}/pause");
        var commands = Block(Page, "{ echo").Split('\n');
        const string DeleteNewerFields = """sed -i -E 's/"(max_in_flight|paused)":[^,]*,//g' customer-1.json""";

        await _shell.RunAsync(string.Join('\n', "cd ~/failover", commands[0], DeleteNewerFields, commands[1]));

        var view = await node.GetAsync(Route);
        Assert.Equal((4, "Paused"), (view.GetProperty("max_in_flight").GetInt32(), view.GetProperty("phase").GetString()));
        Assert.False(view.GetProperty("authorization_set").GetBoolean());
        await node.OkAsync(HttpMethod.Post, $"{Route}/test");
        var headers = Assert.Single(endpoint.All).Headers;
        Assert.Equal("new", headers["X-Api-Key"]);
        Assert.False(headers.ContainsKey("X-Tenant"));

        Task PutAsync(object settings) => node.OkAsync(HttpMethod.Put, Route, JsonSerializer.Serialize(settings));
    }

    private static async Task<object?> QueryAsync(DbConnection connection, string sql)
    {
        await connection.CloseAsync();
        await connection.OpenAsync();
        await using var command = connection.CreateCommand();
        command.CommandText = sql;
        return await command.ExecuteScalarAsync();
    }

    private async Task AssertCopyStartsAsync(string copy, string start, int port, DbConnection toCopy)
    {
        // The server's user cannot enter the shell's private folder.
        var folder = Path.Combine(Path.GetTempPath(), $"failover-copy-{Guid.NewGuid():N}");
        await _shell.RunAsync(Localize(copy));
        var server = _shell.TryAsync($"echo $$ > pid\n{Localize(start)}");
        try
        {
            await Eventually.TrueAsync(HasDataAsync, "the copy has the old primary's data", seconds: 90);
        }
        finally
        {
            if (!server.IsCompleted)
            {
                var pid = await File.ReadAllTextAsync(Path.Combine(_shell.Folder, "pid"));
                using var process = Process.GetProcessById(int.Parse(pid, CultureInfo.InvariantCulture));
                process.Kill(entireProcessTree: true);
            }

            await server;
            await _shell.RunAsync(Localize(Block(Page, "rm -r")));
        }

        string Localize(string script) => Regex.Replace(script, @"sudo -u \w+", string.Join(' ', ServiceUser.Launcher))
            .Replace("5544", $"{port}", StringComparison.Ordinal)
            .Replace("/var/lib/failover-copy", folder, StringComparison.Ordinal);

        async Task<bool> HasDataAsync()
        {
            if (server.IsCompleted)
            {
                Assert.Fail($"The server exited:\n{(await server).Error}");
            }

            try
            {
                return await QueryAsync(toCopy, "SELECT id FROM planted") is 7;
            }
            catch (DbException)
            {
                return false;
            }
        }
    }
}
