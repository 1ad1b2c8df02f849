using System.Text;
using Webhook.Chaos.Endpoints;
using Webhook.Delivery;
using Webhook.Domain;
using Webhook.Messages;

namespace Webhook.Tests.Chaos;

public sealed class PostIntegrityCheckTests
{
    private const string Id = "healthy-0";

    private static readonly byte[] Body = LessonPayload.Render(PostIntegrityCheck.CreateLesson(Id, "event-1", DateTimeOffset.UnixEpoch)).ToArray();

    [Fact]
    public void A_request_that_the_product_signed_is_intact()
    {
        var signature = WebhookSignature.Sign([new Secret(PostIntegrityCheck.SecretOf(Id))], "event-1", 1_614_265_330, Body);
        Assert.Equal(signature, PostIntegrityCheck.SignatureOf(Id, "event-1", "1614265330", Body));
        Assert.Null(Corruption(Body));
    }

    [Fact]
    public void Each_kind_of_corruption_is_detected()
    {
        Assert.Equal("wrong payload", Corruption(LessonPayload.Render(PostIntegrityCheck.CreateLesson(Id, "event-2", DateTimeOffset.UnixEpoch)).ToArray()));
        Assert.Equal(
            "wrong payload",
            Corruption(LessonPayload.Render(
                PostIntegrityCheck.CreateLesson("healthy-1", "event-1", DateTimeOffset.UnixEpoch)).ToArray()));
        Assert.Equal("wrong payload", Corruption([]));
        Assert.Equal("wrong payload", Corruption(Body[..^1]));
        Assert.Equal("wrong Authorization", Corruption(Body, authorization: ""));
        Assert.Equal("wrong signature", Corruption([.. Body, (byte)' ']));
        Assert.Equal("wrong signature", Corruption(Body, timestamp: "1614265331"));
    }

    private static string? Corruption(byte[] body, string? authorization = null, string timestamp = "1614265330") => PostIntegrityCheck.FindCorruption(
        Id,
        name => name switch
        {
            "webhook-id" => "event-1",
            "webhook-timestamp" => timestamp,
            "webhook-signature" => PostIntegrityCheck.SignatureOf(Id, "event-1", "1614265330", Body),
            "Authorization" => authorization ?? PostIntegrityCheck.AuthorizationOf(Id),
            _ => Encoding.UTF8.GetString([]),
        },
        body);
}
