using System.Text;
using Microsoft.AspNetCore.Builder;
using Webhook.Delivery;
using Webhook.Harness.Databases;
using Webhook.Messages;

namespace Webhook.Tests.Documentation;

/// <summary>The examples for operators and senders, run as they stand but for addresses. Those for customers have tests of their own.</summary>
public sealed class ExampleTests(SharedNode shared, SharedPostgres postgres) : IClassFixture<SharedNode>, IClassFixture<SharedPostgres>
{
    /// <summary>Those of a new project.</summary>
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

    private static readonly IReadOnlyList<string> SenderExamples =
        Manual.Pages.Single(page => page.Name == Path.Combine("docs", "sending.md")).CodeIn("csharp");

    [Fact]
    public async Task The_commands_of_the_README_deliver_an_event()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        var commands = Manual.Pages.Single(page => page.Name == "README.md").Commands
            .Select(command => command.Arguments).Where(arguments => arguments.StartsWith("subscription ", StringComparison.Ordinal) || arguments.StartsWith("event ", StringComparison.Ordinal)).ToList();
        Assert.Equal(3, commands.Count);
        var lesson = Repository.Read("docs", "lesson.json");
        foreach (var command in commands)
        {
            var arguments = command.Replace("http://127.0.0.1:9000/hook", endpoint.Url, StringComparison.Ordinal).Split(' ');
            var (code, output, error) = await CommandRunner.RunWithInputAsync(lesson, [.. arguments, "--url", shared.Node.Http.BaseAddress!.ToString()]);
            Assert.True(code == 0, output + error);
        }

        await endpoint.CountAsync(1);
        Assert.Equal(
            PostBody.Of(EventCheck.Check(new RenderedEvent("customer-1", "event-1", Encoding.UTF8.GetBytes(lesson))).Canonical!.Payload).ToArray(),
            endpoint.All[0].Body);
    }

    [Fact]
    public async Task Prometheus_reads_the_configuration_of_the_manual()
    {
        using var folder = new TempFolder();
        var file = Path.Combine(folder.Path, "prometheus.yaml");
        await File.WriteAllTextAsync(file, Manual.Pages.SelectMany(page => page.CodeIn("yaml")).Single());
        await ToolRun.OfAsync("promtool", "check", "config", "--syntax-only", file);
    }

    [Fact]
    public async Task The_examples_for_senders_hand_over_their_events()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await shared.Node.CreateAsync("customer-1", endpoint.Url);
        var program = Compiler.Compile(Usings, Sender("LessonEventSender.Connect(").Replace("127.0.0.1:4053", shared.Node.Address, StringComparison.Ordinal)).EntryPoint!;
        // The entry point blocks until the program has ended.
        await Task.Run(() => program.Invoke(null, [Array.Empty<string>()]));
        Assert.Contains(" 202 ", await CurlAsync("sending-over-http.md"), StringComparison.Ordinal);
        await endpoint.CountAsync(2);
        Assert.Equal(["event-1", "event-2"], endpoint.All.Select(post => post.WebhookId).Order());
    }

    [Fact]
    public async Task The_service_of_the_manual_completes_a_lesson_and_its_event_arrives()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await shared.Node.CreateAsync("service-1", endpoint.Url);
        const string running = "public static class Running { public static WebApplication App; }";
        var service = Compiler.Compile(Usings, running, Sender("app.Run();").Replace("app.Run();", "Running.App = app; app.Run();", StringComparison.Ordinal));
        string[] settings =
        [
            "--urls=http://127.0.0.1:0", "--Logging:LogLevel:Default=Warning", $"--Webhooks:ContactPoints:0={shared.Node.Address}",
            $"--ConnectionStrings:Lessons={(await postgres.NewDatabaseAsync()).ConnectionString}",
        ];
        var run = Task.Run(() => service.EntryPoint!.Invoke(null, [settings]));
        var field = service.GetType("Running")!.GetField("App")!;
        await Eventually.TrueAsync(() => run.IsCompleted || (field.GetValue(null) as WebApplication)?.Urls.Any(url => !url.EndsWith(":0", StringComparison.Ordinal)) == true, "the service listens");
        Assert.False(run.IsCompleted, $"{run.Exception}");
        await using var app = (WebApplication)field.GetValue(null)!;
        var curl = Manual.Pages.Single(page => page.Name == Path.Combine("docs", "sending.md")).CodeIn("sh").Single(block => block.StartsWith("curl ", StringComparison.Ordinal))
            .Replace("http://localhost:5000", app.Urls.Single(), StringComparison.Ordinal).Replace("customer-1", "service-1", StringComparison.Ordinal);
        Assert.Equal("1", await ToolRun.OfAsync("bash", "-c", curl));
        await endpoint.CountAsync(1);
        Assert.Equal("attempt-1", endpoint.All[0].WebhookId);
        await app.StopAsync();
        await run;
    }

    [Fact]
    public async Task The_parts_of_programs_for_senders_compile_and_do_what_they_say()
    {
        const string given = """
            using Webhook.Messages;
            using Xunit;
            var lesson = new LessonCompleted("customer-1", "attempt-4711", new User("1", "", ""), new Lesson("1", "T"), DateTimeOffset.UtcNow);

            """;
        var parts = SenderExamples.Where(example => !example.Contains("using Webhook.Messages;", StringComparison.Ordinal)).ToList();
        Assert.Equal(3, parts.Count);
        foreach (var part in parts)
        {
            var sender = part.Contains("var sender =", StringComparison.Ordinal) ? "" : "ILessonEventSender sender = new FakeLessonEventSender();\n";
            var program = Compiler.Compile(Usings, given + sender + part).EntryPoint!;
            await Task.Run(() => program.Invoke(null, [Array.Empty<string>()]));
        }
    }

    [Fact]
    public async Task The_call_of_the_manual_creates_a_subscription() =>
        // No event is sent to it, since the URL is somebody else's.
        Assert.Contains(" 201 ", await CurlAsync("api.md", "customer-1", "created-by-the-manual"), StringComparison.Ordinal);

    /// <summary>The example that has this line.</summary>
    private static string Sender(string line) => SenderExamples.Single(example => example.Contains(line, StringComparison.Ordinal));

    /// <summary>Runs the first call of a page against the shared node.</summary>
    private Task<string> CurlAsync(string page, string text = "", string instead = "")
    {
        var curl = Manual.Pages.Single(p => p.Name == Path.Combine("docs", page)).CodeIn("sh").First(block => block.StartsWith("curl ", StringComparison.Ordinal))
            .Replace("http://127.0.0.1:8080/", shared.Node.Http.BaseAddress!.ToString(), StringComparison.Ordinal)
            .Replace("docs/lesson.json", Repository.PathOf("docs", "lesson.json"), StringComparison.Ordinal);
        return ToolRun.OfAsync("bash", "-c", text.Length == 0 ? curl : curl.Replace(text, instead, StringComparison.Ordinal));
    }
}
