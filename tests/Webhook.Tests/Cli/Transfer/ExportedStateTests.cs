using System.Text.Json;

namespace Webhook.Tests.Cli.Transfer;

/// <summary>Imports rows whose <c>paused</c> or <c>cancelled</c> differs from the subscription's state.</summary>
public sealed class ExportedStateTests(SharedNode shared) : IClassFixture<SharedNode>, IDisposable
{
    private const string Url = "https://example.com/hook";
    private const string Option = "--apply-state";

    private readonly string _id = $"exported-{Guid.NewGuid():N}";
    private readonly TempFolder _folder = new();

    private string Route => $"/v1/subscriptions/{_id}";

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("Cancelled", "secret_set")]
    [InlineData("Paused", "secret_set")]
    [InlineData("Cancelled", "authorization_set")]
    public async Task An_export_ends_a_later_pause_or_cancellation_only_with_the_option(string phase, string flag)
    {
        await CreateAsync(phase);
        var export = $"id,callback_url,paused,cancelled,{flag}\n{_id},{Url},false,false,false";

        var (code, output, _) = await ImportAsync(export);

        Assert.Equal((0, phase), (code, await ReadAsync("phase")));
        Assert.Matches($"{_id}.*{Option}", output);
        Assert.Equal(0, (await ImportAsync(export, Option)).Code);
        Assert.Equal("Idle", await ReadAsync("phase"));
    }

    [Fact]
    public async Task An_edited_setting_is_imported_while_the_pause_stays()
    {
        await CreateAsync("Paused");

        await ImportAsync($$"""[{"id":"{{_id}}","max_in_flight":4,"paused":false,"cancelled":false,"secret_set":false}]""");

        Assert.Equal(("Paused", "4"), (await ReadAsync("phase"), await ReadAsync("max_in_flight")));
    }

    [Theory]
    [InlineData("Idle")]
    [InlineData("Paused")]
    public async Task An_export_that_would_cancel_a_returned_customer_is_refused_without_the_option(string phase)
    {
        await CreateAsync(phase);
        var export = $"id,callback_url,cancelled,secret_set\n{_id},{Url},true,false";

        var (code, _, error) = await ImportAsync(export, "--yes");

        Assert.Equal((1, phase), (code, await ReadAsync("phase")));
        Assert.Matches($"(?s)Nothing was imported.*Line 2.*{Option}", error);
        Assert.Equal(0, (await ImportAsync(export, Option)).Code);
        Assert.Equal("Cancelled", await ReadAsync("phase"));
    }

    [Theory]
    [InlineData("false,false", "Idle")]
    [InlineData("true,false", "Paused")]
    [InlineData("false,true", "Cancelled")]
    public async Task An_export_creates_a_subscription_in_its_state_and_is_repeated_without_a_warning(string flags, string phase)
    {
        var export = $"id,callback_url,paused,cancelled,secret_set\n{_id},{Url},{flags},false";

        Assert.Equal(0, (await ImportAsync(export)).Code);
        var (code, output, _) = await ImportAsync(export);

        Assert.Equal((0, phase), (code, await ReadAsync("phase")));
        Assert.DoesNotContain("Warning", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Cancelled", "f,f", "Idle")]
    [InlineData("Paused", "f,f", "Idle")]
    [InlineData("Idle", "t,f", "Paused")]
    [InlineData("Idle", "f,t", "Cancelled")]
    public async Task A_file_from_another_system_changes_the_state_without_the_option(string before, string flags, string after)
    {
        await CreateAsync(before);

        var (code, _, error) = await ImportAsync($"id,callback_url,paused,cancelled\n{_id},{Url},{flags}");

        Assert.True(code == 0, error);
        Assert.Equal(after, await ReadAsync("phase"));
    }

    private async Task CreateAsync(string phase)
    {
        await shared.Node.OkAsync(
            HttpMethod.Put, Route, JsonSerializer.Serialize(new { callback_url = Url, pause = phase == "Paused" }));
        if (phase == "Cancelled")
        {
            await shared.Node.OkAsync(HttpMethod.Delete, Route);
        }
    }

    private async Task<string> ReadAsync(string field) => $"{(await shared.Node.GetAsync(Route)).GetProperty(field)}";

    private async Task<(int Code, string Output, string Error)> ImportAsync(string text, params string[] options)
    {
        var file = Path.Combine(_folder.Path, "subscriptions");
        await File.WriteAllTextAsync(file, text);
        return await CommandRunner.RunAsync(
            ["subscription", "import", file, "--url", $"{shared.Node.Http.BaseAddress}", .. options]);
    }
}
