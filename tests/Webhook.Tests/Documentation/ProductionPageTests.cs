using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Configuration;
using Npgsql;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Hosting.Options;
using Webhook.Harness.Databases;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Documentation;

/// <summary>Runs the samples and commands of the operator guides.</summary>
public sealed class ProductionPageTests
{
    private static readonly string Unit = Repository.Read("docs", "samples", "ops", "webhook.service");

    [Fact]
    public void Sample_settings_are_valid_without_warnings()
    {
        using var folder = new TempFolder();
        using var authority = ShortKeys.Open(folder.Path);
        Assert.All(new[] { "node", "secrets" }, name => authority.Issue(name));
        AssertValid(SampleSettings().Replace("/etc/webhook", folder.Path, StringComparison.Ordinal));
    }

    [Fact]
    public void Single_node_keeps_its_database_in_the_state_directory_of_the_unit()
    {
        var settings = JsonNode.Parse(SampleSettings())!;
        var section = settings["Webhook"]!.AsObject();
        Assert.All(new[] { "Remoting", "Cluster", "Secrets" }, name => Assert.True(section.Remove(name)));
        section["Persistence"] = JsonNode.Parse(CodeBlock("production.md", "json", "Persistence"))!["Persistence"]!.DeepClone();

        AssertValid(settings.ToJsonString());
        Assert.StartsWith(
            $"Data Source=/var/lib/{UnitValue("StateDirectory")}/", (string?)section["Persistence"]!["ConnectionString"], StringComparison.Ordinal);
    }

    [Fact]
    public void Unit_allows_a_graceful_shutdown_and_always_restarts()
    {
        Assert.True(int.Parse(UnitValue("TimeoutStopSec"), CultureInfo.InvariantCulture) > NetworkSetup.ShutdownTimeout.TotalSeconds);
        Assert.Equal("always", UnitValue("Restart"));
    }

    [Fact]
    public async Task The_sample_import_file_creates_its_subscriptions()
    {
        const string key = "operator-key-of-the-import-test";
        using var folder = new TempFolder();
        await using var node = new LocalNode(new NodeSetup { OperatorKey = key });
        await node.StartAsync();
        var file = Path.Combine(folder.Path, "customers.csv");
        await File.WriteAllTextAsync(file, CodeBlock("operating.md", "csv", "callback_url"));

        var (code, _, error) = await CommandRunner.RunWithKeyAsync(key, "subscription", "import", file, "--url", $"{node.Setup.Url}");

        Assert.True(code == 0, error);
        Assert.True((await node.ReadSubscriptionAsync("customer-2")).GetProperty("secret_set").GetBoolean());
        Assert.True((await node.ReadSubscriptionAsync("customer-1")).GetProperty("authorization_set").GetBoolean());
        Assert.Equal("https://example.org/results", (await node.ReadSubscriptionAsync("customer-2")).GetProperty("callback_url").GetString());
    }

    [Fact]
    public async Task Backup_and_restore_commands_work_with_the_role_of_the_deployment_guide()
    {
        using var folder = new TempFolder();
        await using var server = await PostgresServer.StartNewAsync();
        // The server's superuser is also named "webhook", so the guide's role and database get another name here.
        var owner = new NpgsqlConnectionStringBuilder(server.ConnectionString)
        {
            Username = "guide",
            Password = "secret",
            Database = "guide",
        };
        var administrator = new NpgsqlConnectionStringBuilder(server.ConnectionString);
        await RunAsync(administrator, "psql --set ON_ERROR_STOP=1", input: Renamed(CodeBlock("production.md", "sql", "CREATE ROLE")));
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var node = new LocalNode(new NodeSetup { Database = NodeDatabase.PostgreSql(owner.ConnectionString) });
        await node.StartAsync();
        await node.CreateSubscriptionAsync("customer-1", endpoint.Url, authorization: "Bearer their-token");
        (await node.Api.PostAsync(new Uri("/v1/subscriptions/customer-1/pause", UriKind.Relative), null)).EnsureSuccessStatusCode();
        await node.HandOverUntilAcceptedAsync("customer-1", "before-backup");

        await RunAsync(owner, Renamed(CodeBlock("upgrading.md", "sh", "pg_dump")));
        await node.HandOverUntilAcceptedAsync("customer-1", "after-backup");
        await node.StopAsync();
        var restore = Renamed(CodeBlock("upgrading.md", "sh", "pg_restore"));
        await RunAsync(owner, restore);
        await node.StartAsync();

        Assert.Equal(1, (await node.ReadSubscriptionAsync("customer-1")).GetProperty("undelivered").GetInt32());
        (await node.Api.PostAsync(new Uri("/v1/subscriptions/customer-1/resume", UriKind.Relative), null)).EnsureSuccessStatusCode();
        await endpoint.CountAsync(1);
        Assert.Equal("before-backup", endpoint.All[0].WebhookId);

        // The same command restores into an empty database.
        await RunAsync(administrator, "createdb --owner=guide guide_check");
        await RunAsync(owner, restore.Replace("--dbname=guide", "--dbname=guide_check", StringComparison.Ordinal));

        static string Renamed(string text) => text.Replace("webhook", "guide", StringComparison.Ordinal);

        async Task RunAsync(NpgsqlConnectionStringBuilder login, string script, string input = "")
        {
            var (code, _, error) = await CommandRunner.RunProgramAsync(
                "bash", folder.Path, input, ["-c", $"PATH='{PostgresBinaries.Find()}':$PATH; {script}"],
                ("PGHOST", login.Host!), ("PGPORT", $"{login.Port}"), ("PGUSER", login.Username!), ("PGPASSWORD", login.Password!));
            Assert.True(code == 0, error);
        }
    }

    private static string CodeBlock(string page, string language, string containing) =>
        Manual.Pages.Single(p => p.Name == Path.Combine("docs", page)).CodeIn(language)
            .Single(block => block.Contains(containing, StringComparison.Ordinal));

    private static string UnitValue(string name) => Assert.Single(Regex.Matches(Unit, $"(?m)^{name}=(.+)$")).Groups[1].Value;

    private static string SampleSettings()
    {
        var digit = 0;
        return Regex.Replace(Repository.Read("docs", "samples", "ops", "appsettings.json"), "HASH", _ => new string($"{digit++}"[0], 64));
    }

    private static void AssertValid(string settings)
    {
        // The systemd unit supplies the host name.
        var configuration = new ConfigurationBuilder().AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes(settings)))
            .AddInMemoryCollection([new("Webhook:Remoting:PublicHostName", "node-1")]).Build();
        var (_, errors, warnings) = OptionsReader.Read(configuration);
        Assert.Empty(errors);
        Assert.Empty(warnings);
    }
}
