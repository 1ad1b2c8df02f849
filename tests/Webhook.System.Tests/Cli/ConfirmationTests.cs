using System.Diagnostics;
using Webhook.Cluster.Hosting;

namespace Webhook.Tests.Cli;

/// <summary>Runs destructive commands on a pseudo-terminal created by <c>script</c>.</summary>
public sealed class ConfirmationTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Cancel_shows_the_event_counts_and_requires_confirmation()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 500);
        await using var node = await ApiNode.StartAsync();
        await node.CreateAsync("customer-1", endpoint.Url);
        await node.SendAsync("customer-1", "event-1");
        string[] cancel = ["subscription", "cancel", "customer-1", "--url", node.Http.BaseAddress!.ToString()];

        var (code, screen) = await OnTerminalAsync("\n", cancel);
        Assert.Equal(1, code);
        Assert.Contains("1 queued and 0 parked events", screen, StringComparison.Ordinal);
        Assert.Contains("Aborted", screen, StringComparison.Ordinal);
        Assert.NotEqual("Cancelled", await PhaseAsync(node));

        (code, _) = await OnTerminalAsync("y\n", cancel);
        Assert.Equal((0, "Cancelled"), (code, await PhaseAsync(node)));
    }

    [Fact]
    public async Task Drop_all_keeps_events_that_were_parked_or_replayed_after_its_question()
    {
        const string Subscription = "/v1/subscriptions/customer-1";
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var node = await ApiNode.StartAsync();
        await node.CreateAsync("customer-1", endpoint.Url);
        // A transformation that fails parks its event immediately.
        await node.OkAsync(HttpMethod.Put, Subscription, """{"transformation":"{length: length(user.ext_uid)}"}""");
        await ParkAsync(1);
        await ParkAsync(2);

        var drop = ScriptArguments("event", "drop", "customer-1", "--all", "--url", node.Http.BaseAddress!.ToString());
        using var terminal = Process.Start(
            new ProcessStartInfo("script", drop) { RedirectStandardInput = true, RedirectStandardOutput = true })!;
        await using var keyboard = terminal.StandardInput;
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        await WaitForPromptAsync(terminal.StandardOutput, timeout.Token);
        await ParkAsync(3);
        await node.OkAsync(HttpMethod.Post, $"{Subscription}/pause");
        await node.OkAsync(HttpMethod.Post, $"{Subscription}/replay", """{"events":["event-2"]}""");
        await keyboard.WriteLineAsync("y");

        Assert.Contains("1 event was", await terminal.StandardOutput.ReadToEndAsync(timeout.Token), StringComparison.Ordinal);
        var left = (await node.GetAsync($"{Subscription}/events?state=all")).GetProperty("events").EnumerateArray();
        Assert.Equal(["event-2", "event-3"], left.Select(e => e.GetProperty("event_id").GetString()));

        async Task ParkAsync(int number)
        {
            const string Payload = """
                {"user":{"id":"7","name":"Ann"},"lesson":{"id":"1","title":"Safety"},"completed_at":"2026-01-01T00:00:00Z"}
                """;
            await node.OkAsync(HttpMethod.Post, $"{Subscription}/events", Payload, $"event-{number}");
            await node.AwaitAsync("customer-1", view => view.GetProperty("parked").GetInt32() == number, "the event is parked");
        }
    }

    [Fact]
    public async Task Secret_asks_only_before_it_replaces_a_secret()
    {
        await using var node = await ApiNode.StartAsync();
        await node.CreateAsync("customer-1", "https://example.com/hook");
        string[] secret = ["subscription", "secret", "customer-1", "--url", node.Http.BaseAddress!.ToString()];
        Assert.Equal(0, (await OnTerminalAsync("", secret)).Code);
        Assert.Equal(1, (await OnTerminalAsync("n\n", secret)).Code);
        Assert.False((await node.GetAsync("/v1/subscriptions/customer-1")).TryGetProperty("previous_secret_until", out _));
    }

    [Theory]
    [InlineData("set")]
    [InlineData("import")]
    public async Task Any_change_of_an_existing_URL_needs_a_yes(string verb)
    {
        const string First = "https://example.com/catch/111";
        const string Second = "https://example.com/catch/222";
        await using var node = await ApiNode.StartAsync();
        Assert.Equal(0, (await RunAsync("", "callback_url", First)).Code);
        Assert.Equal(0, (await RunAsync("", "callback_url", First)).Code);

        var (code, screen) = await RunAsync("n\n", "callback_url", Second);
        Assert.Equal((1, First), (code, await ReadUrlAsync(node)));
        Assert.Matches($"(?s)customer-1.*{First}.*{Second}.*Aborted", screen);

        Assert.Equal((0, Second), ((await RunAsync("y\n", "callback_url", Second)).Code, await ReadUrlAsync(node)));
        Assert.Equal((0, First), ((await RunAsync("", "callback_url", First, "--yes")).Code, await ReadUrlAsync(node)));

        await node.OkAsync(
            HttpMethod.Put, "/v1/subscriptions/customer-1",
            """{"oauth":{"token_url":"https://example.com/tenant-1","client_id":"a","client_secret":"b"}}""");
        (code, screen) = await RunAsync("n\n", "oauth.token_url", "https://example.com/tenant-2");
        Assert.Equal(1, code);
        Assert.Matches("(?s)tenant-1.*tenant-2.*Aborted", screen);

        async Task<(int Code, string Screen)> RunAsync(string typed, string field, string url, params string[] options)
        {
            var file = Path.Combine(_folder.Path, "customers.csv");
            await File.WriteAllTextAsync(file, $"id,{field}\ncustomer-1,{url}");
            string[] arguments = verb == "set" ? ["customer-1", $"--{field.Replace('_', '-').Replace('.', '-')}", url] : [file];
            return await OnTerminalAsync(
                typed, ["subscription", verb, .. arguments, "--url", $"{node.Http.BaseAddress}", .. options]);
        }
    }

    [Theory]
    [InlineData("Bearer token", "set customer-1 --callback-url https://example.com/222 --authorization -")]
    [InlineData("token", "set customer-1 --callback-url https://example.com/222 --header X-Api-Key")]
    [InlineData("id,callback_url,authorization\ncustomer-1,https://example.com/222,Bearer token", "import /dev/stdin")]
    public async Task Secret_that_is_piped_in_does_not_skip_the_question(string piped, string command)
    {
        await using var node = await ApiNode.StartAsync();
        await node.CreateAsync("customer-1", "https://example.com/111");
        string[] arguments = ["subscription", .. command.Split(' '), "--url", $"{node.Http.BaseAddress}"];

        var (code, screen) = await PipeOnTerminalAsync(piped, "n\n", arguments);
        Assert.Equal((1, "https://example.com/111"), (code, await ReadUrlAsync(node)));
        Assert.Contains("Aborted", screen, StringComparison.Ordinal);

        (code, _) = await PipeOnTerminalAsync(piped, "y\n", arguments);
        Assert.Equal((0, "https://example.com/222"), (code, await ReadUrlAsync(node)));
    }

    [Fact]
    public async Task Script_whose_redirected_input_is_not_for_the_command_is_not_asked()
    {
        await using var node = await ApiNode.StartAsync();
        await node.CreateAsync("customer-1", "https://example.com/111");
        var (code, _) = await PipeOnTerminalAsync(
            "the next line of a loop", "n\n",
            "subscription", "set", "customer-1", "--callback-url", "https://example.com/222",
            "--url", $"{node.Http.BaseAddress}");
        Assert.Equal((0, "https://example.com/222"), (code, await ReadUrlAsync(node)));
    }

    [Fact]
    public async Task Yes_skips_the_prompt()
    {
        await using var node = await ApiNode.StartAsync();
        await node.CreateAsync("customer-1", "https://example.com/hook");
        var (code, screen) = await OnTerminalAsync("", "subscription", "cancel", "customer-1", "--yes", "--url", node.Http.BaseAddress!.ToString());
        Assert.Equal((0, "Cancelled"), (code, await PhaseAsync(node)));
        Assert.DoesNotContain("[y/N]", screen, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("leave")]
    [InlineData("down")]
    public async Task Removing_a_member_prompts_before_any_request(string verb)
    {
        // Nothing listens at this URL, so a request sent before the prompt would print a connection error.
        var (code, screen) = await OnTerminalAsync("n\n", "cluster", verb, "10.1.0.7:4053", "--url", "http://127.0.0.1:1");
        Assert.Equal(1, code);
        Assert.Contains("10.1.0.7:4053", screen, StringComparison.Ordinal);
        Assert.Contains("Aborted", screen, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_certificate_is_replaced_only_after_a_yes()
    {
        string[] create = ["certificates", "create", _folder.Path, "--name", "node"];
        Assert.Equal(0, (await OnTerminalAsync("", create)).Code);
        var file = Path.Combine(_folder.Path, "node.pfx");
        var first = await File.ReadAllBytesAsync(file);
        Assert.Equal(1, (await OnTerminalAsync("n\n", create)).Code);
        Assert.Equal(first, await File.ReadAllBytesAsync(file));
        Assert.Equal(0, (await OnTerminalAsync("yes\n", create)).Code);
        Assert.NotEqual(first, await File.ReadAllBytesAsync(file));
    }

    private static async Task<string?> PhaseAsync(ApiNode node) => (await node.GetAsync("/v1/subscriptions/customer-1")).GetProperty("phase").GetString();

    private static async Task<(int Code, string Screen)> OnTerminalAsync(string typed, params string[] arguments)
    {
        var (code, screen, _) = await CommandRunner.RunProgramAsync(
            "script", Environment.CurrentDirectory, typed, ScriptArguments(arguments));
        return (code, screen);
    }

    private static async Task<(int Code, string Screen)> PipeOnTerminalAsync(
        string piped, string typed, params string[] arguments)
    {
        var (code, screen, _) = await CommandRunner.RunProgramAsync(
            "script", Environment.CurrentDirectory, typed, ScriptArguments(arguments, $"echo '{piped}' | "));
        return (code, screen);
    }

    private static async Task<string?> ReadUrlAsync(ApiNode node) =>
        (await node.GetAsync("/v1/subscriptions/customer-1")).GetProperty("callback_url").GetString();

    private static async Task WaitForPromptAsync(StreamReader output, CancellationToken cancellation)
    {
        var screen = "";
        var buffer = new char[256];
        while (!screen.Contains("[y/N]", StringComparison.Ordinal))
        {
            var length = await output.ReadAsync(buffer, cancellation);
            Assert.True(length > 0, screen);
            screen += new string(buffer, 0, length);
        }
    }

    private static string[] ScriptArguments(params string[] arguments) => ScriptArguments(arguments, pipe: "");

    private static string[] ScriptArguments(string[] arguments, string pipe)
    {
        Linux.Require("its program script");
        var command = string.Join(' ', new[] { "dotnet", typeof(Node).Assembly.Location }.Concat(arguments).Select(a => $"'{a}'"));
        return ["--quiet", "--return", "--command", pipe + command, "/dev/null"];
    }
}
