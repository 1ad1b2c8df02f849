using System.Net;
using System.Text.Json;

namespace Webhook.Tests.Api;

public sealed class LegacyExpressionTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private const string Url = "http://127.0.0.1:9000/hook";
    private const string Ambiguous = "merge(@, {user: {id: user.id}})";

    private readonly string _id = $"merged-{Guid.NewGuid():N}";

    [Theory]
    [InlineData("transformation", Ambiguous, true)]
    [InlineData("transformation", "merge(@, {report_card_url: `null`})", true)]
    [InlineData("transformation", "user.custom_fields.Country == 'DE' && " + Ambiguous + " || @", true)]
    [InlineData("transformation", "{fields: merge(user.custom_fields, {Salary: `null`})}", true)]
    [InlineData("transformation", "user.custom_fields.Country == 'DE' && merge(@, {region: 'EU', note: `null`}) || @", false)]
    [InlineData("filter", Ambiguous + ".user.name == 'Sample Sampleson'", true)]
    [InlineData("transformation", "merge(@, {user: merge(user, {role: 'learner'})})", false)]
    [InlineData("transformation", "merge(@, {source: 'academy', score: score, unknown: unknown})", false)]
    [InlineData("transformation", Ambiguous + ".lesson", false)]
    public async Task A_new_expression_is_rejected_if_standard_merge_differs(string field, string expression, bool isRejected)
    {
        var (status, body) = await PutAsync(new Dictionary<string, string> { ["callback_url"] = Url, [field] = expression });

        Assert.Equal(isRejected ? HttpStatusCode.UnprocessableEntity : HttpStatusCode.Created, status);
        if (isRejected)
        {
            Assert.Equal((field, "deep-merge"), (body.GetProperty("field").GetString(), body.GetProperty("code").GetString()));
        }
    }

    [Theory]
    [InlineData("transformation", 64, false)]
    [InlineData("transformation", 65, true)]
    [InlineData("filter", 2_000, true)]
    public async Task A_new_expression_may_nest_parentheses_64_levels_deep(string field, int depth, bool isRejected)
    {
        var expression = Nest("user.name == '((('", depth);

        var (status, body) = await PutAsync(new Dictionary<string, string> { ["callback_url"] = Url, [field] = expression });

        Assert.Equal(isRejected ? HttpStatusCode.UnprocessableEntity : HttpStatusCode.Created, status);
        if (isRejected)
        {
            Assert.Equal((field, "deep-nesting"), (body.GetProperty("field").GetString(), body.GetProperty("code").GetString()));
        }
    }

    [Theory]
    [InlineData(Ambiguous, 0, "merge()")]
    [InlineData("@", 2_000, "Parentheses")]
    public async Task An_exported_expression_is_imported_and_can_be_saved_again_but_not_changed(
        string inner, int depth, string error)
    {
        var expression = Nest(inner, depth);
        using var folder = new TempFolder();
        var file = System.IO.Path.Combine(folder.Path, "rows.json");
        string[] import = ["subscription", "import", file, "--url", $"{shared.Node.Http.BaseAddress}"];
        var fields = $$""" "id":"{{_id}}","callback_url":"{{Url}}","transformation":"{{expression}}" """;
        await File.WriteAllTextAsync(file, $$"""[{{{fields}}}]""");
        Assert.Contains(error, (await CommandRunner.RunAsync(import)).Error, StringComparison.Ordinal);

        await File.WriteAllTextAsync(file, $$"""[{{{fields}},"secret_set":false}]""");
        Assert.Equal(0, (await CommandRunner.RunAsync(import)).Code);

        var view = await shared.Node.GetAsync($"/v1/subscriptions/{_id}");
        Assert.Equal(expression, view.GetProperty("transformation").GetString());
        Assert.Equal(HttpStatusCode.OK, (await PutAsync(new { transformation = expression })).Status);
        Assert.Equal(HttpStatusCode.UnprocessableEntity, (await PutAsync(new { transformation = expression + ".user" })).Status);
    }

    private static string Nest(string expression, int depth) => new string('(', depth) + expression + new string(')', depth);

    private Task<(HttpStatusCode Status, JsonElement Body)> PutAsync(object body) =>
        shared.Node.CallAsync(HttpMethod.Put, $"/v1/subscriptions/{_id}", JsonSerializer.Serialize(body));
}
