using Akka.Actor;
using Webhook.Cluster.Security.Encryption;
using Webhook.Delivery;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Actors;

/// <summary>The actor between sealed secrets and a core that compares them.</summary>
public sealed class SecretTests : ActorSpec
{
    private const string Key = "whsec_MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIz";

    [Fact]
    public void Only_a_changed_secret_ends_a_suspension()
    {
        var actor = Waiting();
        Put(actor, "Bearer a", Key);
        Assert.Equal(Phase.Waiting, View(actor).Phase);
        ExpectNoPost(actor);
        Put(actor, "Bearer b", Key);
        Assert.Equal("Bearer b", Opened(Posts.Next().Request.Settings.Authorization!));
    }

    [Fact]
    public void An_unchanged_secret_is_recognized_after_a_recovery()
    {
        var actor = Restart(Waiting());
        AwaitPhase(actor, Phase.Waiting);
        Put(actor, "Bearer a", Key);
        Assert.Equal(Phase.Waiting, View(actor).Phase);
        ExpectNoPost(actor);
    }

    [Fact]
    public void A_value_whose_key_is_lost_is_repaired_by_writing_it_again()
    {
        var actor = StartSubscription();
        PutSealed(actor, Vaults.InMemory().Encrypt(new Secret("Bearer a")));
        Accept(actor, 1);
        Posts.Next().Answer(500);
        AwaitPhase(actor, Phase.Waiting);
        PutSealed(actor, Vaults.Shared.Encrypt(new Secret("Bearer a")));
        Assert.Equal("Bearer a", Opened(Posts.Next().Request.Settings.Authorization!));
    }

    [Theory]
    [InlineData("new settings")]
    [InlineData("wait")]
    [InlineData("pause")]
    [InlineData("cancellation")]
    [InlineData("stop")]
    public void POSTs_share_their_decrypted_secrets_until(string change)
    {
        var actor = StartSubscription();
        var budget = new SecretCacheBudget(long.MaxValue);
        Accept(actor, 1);
        Accept(actor, 2);
        var first = Posts.Next();
        FillCache(first.Request, budget);
        first.Answer(200);
        var second = Posts.Next();
        Assert.NotNull(second.Request.SecretCache!.Find(second.Request.Settings, Time.Now));

        switch (change)
        {
            case "new settings":
                Put(actor, "Bearer b", Key);
                break;
            case "wait":
                second.Unreached();
                break;
            case "pause":
                actor.Tell(new PauseSubscription(Id), TestActor);
                break;
            case "cancellation":
                actor.Tell(new CancelSubscription(Id), TestActor);
                break;
            default:
                Stop(actor);
                break;
        }

        AwaitCondition(() => budget.Bytes == 0);
    }

    [Fact]
    public void Suspended_subscription_keeps_no_decrypted_secrets()
    {
        var actor = Waiting();
        var budget = new SecretCacheBudget(long.MaxValue);
        for (var retry = 1; retry <= 3; retry++)
        {
            Time.Advance(Interval);
            var post = Posts.Next();
            FillCache(post.Request, budget);
            post.Answer(500);
            AwaitCondition(() => budget.Bytes == 0);
            AwaitPhase(actor, retry < 3 ? Phase.Waiting : Phase.Suspended);
        }
    }

    private static void FillCache(PostRequest request, SecretCacheBudget budget)
    {
        request.SecretCache!.Store(new DecryptedSettings(request.Settings, request.Settings), budget);
        Assert.NotEqual(0, budget.Bytes);
    }

    /// <summary>A subscription with both secrets whose first attempt failed.</summary>
    private IActorRef Waiting()
    {
        var actor = StartSubscription();
        Put(actor, "Bearer a", Key);
        Accept(actor, 1);
        Posts.Next().Answer(500);
        AwaitPhase(actor, Phase.Waiting);
        return actor;
    }

    private void Put(IActorRef actor, string authorization, string key)
    {
        var (change, fault) = Vaults.Shared.Encrypt(SettingsChange.None with { Authorization = new Secret(authorization), SigningSecret = new Secret(key) });
        Assert.Null(fault);
        actor.Tell(new PutSubscription(Id, change, false), TestActor);
        ExpectMsg<SubscriptionStored>();
    }

    private void PutSealed(IActorRef actor, Secret authorization)
    {
        actor.Tell(new PutSubscription(Id, SettingsChange.None with { Authorization = authorization }, false), TestActor);
        ExpectMsg<SubscriptionStored>();
    }

    private static string Opened(Secret secret) => Vaults.Shared.Decrypt(secret).Value;
}
