using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;

namespace Webhook.Tests.Domain;

/// <summary>The effects of a settings change.</summary>
public class SettingsChangeTests
{
    private const string First = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";
    private const string Second = "whsec_AfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";
    private const string Third = "whsec_BfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";

    [Fact]
    public void Omitted_fields_are_unchanged()
    {
        var subscription = TestSubscription.Active(maxInFlight: 4);
        subscription.Put(authorization: "Bearer x", secret: First);
        subscription.Put(url: "https://example.com/other");
        var settings = subscription.Durable.Settings!;
        Assert.Equal(("https://example.com/other", "Bearer x", 4, First),
            (settings.CallbackUrl, settings.Authorization!.Value, settings.MaxInFlight, settings.SigningSecret!.Value));
    }

    [Fact]
    public void An_unchanged_PUT_records_no_change()
    {
        var subscription = TestSubscription.Active(maxInFlight: 4);
        subscription.Put(authorization: "Bearer x", secret: First);
        var records = subscription.Changes.Count;
        var answer = subscription.Put(TestSubscription.Url, "Bearer x", 4, First);
        Assert.False(Assert.IsType<SubscriptionStored>(answer).Created);
        Assert.Equal(records, subscription.Changes.Count);
    }

    [Fact]
    public void Changing_a_header_or_transformation_ends_a_suspension_but_changing_the_contact_does_not()
    {
        foreach (var (change, wakes) in new (SettingsChange, bool)[]
        {
            (SettingsChange.None with { Headers = HeaderCollection.None.With("X-Api-Key", new Secret("new")) }, true),
            (SettingsChange.None with { Transformation = "user" }, true),
            (SettingsChange.None with { ContactEmail = "webhooks@example.com" }, false),
        })
        {
            var subscription = TestSubscription.Active();
            subscription.Endpoint = _ => End.Broken;
            subscription.Accept("a");
            subscription.Minutes(30);
            Assert.Equal(Phase.Suspended, subscription.Phase);
            subscription.Endpoint = _ => End.Ok;
            subscription.Do(new PutSubscription(TestSubscription.Id, change, null));
            Assert.Equal(wakes ? Phase.Idle : Phase.Suspended, subscription.Phase);
        }
    }

