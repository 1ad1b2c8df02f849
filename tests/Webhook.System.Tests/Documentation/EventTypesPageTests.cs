using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using k8s.Models;
using Npgsql;
using Webhook.Harness.Nodes;
using Webhook.Outbox;
using Webhook.Tests.Outbox;
using Webhook.Tests.Packaging;

namespace Webhook.Tests.Documentation;

/// <summary>Follows <c>docs/event-types.md</c>.</summary>
public sealed class EventTypesPageTests : IDisposable
{
    private const string Example = "course.completed.json";

    private static readonly Page Guide = Manual.Pages.Single(page => page.Name == Path.Combine("docs", "event-types.md"));

    private readonly OperatorShell _shell = new();

    private string Catalog => Path.Combine(_shell.Folder, "event-types");

    public void Dispose() => _shell.Dispose();

    [Fact]
    public async Task The_example_is_listed_and_both_senders_deliver_an_event_like_it()
    {
        await SaveExampleAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var node = await StartNodeAsync();
        await node.CreateSubscriptionAsync("customer-1", endpoint.Url);
        var connection = (await new SharedPostgres().NewDatabaseAsync()).ConnectionString;
        var database = new ServiceDatabase(() => new NpgsqlConnection(connection));
        await new LessonOutbox(database.Connect).CreateTableAsync();
        var service = $$"""
            using System;
            using Microsoft.EntityFrameworkCore;
            using Microsoft.EntityFrameworkCore.Storage;
            using Webhook.Messages;
            using Webhook.Outbox;
            var outbox = new LessonOutbox(() => new Npgsql.NpgsqlConnection(args[0]));
            await using var context = new DbContext(new DbContextOptionsBuilder().UseNpgsql(args[0]).Options);
            await using var transaction = await context.Database.BeginTransactionAsync();
            var (eventId, completedAt) = ("course-1", DateTimeOffset.Parse("2026-03-01T09:30:00Z"));
            {{Assert.Single(Guide.CodeIn("csharp"))}}
            await transaction.CommitAsync();
            """;

        _shell.Variables["WEBHOOK_URL"] = $"{node.Setup.Url}";
        await _shell.RunAsync(Block("webhook subscription set"));
        await Task.Run(() => Compiler.Compile(service).EntryPoint!.Invoke(null, [new[] { connection }]));
        await database.ExecuteAsync(Assert.Single(Guide.CodeIn("sql")));
        using var relay = new RelayProcess(connection, node.Setup);

        await endpoint.CountAsync(2);
        var listed = JsonNode.Parse(await node.Api.GetStringAsync("/v1/event-types"))!["event_types"]![1]!;
        Assert.NotNull(listed["description"]);
        Assert.All(endpoint.All, post => Assert.True(JsonNode.DeepEquals(listed["example"], JsonNode.Parse(post.Body))));
    }

    [Fact]
    public async Task The_examples_for_several_types_can_be_saved_without_a_warning_and_send_only_one_departments_courses()
    {
        await SaveExampleAsync();
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var node = await StartNodeAsync();
        await node.CreateSubscriptionAsync("customer-1", endpoint.Url);
        _shell.Variables["WEBHOOK_URL"] = $"{node.Setup.Url}";
        var code = GuideText.Section("Several event types").Code.Select(block => block.Trim()).ToList();
        var request = GuideText.CodeIn(Repository.Read("docs", "api.md"), "json")
            .Single(block => block.Contains("\"expressions\"", StringComparison.Ordinal));

        await _shell.RunAsync(OperatorShell.Block("filters.md", "webhook subscription set customer-1 --event-types"));
        Assert.Contains("Sales", await SendCoursesAsync(1), StringComparison.Ordinal);
        await SaveAsync(JsonNode.Parse(request)!);
        Assert.Contains("Sales", await SendCoursesAsync(2), StringComparison.Ordinal);
        var entry = new JsonObject { ["filter"] = code[0], ["transformation"] = code[1] };
        await SaveAsync(new JsonObject { ["expressions"] = new JsonObject { ["course.completed"] = entry } });
        Assert.Equal(code[2], await SendCoursesAsync(3));

        async Task SaveAsync(JsonNode settings)
        {
            using var response = await node.Api.PutAsJsonAsync("/v1/subscriptions/customer-1", settings);
            Assert.Null(JsonNode.Parse(await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync())!["warning"]);
        }

        // Returns the only body that arrives.
        async Task<string> SendCoursesAsync(int round)
        {
            foreach (var department in (string[])["HR", "Sales"])
            {
                var course = JsonNode.Parse(Assert.Single(Guide.CodeIn("json")))!;
                course["user"]!["custom_fields"] = new JsonObject { ["Department"] = department };
                using var message = new HttpRequestMessage(HttpMethod.Post, "/v1/subscriptions/customer-1/events")
                {
                    Headers = { { "Idempotency-Key", $"{department}-{round}" } },
                    Content = JsonContent.Create(course),
                };
                (await node.Api.SendAsync(message)).EnsureSuccessStatusCode().Dispose();
            }

            await Eventually.TrueAsync(() => endpoint.All.Any(post => post.WebhookId == $"Sales-{round}"), "the course arrives");
            return Encoding.UTF8.GetString(Assert.Single(endpoint.All.Skip(round - 1)).Body);
        }
    }

