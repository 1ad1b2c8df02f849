using System.Collections.Immutable;
using Akka.Actor;
using Akka.Persistence;
using Akka.TestKit.Xunit2;
using Microsoft.Extensions.Time.Testing;
using Npgsql;
using Webhook.Persistence.Journal;

namespace Webhook.Tests.Persistence;

public sealed class WriteRequestTests : TestKit
{
    private readonly List<string> _told = [];

    [Fact]
    public void Replies_are_sent_in_order_with_the_overall_result_last()
    {
        var write = Write(Record(1), new Deferred("deferred", TestActor), Record(2));
        Assert.Equal([1L, 2], write.Records.Select(r => r.SequenceNumber));
        write.Complete(null);
        Assert.Equal(1, ExpectMsg<WriteMessageSuccess>().Persistent.SequenceNr);
        Assert.Equal("deferred", ExpectMsg<LoopMessageSuccess>().Message);
        Assert.Equal(2, ExpectMsg<WriteMessageSuccess>().Persistent.SequenceNr);
        // The actor starts its next write on this reply, so this reply must come last.
        ExpectMsg<WriteMessagesSuccessful>();
        Assert.Equal(["written", "ended"], _told);
    }

    [Fact]
    public void Failed_write_fails_each_record_and_releases_deferred_handlers()
    {
        var write = Write(Record(1), new Deferred("deferred", TestActor));
        write.Complete(new TimeoutException("too late"));
        Assert.Equal("too late", ExpectMsg<WriteMessageFailure>().Cause.Message);
        ExpectMsg<LoopMessageSuccess>();
        Assert.Equal(1, ExpectMsg<WriteMessagesFailed>().WriteCount);
    }

    [Fact]
    public async Task Timed_out_write_replies_once_and_completes_when_its_outcome_is_known()
    {
        var (given, next) = (Write(Record(1)), Write(Record(1)));
        next.SetPrevious(given);
        given.Reply(new TimeoutException("too late"));
        ExpectMsg<WriteMessageFailure>();
        ExpectMsg<WriteMessagesFailed>();
        var (ended, both) = (given.WhenCompletedAsync(), next.WhenCompletedAsync());
        next.Complete(null);
        ExpectMsg<WriteMessageSuccess>();
        ExpectMsg<WriteMessagesSuccessful>();
        Assert.False(ended.IsCompleted || both.IsCompleted);
        given.Complete(null);
        await Task.WhenAll(ended, both).WaitAsync(TimeSpan.FromSeconds(10));
        Assert.True(given.WhenCompletedAsync().IsCompleted);
        ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public void Full_disk_is_a_persistent_failure_until_a_write_succeeds_or_a_minute_passes_without_another()
    {
        var clock = new FakeTimeProvider();
        var writes = new InFlightWrites(clock);
        for (var i = 0; i < 2; i++)
        {
            writes.RecordOutcome(DiskFull());
            clock.Advance(TimeSpan.FromSeconds(59));
            writes.RecordOutcome(new TimeoutException());
            Assert.IsType<PostgresException>(writes.PersistentFailure);
        }

        clock.Advance(TimeSpan.FromSeconds(1));
        Assert.Null(writes.PersistentFailure);
        writes.RecordOutcome(DiskFull());
        writes.RecordOutcome(null);
        Assert.Null(writes.PersistentFailure);

        static PostgresException DiskFull() => new("could not extend file", "ERROR", "ERROR", PostgresErrorCodes.DiskFull);
    }

    [Fact]
    public void Twenty_consecutive_failed_statements_are_a_persistent_failure()
    {
        var writes = new InFlightWrites(TimeProvider.System);
        for (var failure = 1; failure <= InFlightWrites.FailureLimit; failure++)
        {
            Assert.Null(writes.PersistentFailure);
            var ofAll = new TimeoutException();
            writes.RecordOutcome(ofAll);
            writes.RecordOutcome(ofAll);
        }

        Assert.IsType<TimeoutException>(writes.PersistentFailure);
        writes.RecordOutcome(null);
        Assert.Null(writes.PersistentFailure);
    }

    [Fact]
    public async Task Next_incarnation_waits_for_an_earlier_write_even_if_a_later_write_completed()
    {
        var writes = new InFlightWrites(TimeProvider.System);
        var (given, next) = (Write(writes), Write(writes));
        writes.Begin(given);
        writes.Begin(next);
        next.Complete(null);
        var both = writes.WhenCompletedAsync("a");
        Assert.False(both.IsCompleted);
        given.Complete(null);
        await both.WaitAsync(TimeSpan.FromSeconds(10));
        Assert.True(writes.WhenCompletedAsync("a").IsCompleted);
    }

    [Fact]
    public void Throwing_callback_still_releases_the_next_incarnation()
    {
        var message = new WriteMessages([Record(1)], TestActor, 1);
        var write = WriteRequest.Create(message, Sys.Serialization, ActorRefs.Nobody, (_, _) => throw new InvalidOperationException("no"), _ => { })!;
        Assert.Throws<InvalidOperationException>(() => write.Complete(null));
        Assert.True(write.WhenCompletedAsync().IsCompleted);
    }

    private WriteRequest Write(params IPersistentEnvelope[] envelopes) => Write(_ => _told.Add("ended"), envelopes);

    private WriteRequest Write(InFlightWrites writes) => Write(writes.Complete, Record(1));

    private WriteRequest Write(Action<WriteRequest> ended, params IPersistentEnvelope[] envelopes)
    {
        var message = new WriteMessages(envelopes, TestActor, 1);
        return WriteRequest.Create(message, Sys.Serialization, ActorRefs.Nobody, (_, _) => _told.Add("written"), ended)!;
    }

    private static AtomicWrite Record(long number) =>
        new(ImmutableList.Create<IPersistentRepresentation>(new Persistent("one", number, "a", "", isDeleted: false, ActorRefs.NoSender, "writer")));

    /// <summary>Wraps a deferred handler as Akka.Persistence does.</summary>
    private sealed record Deferred(object Payload, IActorRef Sender) : IPersistentEnvelope
    {
        public int Size => 1;
    }
}
