using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using NSwag.CodeGeneration.CSharp;

namespace Webhook.Tests.Api.Description;

/// <summary>A client that NSwag generates from <c>/openapi/v1.json</c> with its own defaults.</summary>
public sealed class GeneratedClientTests(KeyedNode keyed) : IClassFixture<KeyedNode>
{
    /// <summary>The manual's snippet, in a service that also uses the package's <c>LessonCompleted</c>.</summary>
    private static readonly string Recipe = $$"""
        using System.Net.Http;
        using Webhook.Messages;
        namespace Lessons;
        public static class Recipe
        {
            public static RenderedEvent Render(LessonCompleted lesson) => LessonPayload.ToRendered(lesson);

            public static async System.Threading.Tasks.Task RunAsync(string url, string key)
            {
                {{GuideText.CodeIn(Repository.Read("docs", "api.md"), "csharp").Single()}}
            }
        }
        """;

    [Fact]
    public async Task Generated_client_sends_an_event_updates_single_settings_and_parses_every_response()
    {
        var description = await keyed.Node.Http.GetStringAsync(new Uri("/openapi/v1.json", UriKind.Relative));
        var use = Repository.Read("tests", "Webhook.System.Tests", "Api", "Description", "GeneratedClientUse.cs");
        Assert.All(CallsIn(description), call => Assert.Contains($"{call}Async(", use, StringComparison.Ordinal));

        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 200);
        using var http = new HttpClient();
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", KeyedNode.OperatorKey);
        var compiled = Compiler.Compile(await GenerateAsync(description), use, Recipe);
        var run = compiled.GetType("GeneratedClientUse")!.GetMethod("RunAsync")!;
        // Start after compilation, which is slow on a busy machine.
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        await (Task)run.Invoke(null, [http, endpoint.Url, timeout.Token])!;

        // Unset fields must not be sent as a score of 0 or a date in the year 1.
        var post = endpoint.All[0];
        Assert.Equal("Bearer of-the-customer", post.Headers["Authorization"]);
        Assert.Equal(
            """{"user":{"id":"1","name":"Sample Sampleson","email":""},"lesson":{"id":"1000","title":"A Sample Lesson"},"completed_at":"2015-04-28T14:36:24Z"}""",
            Encoding.UTF8.GetString(post.Body));

        using var created = await http.PutAsJsonAsync(
            $"{keyed.Node.Http.BaseAddress}v1/subscriptions/customer-1", new { callback_url = endpoint.Url });
        await (Task)compiled.GetType("Lessons.Recipe")!.GetMethod("RunAsync")!
            .Invoke(null, [$"{keyed.Node.Http.BaseAddress}".TrimEnd('/'), KeyedNode.OperatorKey])!;
    }

    private static IEnumerable<string> CallsIn(string description) =>
        JsonSerializer.Deserialize<JsonElement>(description).GetProperty("paths").EnumerateObject()
            .SelectMany(path => path.Value.EnumerateObject()).Select(call => call.Value.GetProperty("operationId").GetString()!);

    private static async Task<string> GenerateAsync(string description)
    {
        var settings = new CSharpClientGeneratorSettings { ClassName = "WebhookClient" };
        settings.CSharpGeneratorSettings.Namespace =
            Regex.Match(Repository.Read("docs", "api.md"), @"/namespace:(\S+)").Groups[1].Value;
        return new CSharpClientGenerator(await NSwag.OpenApiDocument.FromJsonAsync(description), settings).GenerateFile();
    }
}
