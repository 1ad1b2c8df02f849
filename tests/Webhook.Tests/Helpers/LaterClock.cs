using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Webhook.Tests;

/// <summary>The time of day, but later. Timers run as ever, so nothing that is due in between happens.</summary>
internal sealed class LaterClock(TimeSpan later = default) : TimeProvider
{
    public TimeSpan Later { get; set; } = later;

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Later;

    /// <summary>Makes it the clock of a node's services, and of its actors, which ask Akka's scheduler.</summary>
    public void AddTo(IServiceCollection services)
    {
        var akka = services.Single(service => service.ServiceType == typeof(AkkaConfigurationBuilder)).ImplementationFactory!;
        services.AddSingleton<TimeProvider>(this).AddSingleton(provider => ((AkkaConfigurationBuilder)akka(provider)).AddHocon(
            $"akka.scheduler {{ implementation = \"{typeof(Scheduler).AssemblyQualifiedName}\", later-ticks = {Later.Ticks} }}",
            HoconAddMode.Prepend));
    }

    /// <summary>Akka's own is sealed, so this one passes all but the time of day on to it.</summary>
    private sealed class Scheduler(Config config, ILoggingAdapter log) : SchedulerBase(config, log), IDisposable
    {
        private readonly HashedWheelTimerScheduler _real = new(config, log);
        private readonly TimeSpan _later = new(config.GetLong("akka.scheduler.later-ticks"));

        public override TimeSpan MonotonicClock => _real.MonotonicClock;

        public override TimeSpan HighResMonotonicClock => _real.HighResMonotonicClock;

        protected override DateTimeOffset TimeNow => DateTimeOffset.Now + _later;

        private IScheduler Timers => _real;

        public void Dispose() => _real.Dispose();

        protected override void InternalScheduleTellOnce(TimeSpan delay, ICanTell to, object message, IActorRef from, ICancelable cancel) =>
            Timers.ScheduleTellOnce(delay, to, message, from, cancel);

        protected override void InternalScheduleTellRepeatedly(
            TimeSpan delay, TimeSpan interval, ICanTell to, object message, IActorRef from, ICancelable cancel) =>
            Timers.ScheduleTellRepeatedly(delay, interval, to, message, from, cancel);

        protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable cancel) =>
            Timers.Advanced.ScheduleOnce(delay, action, cancel);

        protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable cancel) =>
            InternalScheduleOnce(delay, action.Run, cancel);

        protected override void InternalScheduleRepeatedly(TimeSpan delay, TimeSpan interval, Action action, ICancelable cancel) =>
            Timers.Advanced.ScheduleRepeatedly(delay, interval, action, cancel);

        protected override void InternalScheduleRepeatedly(TimeSpan delay, TimeSpan interval, IRunnable action, ICancelable cancel) =>
            InternalScheduleRepeatedly(delay, interval, action.Run, cancel);
    }
}