    [Fact]
    public void Changing_only_max_in_flight_changes_nothing_else()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Finish("a", End.Broken);
        subscription.Minutes(1);
        var retry = subscription.Durable.Retry;
        var round = subscription.Durable.RetryEpoch;
        subscription.Put(maxInFlight: 8);
        Assert.Equal((retry, round), (subscription.Durable.Retry, subscription.Durable.RetryEpoch));
        Assert.Empty(subscription.Open);
        subscription.Minutes(60);
        Assert.Equal(["a +0:00", "a +5:00"], subscription.Started);
    }

    [Fact]
    public void A_failure_after_a_change_of_max_in_flight_alone_still_counts()
    {
        var subscription = TestSubscription.Active();
        subscription.Accept("a");
        subscription.Put(maxInFlight: 8);
        subscription.Finish("a", End.Broken);
        Assert.Equal(1, subscription.View.Retry!.Number);
    }

    [Fact]
    public void An_invalid_change_has_no_effect()
    {
        var subscription = TestSubscription.Active();
        var before = Dump.Of(subscription.Durable);
        Assert.IsType<CommandRejected>(subscription.Put(url: "https://example.com/other", maxInFlight: 99));
        Assert.Equal(before, Dump.Of(subscription.Durable));
    }

    [Fact]
    public void Changing_the_endpoint_resets_refusals()
    {
        var subscription = TestSubscription.Active();
        subscription.Endpoint = _ => End.Refused;
        subscription.AcceptAll("a", "b", "c", "d", "e");
        subscription.Endpoint = _ => null;
        subscription.Put(url: "https://example.com/other");
        subscription.Finish("a", End.Refused);
        Assert.Null(subscription.Durable.Retry);
        Assert.Equal(1, subscription.Durable.Held.Find("a")!.Refusals);
    }

    [Fact]
    public void A_rotated_secret_stays_valid_for_24_hours()
    {
        var subscription = TestSubscription.Active();
        subscription.Put(secret: First);
        subscription.Put(secret: Second);
        var at = subscription.Now;
        Assert.Equal([Second, First], Signing(subscription, at));
        Assert.Equal([Second, First], Signing(subscription, at.AddHours(24).AddTicks(-1)));
        Assert.Equal([Second], Signing(subscription, at.AddHours(24)));
        Assert.IsType<SettingsChanged>(subscription.Journal[^1]);
    }

    [Fact]
    public void Setting_the_same_secret_again_does_not_extend_the_overlap()
    {
        var subscription = TestSubscription.Active();
        subscription.Put(secret: First);
        subscription.Put(secret: Second);
        var until = subscription.Durable.Settings!.PreviousSecretUntil;
        subscription.Pass(TimeSpan.FromHours(1));
        subscription.Put(url: "https://example.com/other", secret: Second);
        Assert.Equal(until, subscription.Durable.Settings!.PreviousSecretUntil);
    }

    [Fact]
    public void A_second_rotation_invalidates_the_first_secret()
    {
        var subscription = TestSubscription.Active();
        subscription.Put(secret: First);
        subscription.Put(secret: Second);
        subscription.Put(secret: Third);
        Assert.Equal([Third, Second], Signing(subscription, subscription.Now));
    }

    [Fact]
    public void A_removed_secret_leaves_nothing_behind()
    {
        var subscription = TestSubscription.Active();
        subscription.Put(secret: First);
        subscription.Put(secret: Second);
        subscription.Put(secret: "");
        Assert.Empty(Signing(subscription, subscription.Now));
        subscription.Put(secret: Third);
        Assert.Equal([Third], Signing(subscription, subscription.Now));
    }

    [Fact]
    public void The_record_stores_whether_the_endpoint_changed_because_encryption_changes_ciphertexts()
    {
        var subscription = TestSubscription.Active();
        subscription.Put(authorization: "Bearer a");
        subscription.Accept("a");
        subscription.Finish("a", End.Broken);
        var waiting = subscription.Durable;
        var reencrypted = waiting.Settings! with { Authorization = new Secret("same value, new ciphertext"), MaxInFlight = 8 };
        Assert.NotNull(SubscriptionRules.Apply(waiting, new SettingsChanged(reencrypted, subscription.Now, IsOtherEndpoint: false)).Retry);
        Assert.Null(SubscriptionRules.Apply(waiting, new SettingsChanged(reencrypted, subscription.Now, IsOtherEndpoint: true)).Retry);
        subscription.Put(maxInFlight: 8);
        Assert.False(Assert.IsType<SettingsChanged>(subscription.Journal[^1]).IsOtherEndpoint);
        subscription.Put(authorization: "Bearer b");
        Assert.True(Assert.IsType<SettingsChanged>(subscription.Journal[^1]).IsOtherEndpoint);
    }

    [Fact]
    public void A_secret_is_never_printed()
    {
        var subscription = TestSubscription.Active();
        subscription.Put(authorization: "Bearer s3cr3t", secret: First);
        var printed = $"{subscription.Durable} {subscription.Journal[^1]} {subscription.View}";
        Assert.Contains($"Authorization = {new Secret("another value")}", printed, StringComparison.Ordinal);
        Assert.DoesNotContain("s3cr3t", printed, StringComparison.Ordinal);
        Assert.DoesNotContain(First, printed, StringComparison.Ordinal);
        Assert.Equal(new Secret("x"), new Secret("x"));
    }

    private static IEnumerable<string> Signing(TestSubscription subscription, DateTimeOffset at) =>
        subscription.Durable.Settings!.SecretsAt(at).Select(s => s.Value);
}
