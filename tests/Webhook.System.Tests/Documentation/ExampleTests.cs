using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Webhook.Harness.Databases;
using Webhook.Messages;
using Webhook.Tests.Outbox;

namespace Webhook.Tests.Documentation;

/// <summary>Runs the examples for operators and senders, changing only addresses. The receiver guide is tested separately.</summary>
public sealed class ExampleTests(SharedNode shared, SharedPostgres postgres) : IClassFixture<SharedNode>, IClassFixture<SharedPostgres>
{
    /// <summary>The implicit usings of a new web project.</summary>
    private const string Usings = """
        global using System;
        global using System.Linq;
        global using System.Threading;
        global using System.Threading.Tasks;
        global using Microsoft.AspNetCore.Builder;
        global using Microsoft.AspNetCore.Http;
        global using Microsoft.Extensions.Configuration;
        global using Microsoft.Extensions.DependencyInjection;
        """;

    private static readonly Page Readme = Manual.Pages.Single(page => page.Name == "README.md");

    private static readonly string[] InjectedConnection =
    [
        .. GetPage("sender.md").CodeIn("csharp")
            .Where(snippet => snippet.Contains("(services => services.", StringComparison.Ordinal)),
    ];

    [Fact]
    public async Task The_commands_of_the_README_deliver_an_event()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        const string id = "readme-1";
        var subscribe = Readme.Commands.Select(command => command.Arguments)
            .Single(arguments => arguments.StartsWith("subscription ", StringComparison.Ordinal))
            .Replace("http://127.0.0.1:9000/hook", endpoint.Url, StringComparison.Ordinal)
            .Replace("customer-1", id, StringComparison.Ordinal);
        var (code, output, error) = await CommandRunner.RunAsync(
            [.. subscribe.Split(' '), "--url", shared.Node.Http.BaseAddress!.ToString()]);
        Assert.True(code == 0, output + error);

        // Only "dotnet run" understands the #: directives.
        var source = Sample("FirstEvent.cs")
            .Replace("#:", "//", StringComparison.Ordinal)
            .Replace("127.0.0.1:4053", shared.Node.Address, StringComparison.Ordinal)
            .Replace("customer-1", id, StringComparison.Ordinal);
        var program = Compiler.Compile(Usings, source).EntryPoint!;
        await Task.Run(() => program.Invoke(null, [Array.Empty<string>()]));

