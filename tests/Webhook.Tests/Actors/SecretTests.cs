using Akka.Actor;
using Webhook.Cluster.Security.Encryption;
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
