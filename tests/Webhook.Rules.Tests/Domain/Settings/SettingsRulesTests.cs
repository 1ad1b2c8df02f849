using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Domain;

/// <summary>Validation of header values, concurrency and signing secrets.</summary>
public class SettingsRulesTests
{
    private const string Secret24 = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";

    [Fact]
    public void A_header_value_is_kept_as_written()
    {
        const string value = "Bearer  é – “x” \U0001F600";
        var subscription = TestSubscription.Active();
        subscription.Put(authorization: value);
        Assert.Equal(value, subscription.Durable.Settings!.Authorization!.Value);
    }

    [Theory]
    [InlineData("Bearer s3cr3t\r\nX-Other: 1")]
    [InlineData("Bearer s3cr3t\t1")]
    [InlineData("Bearer s3cr3t\u007f")]
    [InlineData("Bearer s3cr3t\u0085")]
    [InlineData("Bearer s3cr3t\0")]
    [InlineData("Bearer\u00A0s3cr3t")]
    [InlineData("Bearer s3cr3t\u200B1")]
    public void A_header_value_with_an_invisible_character_is_rejected_without_quoting_it(string value)
    {
        var fault = InvalidSetting.AssertFault("authorization", TestSubscription.Active().Put(authorization: value));
        Assert.Contains("U+", fault.Detail, StringComparison.Ordinal);
        Assert.DoesNotContain("s3cr3t", fault.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_header_value_with_invalid_Unicode_is_rejected() =>
        InvalidSetting.AssertFault("authorization", TestSubscription.Active().Put(authorization: "Bearer \ud800"));

    [Fact]
    public void A_header_value_has_at_most_4096_characters()
    {
        Assert.IsType<SubscriptionStored>(TestSubscription.Active().Put(authorization: new string('x', 4_096)));
        var fault = InvalidSetting.AssertFault("authorization", TestSubscription.Active().Put(authorization: new string('x', 4_097)));
        Assert.DoesNotContain("xxx", fault.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(10, 128, 4_096, true)]
    [InlineData(11, 128, 4_096, false)]
    [InlineData(1, 129, 4_096, false)]
    [InlineData(1, 128, 4_097, false)]
    public void Custom_headers_are_limited_to_10_with_names_of_128_characters_and_values_of_4096(
        int count, int nameLength, int valueLength, bool isValid)
    {
        var headers = HeaderCollection.None;
        for (var i = 0; i < count; i++)
        {
            headers = headers.With($"X-{i}".PadRight(nameLength, 'x'), new Secret(new string('x', valueLength)));
        }

        var change = SettingsChange.None with { Headers = headers };
        var reply = TestSubscription.Active().Do(new PutSubscription(TestSubscription.Id, change, null));

        Assert.Equal(isValid ? null : "headers", (reply as CommandRejected)?.Field);
    }

    [Theory]
    [InlineData("")]
    [InlineData("   ")]
    public void Blank_means_no_header_and_no_signature(string blank)
    {
        var subscription = TestSubscription.Active();
        subscription.Put(authorization: "Bearer x", secret: Secret24);
        var view = Assert.IsType<SubscriptionStored>(subscription.Put(authorization: blank, secret: blank)).View;
        Assert.False(view.AuthorizationSet);
        Assert.False(view.SecretSet);
        Assert.Null(subscription.Durable.Settings!.Authorization);
        Assert.Empty(subscription.Durable.Settings.SecretsAt(subscription.Now));
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(32, true)]
    [InlineData(0, false)]
    [InlineData(-1, false)]
    [InlineData(33, false)]
    public void Max_in_flight_is_1_to_32(int width, bool taken)
    {
        var answer = TestSubscription.Active().Put(maxInFlight: width);
        if (taken)
        {
            Assert.Equal(width, Assert.IsType<SubscriptionStored>(answer).View.MaxInFlight);
        }
        else
        {
            InvalidSetting.AssertFault("max_in_flight", answer);
        }
    }

    [Fact]
    public void Removing_max_in_flight_resets_it_to_1()
    {
        var subscription = TestSubscription.Active(maxInFlight: 8);
        subscription.Do(new PutSubscription(TestSubscription.Id, SettingsChange.None with { MaxInFlight = (int?)null }, Discard: null));
        Assert.Equal(1, subscription.View.MaxInFlight);
    }

    [Theory]
    [InlineData(23, false)]
    [InlineData(24, true)]
    [InlineData(64, true)]
    [InlineData(65, false)]
    public void A_secret_has_24_to_64_bytes(int bytes, bool taken)
    {
        var answer = TestSubscription.Active().Put(secret: "whsec_" + Convert.ToBase64String(new byte[bytes]));
        Assert.Equal(taken, answer is SubscriptionStored { View.SecretSet: true });
    }

    [Theory]
    [InlineData("MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw")]
    [InlineData("WHSEC_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw")]
    [InlineData("whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaS")]
    [InlineData("whsec_!!!Q9r8GKYqrTwjUPD8ILPZIo2LaLaSw")]
    public void A_malformed_secret_is_rejected_without_quoting_it(string secret)
    {
        var fault = InvalidSetting.AssertFault("secret", TestSubscription.Active().Put(secret: secret));
        Assert.DoesNotContain("r8GKYqrTwjUPD8", fault.ToString(), StringComparison.Ordinal);
    }
}
