using Webhook.Bench.Commands;
using Webhook.Bench.Processes;
using Webhook.Bench.Running;
using Webhook.Bench.Scenarios;
using Webhook.Domain;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Bench;

public sealed class CustomerTests
{
    [Theory]
    [InlineData("Typical", 40)]
    [InlineData("Jwt", 1_200)]
    public void Each_customer_has_its_own_secrets_and_keeps_them(string kind, int tokenLength)
    {
        Assert.Equal("Bearer ".Length + tokenLength, SettingsOf(1).Authorization!.Value.Length);
        Assert.NotEqual(SettingsOf(1).Authorization, SettingsOf(2).Authorization);
        Assert.NotEqual(SettingsOf(1).SigningSecret, SettingsOf(2).SigningSecret);
        Assert.Equal(SettingsOf(1), SettingsOf(1));

        SubscriptionSettings SettingsOf(long number) =>
            CustomerSettings.Create(Enum.Parse<CustomerKind>(kind), number, "http://127.0.0.1/hook", "http://127.0.0.1/token");
    }

    [Fact]
    public async Task Seeded_customer_is_typical_and_then_has_only_the_settings_of_each_new_kind()
    {
        var id = EventIds.Subscription(1);
        var settings = new BenchSettings("cold", DatabaseKind.PostgreSql, Nodes: 1, Rounds: 1, null, null, null, null, []);
        await using var cluster = await BenchCluster.StartAsync(settings, new Cold(), CancellationToken.None);

        await JournalSeed.RegisterAsync(cluster, 2, EndpointPaths.Well, CancellationToken.None);
        await Load.RunAsync(cluster, new SendOrder(cluster.TakeEvents(2), 2, 2, InFlight: 1), CancellationToken.None);

        Assert.Equal(["authorization_set", "secret_set"], await ReadSettingsAsync());
        await Eventually.TrueAsync(HasExcerptAsync, "the attempt has the response's request id");
        Assert.Equal(["authorization_set", "secret_set", "headers_set"], await ChangeAsync(CustomerKind.Headers));
        Assert.Equal(["secret_set", "oauth"], await ChangeAsync(CustomerKind.OAuth));
        Assert.Equal(
            ["authorization_set", "secret_set", "filter", "transformation"], await ChangeAsync(CustomerKind.Expressions));
        Assert.Equal(["authorization_set", "secret_set"], await ChangeAsync(CustomerKind.Listed));
        Assert.Contains("expressions", await ChangeAsync(CustomerKind.TypedExpressions));
        Assert.Empty(await ChangeAsync(CustomerKind.NoSecrets));

        async Task<bool> HasExcerptAsync()
        {
            var attempts = await cluster.Nodes[0].Api.GetStringAsync($"/v1/subscriptions/{id}/attempts");
            return attempts.Contains("request_id", StringComparison.Ordinal);
        }

        async Task<List<string>> ChangeAsync(CustomerKind kind)
        {
            cluster.Customer = kind;
            await cluster.SubscribeAsync(1, 1, EndpointPaths.Well, 1, CancellationToken.None);
            return await ReadSettingsAsync();
        }

        async Task<List<string>> ReadSettingsAsync()
        {
            var view = await cluster.Nodes[0].ReadSubscriptionAsync(id);
            List<string> names =
            [
                "authorization_set", "secret_set", "previous_secret_until", "headers_set", "oauth", "filter", "transformation",
                "expressions",
            ];
            return names.FindAll(
                name => view.TryGetProperty(name, out var value) && value.GetRawText() is not ("null" or "false" or "[]"));
        }
    }
}
