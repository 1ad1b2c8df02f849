using Akka.Actor;
using Akka.Persistence;
using Akka.TestKit.Xunit2;
using Webhook.Persistence;

namespace Webhook.Tests.Persistence;

/// <summary>Puts a bad record into one batch with other actors' records.</summary>
internal static class SharedBatch
{
    /// <summary>The journal needs this setting, so that all writes queue up behind the first batch.</summary>
    public const string OneWriter = "akka.persistence.journal.sql.parallelism = 1";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    /// <summary>Asserts that only <paramref name="bad"/> fails, and returns the cause.</summary>
    public static Exception AssertFailsAlone(ActorSystem system, WriteGate gate, Persistent bad)
    {
        var journal = Akka.Persistence.Persistence.Instance.Apply(system).JournalFor("");
        var probe = new TestKit(system).CreateTestProbe();
        gate.HasPeers = () => true;
        for (var i = 0; i < 20; i++)
        {
            var record = i == 10 ? bad : new Persistent("good", 1, $"subscription-{i}", writerGuid: "writer");
            journal.Tell(new WriteMessages([new AtomicWrite(record)], probe.Ref, 1));
        }

        // The reply shows that the journal has queued every write, and that the gate has let none through.
        journal.Tell(new ReplayMessages(1, 1, 1, "nobody", probe.Ref));
        probe.ExpectMsg<RecoverySuccess>(Timeout);
        gate.HasPeers = () => false;
        gate.Renew(gate.GetTimestamp());

        var replies = probe.ReceiveN(40, Timeout);
        Assert.Equal(19, replies.OfType<WriteMessageSuccess>().Count());
        var failure = Assert.Single(replies.OfType<WriteMessageFailure>());
        Assert.Equal(bad.PersistenceId, failure.Persistent.PersistenceId);
        return failure.Cause;
    }
}