        await endpoint.CountAsync(1);
        var shown = Assert.Single(Readme.CodeIn("http")).Split("\n\n");
        Assert.Contains($"webhook-id: {endpoint.All[0].WebhookId}", shown[0].Split('\n'));
        Assert.Equal(JsonNode.Parse(shown[1])!.ToJsonString(), Encoding.UTF8.GetString(endpoint.All[0].Body));
    }

    [Fact]
    public void The_snippet_of_the_README_is_an_excerpt_of_its_sample() =>
        Assert.Contains(Assert.Single(Readme.CodeIn("csharp")), Sample("FirstEvent.cs"), StringComparison.Ordinal);

    [Fact]
    public async Task Prometheus_reads_the_configuration_of_the_manual()
    {
        using var folder = new TempFolder();
        var file = Path.Combine(folder.Path, "prometheus.yaml");
        await File.WriteAllTextAsync(file, Manual.Pages.SelectMany(page => page.CodeIn("yaml")).Single());
        await ToolRun.OfAsync("promtool", "check", "config", "--syntax-only", file);
    }

    [Fact]
    public async Task The_sender_examples_send_their_events()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await shared.Node.CreateAsync("customer-1", endpoint.Url);
        var program = Compiler.Compile(Usings, Sample("SendEvent.cs").Replace("127.0.0.1:4053", shared.Node.Address, StringComparison.Ordinal)).EntryPoint!;
        // The entry point blocks until the program exits.
        await Task.Run(() => program.Invoke(null, [Array.Empty<string>()]));
        Assert.Contains(" 202 ", await CurlAsync("sending-over-http.md"), StringComparison.Ordinal);
        await endpoint.CountAsync(2);
        Assert.Equal(["event-1", "event-2"], endpoint.All.Select(post => post.WebhookId).Order());
    }

    [Fact]
    public async Task The_outbox_sample_delivers_once_despite_broken_connections_and_can_rebuild_resend_and_erase_its_event()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await shared.Node.CreateAsync("service-1", endpoint.Url);
        const string running = """
            public static class Running
            {
                public static WebApplication App;
                public static int Calls;

                // The first try loses its connection before the commit, and the second after it.
                public static async Task BreakAsync(System.Data.Common.DbConnection connection)
                {
                    if (++Calls is 1 or 3)
                    {
                        using var command = connection.CreateCommand();
                        command.CommandText = "SELECT pg_terminate_backend(pg_backend_pid()), pg_sleep(10)";
                        await command.ExecuteNonQueryAsync();
                    }
                }

                public static Webhook.Messages.LessonCompleted Rebuild()
                {
                    using var scope = App.Services.CreateScope();
                    return scope.ServiceProvider.GetRequiredService<LessonsContext>().Attempts.Single().ToEvent();
                }
            }
            """;
        const string Commit = "await transaction.CommitAsync();";
        const string Break = "await Running.BreakAsync(lessons.Database.GetDbConnection());";
        // The extra open keeps EF Core from closing the connection when it commits.
        const string KeepOpen = "await lessons.Database.OpenConnectionAsync();";
        var program = Sample("outbox/Program.cs")
            .Replace("app.Run();", "Running.App = app; app.Run();", StringComparison.Ordinal)
            .Replace(Commit, Break + KeepOpen + Commit + Break, StringComparison.Ordinal);
        var service = Compiler.Compile(Usings, running, program);
        string[] settings =
        [
            "--urls=http://127.0.0.1:0", "--Logging:LogLevel:Default=Warning", $"--contentRoot={Repository.PathOf("docs", "samples", "outbox")}",
            $"--Webhooks:ContactPoints:0={shared.Node.Address}",
            $"--ConnectionStrings:Lessons={(await postgres.NewDatabaseAsync()).ConnectionString}",
        ];
        var run = Task.Run(() => service.EntryPoint!.Invoke(null, [settings]));
        var field = service.GetType("Running")!.GetField("App")!;
        await Eventually.TrueAsync(
            () => run.IsCompleted
                || (field.GetValue(null) as WebApplication)
                    ?.Urls.Any(url => !url.EndsWith(":0", StringComparison.Ordinal)) == true,
            "the service listens");
        Assert.False(run.IsCompleted, $"{run.Exception}");
        await using var app = (WebApplication)field.GetValue(null)!;
        var curl = GetPage("sender.md").CodeIn("sh").Single(block => block.StartsWith("curl ", StringComparison.Ordinal))
            .Replace("http://localhost:5000", app.Urls.Single(), StringComparison.Ordinal).Replace("customer-1", "service-1", StringComparison.Ordinal);
        Assert.Equal("1", await ToolRun.OfAsync("bash", "-c", $"{curl.TrimEnd()} --fail"));
        await endpoint.CountAsync(1);
        var eventId = endpoint.All[0].WebhookId!;
        Assert.Matches("^attempt-[0-9a-f]{32}$", eventId);
        var payload = JsonNode.Parse(endpoint.All[0].Body)!;
        Assert.Equal(("E-17", 87.5m), ((string?)payload["user"]!["ext_uid"], (decimal?)payload["score_percent"]));
        var rebuilt = (LessonCompleted)field.DeclaringType!.GetMethod("Rebuild")!.Invoke(null, null)!;
        Assert.IsType<Duplicate>(await app.Services.GetRequiredService<ILessonEventSender>().SendAsync(rebuilt));

        var connectionString = app.Configuration.GetConnectionString("Lessons");
        var database = new ServiceDatabase(() => new NpgsqlConnection(connectionString));
        await database.UntilHandedOverAsync();
        Assert.Equal(3, field.DeclaringType.GetField("Calls")!.GetValue(null));
        Assert.Empty(await database.ReasonsAsync());
        Assert.Equal([eventId], await database.ReadAsync("SELECT event_id FROM lesson_outbox_kept"));
        Assert.Single(endpoint.All);
        await app.StopAsync();
        await run;
        string[] resend = [.. settings, "--resend-since", "2000-01-01T00:00:00Z"];
        await Task.Run(() => service.EntryPoint!.Invoke(null, [resend]));
        Assert.Equal([eventId], await database.ReadAsync("SELECT event_id FROM lesson_outbox WHERE expires_at IS NULL"));
        string[] erase = [.. settings, "--erase-learner", "1"];
        await Task.Run(() => service.EntryPoint!.Invoke(null, [erase]));
        Assert.Empty(await database.ReadAsync("SELECT id FROM lesson_outbox WHERE id <> 0 UNION SELECT id FROM lesson_outbox_kept"));
    }

    [Fact]
    public async Task The_snippets_for_senders_are_excerpts_of_the_samples_or_run_on_their_own()
    {
        const string setup = """
            using Webhook.Messages;
            using Xunit;
            var lesson = new LessonCompleted("customer-1", "attempt-9f2c41d7e85b4a06b3d1c7a0e64f58b2",
                new User("1", "", ""), new Lesson("1", "T"), DateTimeOffset.UtcNow);

            """;
        var samples = Unindent(Sample("outbox/Program.cs") + Sample("SendEvent.cs") + Sample("akka/PipeTo.cs") + Sample("akka/ActorSelection.cs"));
        var snippets = GetPage("sender.md").CodeIn("csharp").Concat(GetPage("personal-data.md").CodeIn("csharp"))
            .Concat(GetPage("recovery.md").CodeIn("csharp"));
        var standalone = Assert.Single(
            snippets.Except(InjectedConnection), snippet => !samples.Contains(Unindent(snippet), StringComparison.Ordinal));
        var program = Compiler.Compile(Usings, setup + standalone).EntryPoint!;
        await Task.Run(() => program.Invoke(null, [Array.Empty<string>()]));
    }

    [Fact]
    public void The_snippets_for_senders_compile_in_a_controller_of_a_service_with_its_own_Webhook_and_Lesson()
    {
        const string models = "namespace Service.Models; public class Webhook; public class Lesson;";
        var snippets = GetPage("sender.md").CodeIn("csharp");
        var controller = $$"""
            using Microsoft.EntityFrameworkCore;
            using Microsoft.EntityFrameworkCore.Storage;
            using Webhook.Messages;
            using Webhook.Outbox;
            {{GetPage("sending.md").Names.Single(code => code.StartsWith("using WebhookMessages", StringComparison.Ordinal))}}
            namespace Service.Controllers;
            using Service.Models;

            class AttemptsController(ILessonEventSender sender, LessonsContext lessons, LessonOutbox outbox)
                : Microsoft.AspNetCore.Mvc.Controller
            {
                async Task Send(LessonCompleted lesson, CancellationTokenSource timeout) { {{Snippet("switch")}} }
                async Task<IResult> Complete(int id, Grade grade) { {{Snippet("CreateExecutionStrategy")}} }
                void Register(WebApplicationBuilder builder) { {{string.Concat(InjectedConnection)}} }
                object[] Names() => [new Webhook(), new Lesson(), new WebhookMessages.Lesson("1", "T")];
            }
            """;
        Compiler.Emit(Usings, Sample("outbox/Program.cs"), models, controller);

        string Snippet(string word) => snippets.Single(snippet => snippet.Contains(word, StringComparison.Ordinal));
    }

    [Fact]
    public void The_snippets_of_the_sending_guide_are_excerpts_of_its_sample()
    {
        var sample = Unindent(
            Sample("service/LessonService/Program.cs") + Sample("service/LessonService/AttemptStore.cs")
            + Sample("service/LessonService/Attempt.cs") + Sample("service/LessonService.Tests/AttemptTests.cs")
            + Sample("service/LessonService.Tests/TestService.cs"));
        var guide = GetPage("sending.md");
        Assert.NotEmpty(guide.CodeIn("csharp"));
        Assert.All(guide.CodeIn("csharp"), snippet => Assert.Contains(Unindent(snippet), sample, StringComparison.Ordinal));
        Assert.Equal(Sample("service/LessonService/appsettings.json"), Assert.Single(guide.CodeIn("json")));
    }

    [Fact]
    public async Task The_batch_example_is_accepted_with_the_receipts_that_the_page_shows()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await shared.Node.CreateAsync("batch-1", endpoint.Url);
        var page = GetPage("sending-over-http.md");
        var curl = page.CodeIn("sh").Single(block => block.Contains("/v1/events", StringComparison.Ordinal))
            .Replace("http://127.0.0.1:8080/", shared.Node.Http.BaseAddress!.ToString(), StringComparison.Ordinal)
            .Replace("customer-1", "batch-1", StringComparison.Ordinal);
        var response = await ToolRun.OfAsync("bash", "-c", curl);
        var shown = page.CodeIn("json").Single(block => block.Contains("\"receipts\"", StringComparison.Ordinal))
            .Replace("customer-1", "batch-1", StringComparison.Ordinal);
        Assert.Equal(JsonNode.Parse(shown)!.ToJsonString(), JsonNode.Parse(response)!.ToJsonString());
        await endpoint.CountAsync(2);
    }

    [Fact]
    public void The_production_settings_for_senders_bind_to_the_options()
    {
        using var json = new MemoryStream(Encoding.UTF8.GetBytes(GetPage("sender.md").CodeIn("json").Single()));
        var options = new ConfigurationBuilder().AddJsonStream(json).Build().GetSection("Webhooks")
            .Get<LessonEventSenderOptions>(binder => binder.ErrorOnUnknownConfiguration = true)!;
        Assert.Equal(3, options.ContactPoints.Count);
        Assert.NotEqual(0, options.Port);
        Assert.All([options.PublicHostName, options.Tls?.CertificatePath, options.Tls?.AuthorityPath], value => Assert.False(string.IsNullOrEmpty(value)));
    }

    [Fact]
    public async Task The_API_example_creates_the_subscription_that_the_page_shows()
    {
        // Send no events to this subscription: its URL is not ours.
        const string id = "created-by-the-manual";
        var response = await CurlAsync("api.md", id);
        Assert.Contains(" 201 ", response, StringComparison.Ordinal);
        var shown = GetPage("api.md").CodeIn("json")[0]
            .Replace("\"queue_limit\": 10000", "\"queue_limit\": 5", StringComparison.Ordinal)
            .Replace("customer-1", id, StringComparison.Ordinal).Replace("127.0.0.1:4053", new Uri(shared.Node.Address).Authority, StringComparison.Ordinal);
        Assert.Equal(JsonNode.Parse(shown)!.ToJsonString(), JsonNode.Parse(response[response.IndexOf('{', StringComparison.Ordinal)..])!.ToJsonString());
    }

    private static Page GetPage(string file) => Manual.Pages.Single(page => page.Name == Path.Combine("docs", file));

    private static string Unindent(string code) => string.Join('\n', code.Split('\n').Select(line => line.Trim()));

    private static string Sample(string path) => Repository.Read("docs", "samples", path);

    /// <summary>Runs a page's first curl command against the shared node.</summary>
    private Task<string> CurlAsync(string page, string subscription = "customer-1")
    {
        var curl = GetPage(page).CodeIn("sh").First(block => block.StartsWith("curl ", StringComparison.Ordinal))
            .Replace("http://127.0.0.1:8080/", shared.Node.Http.BaseAddress!.ToString(), StringComparison.Ordinal)
            .Replace("customer-1", subscription, StringComparison.Ordinal)
            .Replace("/opt/webhook/samples/lesson.json", Repository.PathOf("docs", "lesson.json"), StringComparison.Ordinal);
        return ToolRun.OfAsync("bash", "-c", curl);
    }
}
