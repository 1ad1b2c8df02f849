using System.Text.Json;

namespace Webhook.Tests.Dashboard.Docs;

/// <summary>The receivers of <c>docs/receiving.md</c>, each in its language.</summary>
public sealed class SampleReceiverTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private const string Foreign = "whsec_ICEiIyQlJicoKSorLC0uLzAxMjM0NTY3ODk6Ozw9Pj8=";

    [Theory]
    [InlineData("Node.js")]
    [InlineData("Python")]
    [InlineData("PHP")]
    [InlineData("C#")]
    public async Task Each_takes_what_the_page_and_the_product_send_also_while_the_secret_is_replaced_and_nothing_forged(string language)
    {
        await ReferenceLibrary.InstallAsync();
        await using var receiver = await SampleReceiver.StartAsync(language);
        Assert.Contains(" 204 ", await receiver.SendSampleAsync(), StringComparison.Ordinal);
        await Eventually.TrueAsync(() => receiver.Printed.Contains("#1 event-1: Sample Sampleson completed A Sample Lesson", StringComparison.Ordinal), "it says who completed what");
        Assert.Contains(" 401 ", await receiver.SendSampleAsync(Foreign), StringComparison.Ordinal);

        // The secret of the page, then a new one beside it, then two that the receiver does not know.
        var own = GuideText.Section(language).Code[1].Split('\n').Single(line => line.StartsWith("export ", StringComparison.Ordinal)).Split('=', 2)[1];
        Assert.Equal("Delivered", await TestAsync(receiver, own));
        Assert.Equal("Delivered", await TestAsync(receiver, Foreign));
        Assert.Equal("Failed", await TestAsync(receiver, "whsec_AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="));
    }

    private async Task<string?> TestAsync(SampleReceiver receiver, string secret)
    {
        var path = $"/v1/subscriptions/receiver-{new Uri(receiver.Url).Port}";
        await shared.Node.OkAsync(HttpMethod.Put, path, JsonSerializer.Serialize(new { callback_url = receiver.Url, secret }));
        return (await shared.Node.OkAsync(HttpMethod.Post, $"{path}/test")).GetProperty("outcome").GetString();
    }
}
