using System.Text;
using System.Text.Json;

namespace Webhook.Tests.Security;

public sealed class StoredSecretTests
{
    [Fact]
    public async Task The_database_has_the_URL_but_not_the_authorization_value()
    {
        using var folder = new TempFolder();
        await using var node = await ApiNode.StartAsync(folder);
        var settings = new { callback_url = "https://example.com/planted-path", authorization = PlantedSecrets.Authorization(1) };

        await node.OkAsync(HttpMethod.Put, "/v1/subscriptions/customer-1", JsonSerializer.Serialize(settings));

        var stored = Encoding.Latin1.GetString([.. OpenFiles.Read($"{folder.File}-wal"), .. OpenFiles.Read(folder.File)]);
        Assert.Contains("planted-path", stored, StringComparison.Ordinal);
        Assert.Null(PlantedSecrets.FindIn(stored));
    }
}
