using System.Text.Json;
using System.Text.Json.Nodes;
using Webhook.Cli.Recovery;
using Webhook.Cli.Transfer;

namespace Webhook.Tests.Cli.Transfer;

public sealed class ImportedCustomerTests(SharedNode shared) : IClassFixture<SharedNode>, IDisposable
{
    private const string Url = "http://127.0.0.1:1/hook";

    private readonly ApiNode _node = shared.Node;
    private readonly string _id = $"customer-{Guid.NewGuid():N}";
    private readonly TempFolder _folder = new();

    private string Route => $"/v1/subscriptions/{_id}";

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("", "true", "true", "pause customer_pause", "operator customer")]
    [InlineData("customer", "true", "", "pause", "operator customer")]
    [InlineData("customer", "false", "", "", "customer")]
    [InlineData("customer", "true", "false", "pause customer_resume", "operator")]
    [InlineData("operator", "false", "true", "customer_pause resume", "customer")]
    [InlineData("operator customer", "false", "false", "resume customer_resume", "")]
    public async Task Each_column_begins_and_ends_only_its_own_pause_and_a_pause_begins_before_another_ends(
        string before, string paused, string customerPaused, string actions, string after)
    {
        await CreateAsync(before);

        var result = await ImportAsync($"id,paused,customer_paused\n{_id},{paused},{customerPaused}");

        Assert.Equal((actions, after), (Join(result["actions"]), await ReadAsync("paused_by")));
        Assert.DoesNotContain("customer's own pause", $"{result["warning"]}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, "pause update customer_pause resume")]
    [InlineData(true, "reactivate customer_pause resume")]
    public async Task Nothing_is_delivered_between_new_settings_and_the_customers_pause(bool isCancelled, string actions)
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await _node.CreateAsync(_id, Url);
        await _node.SendAsync(_id, "queued");
        if (isCancelled)
        {
            await _node.OkAsync(HttpMethod.Delete, Route);
        }

        var result = await ImportAsync(
            $"id,callback_url,customer,customer_paused,cancelled\n{_id},{endpoint.Url},acme,true,false", "--discard", "false");

        Assert.Equal((actions, "customer"), (Join(result["actions"]), await ReadAsync("paused_by")));
        Assert.Equal(("1", 0), (await ReadAsync("undelivered"), endpoint.All.Count));
    }

    [Theory]
    [InlineData("csv")]
    [InlineData("json")]
    public async Task An_export_has_both_pauses_and_does_not_undo_a_customers_later_pause(string format)
    {
        await CreateAsync("customer");
        var paused = await ExportAsync(format);
        await _node.OkAsync(HttpMethod.Delete, $"{Route}/customer-pause");
        var running = await ExportAsync(format);

        await ImportAsync(paused, "--apply-state");
        Assert.Equal("customer", await ReadAsync("paused_by"));
        Assert.True((bool)(await ImportAsync(running))["outdated"]!);
        Assert.Equal("customer", await ReadAsync("paused_by"));
        await ImportAsync(running, "--apply-state");
        Assert.Equal("", await ReadAsync("paused_by"));
    }

    [Fact]
    public async Task An_export_without_its_fingerprint_ends_no_customers_pause()
    {
        await CreateAsync("customer");

        var result = await ImportAsync($"id,customer_paused,secret_set\n{_id},false,false");

        Assert.Equal("customer", await ReadAsync("paused_by"));
        Assert.Contains("--apply-state", $"{result["warning"]}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("null", "acme")]
    [InlineData("\" \"", "acme")]
    [InlineData("4711", "4711")]
    public async Task A_null_removes_the_name_but_not_the_customer_which_can_be_a_number(string customer, string expected)
    {
        await CreateAsync("");

        await ImportAsync($$"""[{"id":"{{_id}}","customer":{{customer}},"name":null}]""");

        Assert.Equal((expected, ""), (await ReadAsync("customer"), await ReadAsync("name")));
    }

    [Fact]
    public void A_recovery_does_not_take_a_null_customer_for_a_difference()
    {
        var stored = JsonNode.Parse("""{"id":"a","customer":"acme","name":"HR","cancelled":false,"encrypted_secrets":{}}""")!;
        var row = JsonNode.Parse("""{"id":"a","customer":null,"name":null}""")!;

        Assert.Equal(["name"], new RestoredSubscription(stored.AsObject()).FindDifferences(row.AsObject(), (_, _, _) => null));
    }

    [Theory]
    [InlineData("customer_paused", "true")]
    [InlineData("customer", "Acme Inc")]
    public async Task A_customers_pause_without_a_customer_and_an_invalid_customer_stop_the_import(string column, string value)
    {
        await File.WriteAllTextAsync(_folder.File, $"id,callback_url,secret_set,{column}\n{_id},{Url},false,{value}");

        var (code, _, error) = await RunAsync();

        Assert.Equal(1, code);
        Assert.Contains($"Line 2: {column}:", error, StringComparison.Ordinal);
    }

    private static string Join(JsonNode? list) => string.Join(' ', list!.AsArray());

    private async Task CreateAsync(string pausedBy)
    {
        var owners = pausedBy.Split(' ');
        var settings = new { callback_url = Url, customer = "acme", name = "HR", pause = owners.Contains("operator") };
        await _node.OkAsync(HttpMethod.Put, Route, JsonSerializer.Serialize(settings));
        if (owners.Contains("customer"))
        {
            await _node.OkAsync(HttpMethod.Post, $"{Route}/customer-pause");
        }
    }

    private async Task<string> ReadAsync(string field)
    {
        var value = JsonObject.Create(await _node.GetAsync(Route))![field];
        return value is JsonArray ? Join(value) : $"{value}";
    }

    /// <summary>Exports only this test's subscription, because the node is shared.</summary>
    private async Task<string> ExportAsync(string format)
    {
        var row = (await _node.GetAsync($"/v1/export?after={_id[..^1]}")).GetProperty("subscriptions")[0];
        using var csv = new StringWriter();
        SubscriptionCsv.Write([row], csv);
        return format == "csv" ? csv.ToString() : $"[{row}]";
    }

    private async Task<JsonNode> ImportAsync(string text, params string[] options)
    {
        await File.WriteAllTextAsync(_folder.File, text);
        var (code, output, error) = await RunAsync(["--output", "json", .. options]);
        Assert.True(code == 0, output + error);
        return JsonNode.Parse(output)!["subscriptions"]![0]!;
    }

    private Task<(int Code, string Output, string Error)> RunAsync(params string[] options) =>
        CommandRunner.RunAsync(["subscription", "import", _folder.File, "--url", $"{_node.Http.BaseAddress}", .. options]);
}
