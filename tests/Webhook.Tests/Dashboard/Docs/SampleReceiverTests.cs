using System.Text.Json;

namespace Webhook.Tests.Dashboard.Docs;

/// <summary>Runs the receivers in <c>docs/samples/receivers</c>.</summary>
public sealed class SampleReceiverTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private const string OtherSecret = "whsec_ICEiIyQlJicoKSorLC0uLzAxMjM0NTY3ODk6Ozw9Pj8=";

    [Theory]
    [InlineData("Node.js")]
    [InlineData("Python")]
    [InlineData("PHP")]
    [InlineData("C#")]
    public async Task Each_sample_accepts_valid_signatures_even_during_rotation_and_refuses_forged_ones(string language)
    {
        await ReferenceLibrary.InstallAsync();
        await using var receiver = await SampleReceiver.StartAsync(language);
        Assert.Contains(" 204 ", await receiver.SendSampleAsync(), StringComparison.Ordinal);
        await Eventually.TrueAsync(() => receiver.Printed.Contains("#1 event-1: Sample Sampleson completed A Sample Lesson", StringComparison.Ordinal), "the receiver prints the event");
        Assert.Contains(" 401 ", await receiver.SendSampleAsync(OtherSecret), StringComparison.Ordinal);

        // Sign with the guide's secret, then rotate twice. The second rotation retires the receiver's secret.
        var own = GuideText.Section(language).Code[0].Split('\n').Single(line => line.StartsWith("export ", StringComparison.Ordinal)).Split('=', 2)[1];
        Assert.Equal("Delivered", await TestAsync(receiver, own));
        Assert.Equal("Delivered", await TestAsync(receiver, OtherSecret));
        Assert.Equal("Failed", await TestAsync(receiver, "whsec_AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="));
    }

    private async Task<string?> TestAsync(SampleReceiver receiver, string secret)
    {
        var path = $"/v1/subscriptions/receiver-{new Uri(receiver.Url).Port}";
        await shared.Node.OkAsync(HttpMethod.Put, path, JsonSerializer.Serialize(new { callback_url = receiver.Url, secret }));
        return (await shared.Node.OkAsync(HttpMethod.Post, $"{path}/test")).GetProperty("outcome").GetString();
    }
}
