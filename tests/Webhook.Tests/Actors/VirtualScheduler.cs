using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.TestKit;

namespace Webhook.Tests.Actors;

/// <summary>
/// Lets a test advance the time while an actor is setting a timer. <see cref="TestScheduler"/> can lose that timer, by adding it
/// to a due time's queue that it has already processed. An actor sets its receive timeout after each reply, so tests cannot wait
/// for that.
/// </summary>
public sealed class VirtualScheduler(Config config, ILoggingAdapter log) : TestScheduler(config, log), ITellScheduler
{
    private readonly Lock _lock = new();

    public new void Advance(TimeSpan offset)
    {
        lock (_lock)
        {
            base.Advance(offset);
        }
    }

    public new void AdvanceTo(DateTimeOffset time)
    {
        lock (_lock)
        {
            base.AdvanceTo(time);
        }
    }

    /// <summary>Receive timeouts and an actor's single timers are all set through this overload.</summary>
    void ITellScheduler.ScheduleTellOnce(
        TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable)
    {
        lock (_lock)
        {
            ScheduleTellOnce(delay, receiver, message, sender, cancelable);
        }
    }
}
