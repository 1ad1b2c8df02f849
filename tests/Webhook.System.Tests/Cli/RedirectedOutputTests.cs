namespace Webhook.Tests.Cli;

[Trait("Category", "Gate")]
public sealed class RedirectedOutputTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private readonly ApiNode _node = shared.Node;

    [Fact]
    public async Task Table_is_tab_separated_and_its_cursor_goes_to_standard_error()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await _node.CreateAsync("piped-1", endpoint.Url);
        await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/piped-1/pause");
        foreach (var id in new[] { "event-1", "event-2", "event-3" })
        {
            await _node.SendAsync("piped-1", id);
        }

        var (code, output, error) = await CommandRunner.RunAsync(
            "event", "list", "piped-1", "--state", "undelivered", "--limit", "2",
            "--url", $"{_node.Http.BaseAddress}");

        Assert.Equal(0, code);
        var rows = output.Split('\n')[..^1].Select(line => line.Split('\t')).ToList();
        Assert.Equal(["event_id", "event-1", "event-2"], rows.Select(row => row[0]));
        Assert.All(rows, row => Assert.Equal(rows[0].Length, row.Length));
        Assert.All(rows.SelectMany(row => row), cell => Assert.Equal(cell.Trim(), cell));
        Assert.Contains("--after", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Each_invalid_field_gets_its_own_line()
    {
        const string payload =
            """{"user":{"name":"Ann","First Name":"Ann"},"lesson":{"id":"1","title":"A","retake_score":120},"Final Grade":1,"completed_at":"soon"}""";
        await _node.CreateAsync("piped-2", "https://127.0.0.1/hook");
        var (code, _, error) = await CommandRunner.RunWithInputAsync(
            payload, "event", "send", "piped-2", "-", "--url", $"{_node.Http.BaseAddress}");

        Assert.Equal(1, code);
        var lines = error.TrimEnd().Split('\n');
        Assert.StartsWith("422 ", lines[0], StringComparison.Ordinal);
        Assert.Equal(
            ["Final Grade", "completed_at", "lesson.retake_score", "user.First Name", "user.id"],
            lines.Skip(1).Select(line => line.Split(':')[0].Trim()).Order(StringComparer.Ordinal));
    }
}
