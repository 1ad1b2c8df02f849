using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Webhook.Cli;

namespace Webhook.Tests.Cli;

/// <summary>Usage errors name options but never show values, which may be secrets.</summary>
[Trait("Category", "Gate")]
public sealed class CommandLineTests
{
    private const string Secret = "hunter2-0123456789abcdef";

    [Theory]
    [InlineData("--help")]
    [InlineData("subscription", "list", "--help")]
    public async Task Help_does_not_print_the_key_of_the_environment(params string[] command)
    {
        var (code, output, error) = await CommandRunner.RunWithKeyAsync(Secret, command);
        Assert.Equal((0, ""), (code, error));
        Assert.Contains("--key", output, StringComparison.Ordinal);
        Assert.DoesNotContain(Secret, output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Unknown option --authorisation", "subscription", "set", "customer-1", "--authorisation", Secret)]
    [InlineData("Unknown option --authorisation", "subscription", "set", "customer-1", $"--authorisation={Secret}")]
    [InlineData("Unknown option --authorisation", "subscription", "set", "customer-1", $"--authorisation:{Secret}")]
    [InlineData("Too many arguments", "subscription", "set", "customer-1", Secret)]
    [InlineData("--max-in-flight has an invalid value", "subscription", "set", "customer-1", "--max-in-flight", Secret)]
    [InlineData("--Webhook:ApiKeys:0:Key is a node setting", "subscription", "list", $"--Webhook:ApiKeys:0:Key={Secret}")]
    [InlineData("Unknown command 'lst'. Available commands: list, show", "subscription", "lst", Secret)]
    [InlineData("Argument 2 is not a setting", "--Webhook:Http:Url=http://127.0.0.1:0", Secret)]
    [InlineData("Webhook:ApiKeys:0:Name is missing", $"--Webhook:ApiKeys:0:Key={Secret}", "--Logging:LogLevel:Default=Debug")]
    [InlineData("The API key in --key or WEBHOOK_KEY contains an invalid character", "subscription", "list", "--key", $"{Secret} é")]
    public async Task A_wrong_command_line_is_explained_without_its_values(string fault, params string[] command)
    {
        var (code, output, error) = await CommandRunner.RunWithKeyAsync(Secret, command);
        Assert.Equal((1, ""), (code, output));
        Assert.StartsWith(fault, error, StringComparison.Ordinal);
        Assert.DoesNotContain(Secret, error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_value_that_begins_with_an_at_sign_is_not_a_files_name()
    {
        await using var program = await OtherProgram.StartAsync(Results.Text("[]", "application/json"));

        var (_, _, error) = await CommandRunner.RunAsync(
            "subscription", "set", "customer-1", "--authorization", "@no-such-file", "--url", program.Url);

        // Reading the file would have failed before the request.
        Assert.Contains("did not come from a node", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("[]", "200: the response did not come from a node", "subscription", "list")]
    [InlineData("{}", "Unexpected response from", "subscription", "show", "customer-1")]
    [InlineData("""{"members":7}""", "Unexpected response from", "cluster", "show")]
    public async Task Response_from_another_server_is_explained(string json, string sentence, params string[] command)
    {
        await using var program = await OtherProgram.StartAsync(Results.Text(json, "application/json"));
        var (code, output, error) = await CommandRunner.RunWithKeyAsync(Secret, [.. command, "--url", program.Url]);
        Assert.Equal((1, ""), (code, output));
        Assert.Contains(sentence, error, StringComparison.Ordinal);
        Assert.Single(error.TrimEnd().Split('\n'));
    }

    [Fact]
    public async Task A_firewalls_202_is_an_error_that_names_the_firewall()
    {
        var challenge = "HTTP/1.1 202 Accepted\r\nx-amzn-waf-action: challenge\r\nContent-Length: 2\r\n\r\n{}"u8.ToArray();
        await using var firewall = new RawEndpoint((stream, stop) => stream.WriteAsync(challenge, stop).AsTask());
        var (code, output, error) = await CommandRunner.RunAsync("subscription", "pause", "a", "--url", $"{firewall.Url}");
        Assert.Equal((1, ""), (code, output));
        Assert.Contains("AWS WAF", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Redirect_error_names_the_base_URL_that_works()
    {
        await using var program = await OtherProgram.StartAsync(Results.Redirect("https://webhooks.example.com/v1/subscriptions"));
        var (code, output, error) = await CommandRunner.RunWithKeyAsync(Secret, "subscription", "list", "--url", program.Url);
        Assert.Equal((1, ""), (code, output));
        Assert.Matches(@"^302: .*--url https://webhooks\.example\.com\s*$", error);
    }

    [Theory]
    [InlineData("plain é 👩‍🚀", "plain é 👩‍🚀")]
    [InlineData("\u001b[31mred\u0007", @"\u001b[31mred\u0007")]
    [InlineData("a\u202egnp.exe", @"a\u202egnp.exe")]
    [InlineData("two\nlines\u009b", @"two\u000alines\u009b")]
    public void Untrusted_text_is_escaped_for_the_terminal(string text, string printed) => Assert.Equal(printed, TerminalText.Escape(text));

    /// <summary>An HTTP server that is not a node.</summary>
    private sealed class OtherProgram : LoopbackServer
    {
        private OtherProgram(IResult answer) => Routes.MapGet("/{**path}", () => answer);

        public string Url => Address;

        public static Task<OtherProgram> StartAsync(IResult answer) => StartAsync(new OtherProgram(answer));
    }
}
