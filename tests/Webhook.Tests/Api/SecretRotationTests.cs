using System.Net;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Security;
using Webhook.Delivery;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Tests.Operations;

namespace Webhook.Tests.Api;

/// <summary>A rotation while two signing secrets are valid.</summary>
public sealed class SecretRotationTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private readonly ApiNode _node = shared.Node;
    private readonly string _id = $"rotation-{Guid.NewGuid():N}";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Second_rotation_keeps_the_current_secret_unless_it_asks_for_the_previous_one(bool keepsPrevious)
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await _node.CreateAsync(_id, endpoint.Url);
        var previous = await RotateAsync();
        var current = await RotateAsync();

        var next = await (keepsPrevious ? RotateAsync("--keep-previous") : RotateAsync());

        await _node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{_id}/test");
        var post = Assert.Single(endpoint.All);
        var timestamp = long.Parse(post.Headers["webhook-timestamp"], null);
        Assert.Equal(
            WebhookSignature.Sign([next, keepsPrevious ? previous : current], post.WebhookId, timestamp, post.Body),
            post.Headers["webhook-signature"]);
    }

    [Fact]
    public async Task Keeping_a_previous_secret_that_does_not_exist_changes_nothing()
    {
        await _node.CreateAsync(_id, "https://127.0.0.1/");
        await RotateAsync();

        var (status, problem) = await _node.CallAsync(HttpMethod.Post, $"/v1/subscriptions/{_id}/secret/keep-previous");

        Assert.Equal(HttpStatusCode.Conflict, status);
        Assert.Contains("previous", problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
        Assert.False((await _node.GetAsync($"/v1/subscriptions/{_id}")).TryGetProperty("previous_secret_until", out _));
    }

    [Fact]
    public async Task Rotation_that_was_confirmed_before_a_colleagues_rotation_is_refused()
    {
        var operations = _node.Services.GetRequiredService<SubscriptionOperations>();
        var caller = Callers.Staff(ApiRole.Operator);
        await _node.CreateAsync(_id, "https://127.0.0.1/");
        await RotateAsync();
        var shown = (await operations.ReadAsync(caller, _id)).Value!.View;
        await RotateAsync();

        var reply = await operations.RotateSecretAsync(caller, shown);

        Assert.Equal(CommandError.Conflict, reply.Rejection?.Reason);
    }

    private async Task<Secret> RotateAsync(params string[] options)
    {
        var (_, output, _) = await CommandRunner.RunAsync(
            ["subscription", "secret", _id, "--yes", "--output", "json", "--url", $"{_node.Http.BaseAddress}", .. options]);
        return new Secret(JsonElement.Parse(output).GetProperty("secret").GetString()!);
    }
}
