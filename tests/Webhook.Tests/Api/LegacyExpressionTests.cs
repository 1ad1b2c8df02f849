using System.Net;
using System.Text.Json;

namespace Webhook.Tests.Api;

public sealed class LegacyExpressionTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private const string Url = "http://127.0.0.1:9000/hook";
    private const string Ambiguous = "merge(@, {user: {id: user.id}})";

    private readonly string _id = $"merged-{Guid.NewGuid():N}";

    private string Route => $"/v1/subscriptions/{_id}";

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
    [InlineData("[type]", 0, "reads type")]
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
        var (code, output, _) = await CommandRunner.RunAsync(import);
        Assert.Equal(0, code);
        Assert.Contains(error, output, StringComparison.Ordinal);

        var view = await shared.Node.GetAsync(Route);
        Assert.Equal(expression, view.GetProperty("transformation").GetString());
        Assert.Equal(HttpStatusCode.OK, (await PutAsync(new { transformation = expression })).Status);
        Assert.Equal(HttpStatusCode.UnprocessableEntity, (await PutAsync(new { transformation = expression + ".user" })).Status);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_expression_that_is_typed_into_an_export_is_rejected_for_an_existing_subscription(bool isCancelled)
    {
        await PutAsync(new { callback_url = Url });
        if (isCancelled)
        {
            await shared.Node.OkAsync(HttpMethod.Delete, Route);
        }

        using var folder = new TempFolder();
        var file = System.IO.Path.Combine(folder.Path, "rows.csv");
        await File.WriteAllTextAsync(
            file, $"id;callback_url;transformation;cancelled;secret_set\n{_id};{Url};{Ambiguous};false;false");
        string[] options = isCancelled ? ["--apply-state"] : [];

        var (code, _, error) = await CommandRunner.RunAsync(
            ["subscription", "import", file, "--url", $"{shared.Node.Http.BaseAddress}", .. options]);

        Assert.Equal(1, code);
        Assert.Contains("merge()", error, StringComparison.Ordinal);
        Assert.DoesNotContain("merge(@", $"{await shared.Node.GetAsync(Route)}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Ambiguous, 0, null)]
    [InlineData(Ambiguous, 0, "event-1")]
    [InlineData("@", 65, null)]
    [InlineData("{floor: abs(user.custom_fields.Floor)}", 0, "event-1")]
    public async Task A_preview_and_a_validation_give_the_refusal_that_saving_gives(string inner, int depth, string? eventId)
    {
        const string Payload = """
            {"user":{"id":"7","name":"Ann","custom_fields":{"Floor":2}},"lesson":{"id":"1","title":"Safety"},
             "completed_at":"2026-01-01T00:00:00Z"}
            """;
        var transformation = Nest(inner, depth);
        await PutAsync(new { callback_url = Url, pause = true });
        await shared.Node.OkAsync(HttpMethod.Post, $"{Route}/events", Payload, "event-1");

        var (_, preview) = await PostAsync("preview", new { transformation, @event = eventId });
        var (status, validation) = await PostAsync("validate", new { transformation });

        var refusal = (await PutAsync(new { transformation })).Body.GetProperty("detail").GetString();
        Assert.Equal(JsonValueKind.Null, preview.GetProperty("result").ValueKind);
        Assert.Equal(refusal, preview.GetProperty("error").GetString());
        Assert.Equal(HttpStatusCode.UnprocessableEntity, status);
        Assert.Equal(refusal, validation.GetProperty("detail").GetString());
    }

    [Fact]
    public async Task A_stored_expression_can_be_previewed_and_validated()
    {
        await PutAsync(new { callback_url = Url, transformation = Ambiguous, allow_legacy_expressions = true });
        var body = new { transformation = $" {Ambiguous}\n" };

        Assert.Equal(JsonValueKind.Object, (await PostAsync("preview", body)).Body.GetProperty("result").ValueKind);
        Assert.Equal(HttpStatusCode.NoContent, (await PostAsync("validate", body)).Status);
    }

    private Task<(HttpStatusCode Status, JsonElement Body)> PostAsync(string action, object body) =>
        shared.Node.CallAsync(HttpMethod.Post, $"{Route}/{action}", JsonSerializer.Serialize(body));

    private static string Nest(string expression, int depth) => new string('(', depth) + expression + new string(')', depth);

    private Task<(HttpStatusCode Status, JsonElement Body)> PutAsync(object body) =>
        shared.Node.CallAsync(HttpMethod.Put, Route, JsonSerializer.Serialize(body));
}
