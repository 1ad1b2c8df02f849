using Webhook.Harness.Databases;

namespace Webhook.Tests.Api.Description;

/// <summary>A client that openapi-typescript generates from <c>/openapi/v1.json</c> with its own defaults.</summary>
public sealed class TypeScriptClientTests(KeyedNode keyed) : IClassFixture<KeyedNode>
{
    private static readonly string Packages = Repository.PathOf("tests", "typescript");

    [Fact]
    public async Task Generated_client_removes_a_header_sends_custom_fields_and_reads_the_stored_payload()
    {
        using var folder = new TempFolder();
        await NpmPackages.InstallAsync(Packages);
        Directory.CreateSymbolicLink(PathOf("node_modules"), Path.Combine(Packages, "node_modules"));
        var url = keyed.Node.Http.BaseAddress!.GetLeftPart(UriPartial.Authority);
        await File.WriteAllTextAsync(
            PathOf("journey.mts"),
            $"""
            const url = "{url}", key = "{KeyedNode.OperatorKey}";
            {GuideText.CodeIn(Repository.Read("docs", "api.md"), "typescript").Single()}
            {Repository.Read("tests", "typescript", "journey.mts")}
            """.Replace("https://example.com", url, StringComparison.Ordinal));

        await ToolRun.OfAsync(Tool("openapi-typescript"), $"{url}/openapi/v1.json", "--output", PathOf("webhook-api.ts"));
        await ToolRun.OfAsync(Tool("tsc"), "--strict", "--skipLibCheck", "--module", "nodenext", PathOf("journey.mts"));
        var output = await ToolRun.OfAsync("node", PathOf("journey.mjs"));

        Assert.Equal(
            """
            ["X-Kept"]
            accepted duplicate
            {"Department":"Sales","Teams":[1,{"lead":null}]}
            callback_url
            """,
            output.TrimEnd());
        // The type of a free-form object whose schema forgot to allow fields.
        Assert.DoesNotMatch(": .*Record<string, never>", await File.ReadAllTextAsync(PathOf("webhook-api.ts")));

        string PathOf(string file) => Path.Combine(folder.Path, file);
    }

    private static string Tool(string name) => Path.Combine(Packages, "node_modules", ".bin", name);
}
