using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using NSwag.CodeGeneration.CSharp;

namespace Webhook.Tests.Api.Description;

/// <summary>A client that NSwag generates from <c>/openapi/v1.json</c> with its own defaults.</summary>
public sealed class GeneratedClientTests(KeyedNode keyed) : IClassFixture<KeyedNode>
{
    [Fact]
    public async Task Generated_client_sends_an_event_updates_single_settings_and_parses_every_response()
    {
        var description = await keyed.Node.Http.GetStringAsync(new Uri("/openapi/v1.json", UriKind.Relative));
        var use = Repository.Read("tests", "Webhook.System.Tests", "Api", "Description", "GeneratedClientUse.cs");
        Assert.All(CallsIn(description), call => Assert.Contains($"{call}Async(", use, StringComparison.Ordinal));

        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 200);
        using var http = new HttpClient();
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", KeyedNode.OperatorKey);
        var run = Compiler.Compile(await GenerateAsync(description), use).GetType("GeneratedClientUse")!.GetMethod("RunAsync")!;
        // Start after compilation, which is slow on a busy machine.
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        await (Task)run.Invoke(null, [http, endpoint.Url, timeout.Token])!;

        // Unset fields must not be sent as a score of 0 or a date in the year 1.
        var post = endpoint.All[0];
        Assert.Equal("Bearer of-the-customer", post.Headers["Authorization"]);
        Assert.Equal(
            """{"user":{"id":"1","name":"Sample Sampleson","email":""},"lesson":{"id":"1000","title":"A Sample Lesson"},"completed_at":"2015-04-28T14:36:24Z"}""",
            Encoding.UTF8.GetString(post.Body));
    }

    private static IEnumerable<string> CallsIn(string description) =>
        JsonSerializer.Deserialize<JsonElement>(description).GetProperty("paths").EnumerateObject()
            .SelectMany(path => path.Value.EnumerateObject()).Select(call => call.Value.GetProperty("operationId").GetString()!);

    private static async Task<string> GenerateAsync(string description)
    {
        var settings = new CSharpClientGeneratorSettings { ClassName = "WebhookClient" };
        settings.CSharpGeneratorSettings.Namespace = "Generated";
        return new CSharpClientGenerator(await NSwag.OpenApiDocument.FromJsonAsync(description), settings).GenerateFile();
    }
}