    [Fact]
    public async Task Install_opens_the_catalog_to_the_service_but_no_other_file_and_a_new_example_needs_no_restart()
    {
        var settings = Directory.CreateDirectory(Path.Combine(_shell.Folder, "etc")).FullName;
        var copy = Block("cp -R").Split('\n')[0].Replace("/etc/webhook", settings, StringComparison.Ordinal);
        var setting = Assert.Single(Guide.Names, name => name.StartsWith("\"EventTypesPath\"", StringComparison.Ordinal));
        await File.WriteAllTextAsync(
            Path.Combine(settings, "appsettings.json"),
            $$"""{ "Webhook": { {{setting.Replace("/etc/webhook", settings, StringComparison.Ordinal)}} } }""");
        await SaveExampleAsync();
        const string list = "cd etc && webhook install-step list-settings";

        var before = (await _shell.RunAsync($"touch event-types/authority.key\n{copy}\n{list}")).Split('\n');
        var after = (await _shell.RunAsync($"touch event-types/user.updated.json\n{copy}\n{list}")).Split('\n');

        Assert.Contains($"path {settings}/event-types", before);
        Assert.Contains($"path {settings}/event-types/{Example}", before);
        Assert.DoesNotContain($"path {settings}/event-types/authority.key", before);
        Assert.Contains($"path {settings}/event-types/user.updated.json", after);
        Assert.Equal(before[0], after[0]);
    }

    [Fact]
    public async Task A_container_can_read_the_folder_that_its_setting_names()
    {
        await SaveExampleAsync();
        await _shell.RunAsync(Block("chmod"));

        Assert.Equal("755\n644\n", await _shell.RunAsync($"stat --format %a event-types event-types/{Example}"));
        Assert.Matches(
            @"--volume ""\$PWD/event-types:([^:]+):ro"" --env Webhook__EventTypesPath=\1\n", Guide.CodeIn("text")[0]);
    }

    [Fact]
    public async Task The_check_of_a_changed_example_prints_what_the_guide_shows()
    {
        await SaveExampleAsync();
        await using var node = await ApiNode.StartAsync($"--Webhook:EventTypesPath={Catalog}");
        await node.OkAsync(HttpMethod.Put, "/v1/subscriptions/customer-1", """
            {"callback_url": "https://example.com", "event_types": ["course.completed"],
             "expressions": {"course.completed": {"filter": "data.course.id == '3'", "transformation": null}}}
            """);
        _shell.Variables["WEBHOOK_URL"] = $"{node.Http.BaseAddress}";
        await _shell.RunAsync($"mkdir new-event-types\nsed 's/\"3\"/3/' event-types/{Example} > new-event-types/{Example}");

        var output = await _shell.RunAsync($"{Block("webhook event types check").TrimEnd()} || echo failed");

        Assert.Contains(Regex.Replace(Guide.CodeIn("text")[^1], "  +", "\t"), output, StringComparison.Ordinal);
        Assert.Contains("failed", output, StringComparison.Ordinal);
    }

    [Fact]
    public void The_Kubernetes_patch_mounts_the_ConfigMap_where_the_nodes_look_for_it()
    {
        var nodes = Manifest.Load("webhook.yaml").OfType<V1StatefulSet>().Single();
        var pod = Assert.IsType<V1StatefulSet>(Assert.Single(Manifest.Load("event-types.yaml"))).Spec.Template.Spec;
        var container = Assert.Single(pod.Containers);
        var mount = Assert.Single(container.VolumeMounts);
        var commands = Block("kubectl create configmap");

        var options = NodeEnvironment.CommandOptionsOf(container.Env.ToDictionary(e => e.Name, e => e.Value));
        Assert.Equal(mount.MountPath, options.EventTypesPath);
        Assert.Equal(nodes.Spec.Template.Spec.Containers.Single().Name, container.Name);
        Assert.Equal(
            Regex.Match(commands, @"configmap (\S+)").Groups[1].Value,
            pod.Volumes.Single(volume => volume.Name == mount.Name).ConfigMap.Name);
        Assert.Matches($@"patch statefulset {nodes.Metadata.Name} --patch-file docker/kubernetes/event-types\.yaml", commands);
    }

    private static string Block(string start) => OperatorShell.Block("event-types.md", start);

    /// <summary>Starts a node with the catalog setting of the page's <c>dotnet run</c> command.</summary>
    private async Task<LocalNode> StartNodeAsync()
    {
        var option = Regex.Match(Block("dotnet run"), @"--Webhook:EventTypesPath=\S+").Value;
        var node = new LocalNode(new NodeSetup { Settings = [await _shell.RunAsync($"printf %s {option}")] });
        await node.StartAsync();
        return node;
    }

    private async Task SaveExampleAsync()
    {
        await _shell.RunAsync($"umask 077\nmkdir event-types\ntouch event-types/{Example}");
        await File.WriteAllTextAsync(Path.Combine(Catalog, "course.completed.txt"), "A learner completed a course.");
        await File.WriteAllTextAsync(Path.Combine(Catalog, Example), Assert.Single(Guide.CodeIn("json")));
    }
}
