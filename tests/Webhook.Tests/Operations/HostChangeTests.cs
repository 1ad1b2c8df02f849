using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Security;
using Webhook.Domain.Commands;
using static Webhook.Tests.Operations.Callers;

namespace Webhook.Tests.Operations;

public sealed class HostChangeTests(SharedNode shared) : IClassFixture<SharedNode>
{
    [Fact]
    public async Task Only_an_operator_who_says_so_can_move_a_stored_private_key_to_another_host()
    {
        const string id = "moved-key";
        var client = TestCertificate.Create("Client");
        var settings = new { callback_url = "https://example.com/", client_certificate = client.Pem, client_key = client.Key };
        await shared.Node.OkAsync(HttpMethod.Put, $"/v1/subscriptions/{id}", JsonSerializer.Serialize(settings));
        var operations = shared.Node.Services.GetRequiredService<SubscriptionOperations>();
        var view = (await operations.ReadAsync(Staff(ApiRole.Operator), id)).Value!.View;
        // The node adds the stored key to this change, so the actor's own check cannot reject it.
        var move = SettingsChange.None with { CallbackUrl = "https://other.example.com/", ClientCertificate = client.Pem };

        var rejection = (await operations.PutAsync(CustomerOf(view), view, move)).Rejection;

        Assert.Equal((CommandError.Invalid, "callback_url"), (rejection?.Reason, rejection?.Field));
        Assert.Contains("private key", rejection!.Detail, StringComparison.Ordinal);
        Assert.Equal("callback_url", (await operations.PutAsync(Staff(ApiRole.Operator), view, move)).Rejection?.Field);
        var keep = move with { KeepCredentials = true };
        Assert.NotNull((await operations.PutAsync(CustomerOf(view), view, keep)).Rejection);
        Assert.Null((await operations.PutAsync(Staff(ApiRole.Operator), view, keep)).Rejection);
        var withKey = move with { CallbackUrl = "https://third.example.com/", ClientCertificate = $"{client.Pem}\n{client.Key}" };
        Assert.Null((await operations.PutAsync(CustomerOf(view), view, withKey)).Rejection);
    }
}
