using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Webhook.Cluster.Hosting;

namespace Webhook.Tests.Cli;

/// <summary>An operator passes the customer's endpoint as <c>--url</c>.</summary>
[HasSystemTests]
public sealed class MistakenUrlTests
{
    [Theory]
    [InlineData]
    [InlineData("--new", "--discard", "false", "--output", "json")]
    public async Task Set_without_a_setting_fails_before_any_request(params string[] options)
    {
        await using var customer = await Customer.StartAsync(200);
        await AssertFailsAsync(customer, ["subscription", "set", "customer-1", .. options]);
        Assert.Empty(customer.Authorizations);
    }

    [Theory]
    [SystemTest]
    [InlineData(200, "subscription", "set", "customer-1", "--authorization", "Bearer token")]
    [InlineData(401, "subscription", "test", "customer-1")]
    [InlineData(404, "event", "statement", "customer-1")]
    [InlineData(401, "sample", "sender", "--contact-point", "127.0.0.1:1", "--callback-url", "http://127.0.0.1:1/hook")]
    public async Task Key_is_not_sent_to_a_server_that_is_not_a_node(int status, params string[] command)
    {
        await using var customer = await Customer.StartAsync(status);
        await AssertFailsAsync(customer, command);
        Assert.Equal([""], customer.Authorizations);
    }

    [Fact]
    public async Task Url_from_the_environment_gets_the_key_with_the_first_request()
    {
        await using var gateway = await Customer.StartAsync(401);
        await CommandRunner.RunProgramAsync(
            "dotnet", Environment.CurrentDirectory, input: "", [typeof(Node).Assembly.Location, "subscription", "list"],
            ("WEBHOOK_URL", gateway.Url), ("WEBHOOK_KEY", KeyedNode.OperatorKey));
        Assert.Equal([$"Bearer {KeyedNode.OperatorKey}"], gateway.Authorizations);
    }

    [Fact]
    [SystemTest]
    public async Task Node_gets_the_key_and_the_whole_request()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var node = await ApiNode.StartAsync([.. KeyedNode.Keys]);
        string[][] commands =
        [
            ["subscription", "set", "customer-1", "--callback-url", endpoint.Url],
            ["event", "send", "customer-1", Repository.PathOf("docs", "lesson.json"), "--id", "event-1"],
            ["event", "statement", "customer-1"],
        ];
        foreach (var command in commands)
        {
            var (code, _, error) = await CommandRunner.RunWithKeyAsync(KeyedNode.OperatorKey, [.. command, "--url", $"{node.Http.BaseAddress}"]);
            Assert.True(code == 0, error);
        }

        await endpoint.CountAsync(1);
        Assert.Equal("event-1", endpoint.All[0].WebhookId);
    }

    private static async Task AssertFailsAsync(Customer customer, string[] command)
    {
        var (code, _, error) = await CommandRunner.RunWithKeyAsync(KeyedNode.OperatorKey, [.. command, "--url", customer.Url]);
        Assert.Equal(1, code);
        Assert.Contains("--callback-url", error, StringComparison.Ordinal);
    }

    /// <summary>Returns the same status for every request.</summary>
    private sealed class Customer : LoopbackServer
    {
        private Customer(int status) => Routes.Map("/{**path}", (HttpRequest request) =>
        {
            Authorizations.Enqueue(request.Headers.Authorization.ToString());
            return Results.StatusCode(status);
        });

        public ConcurrentQueue<string> Authorizations { get; } = new();

        public string Url => $"{Address}/hook";

        public static Task<Customer> StartAsync(int status) => StartAsync(new Customer(status));
    }
}
