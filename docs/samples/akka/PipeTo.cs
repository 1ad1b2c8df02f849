// An actor in an Akka.Hosting service sends an event. The service's actor system needs no remoting.
// Packages: Webhook.Messages, Akka.Hosting and Microsoft.Extensions.Hosting.
using Akka.Actor;
using Akka.Event;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Webhook.Messages;

var builder = Host.CreateApplicationBuilder(args);
builder.Services.AddLessonEventSender(new LessonEventSenderOptions { ContactPoints = ["127.0.0.1:4053"] });
builder.Services.AddAkka("lessons", akka => akka.WithActors((system, registry, resolver) =>
{
    var sender = resolver.GetService<ILessonEventSender>();
    registry.Register<LessonPublisher>(system.ActorOf(Props.Create(() => new LessonPublisher(sender)), "publisher"));
}));

using var host = builder.Build();
await host.StartAsync();

var lesson = new LessonCompleted(
    "customer-1",
    "attempt-9f2c41d7e85b4a06b3d1c7a0e64f58b2",
    new User("1", "Sample Sampleson", "sample@example.com"),
    new Lesson("1000", "A Sample Lesson"),
    DateTimeOffset.UtcNow);
var publisher = await host.Services.GetRequiredService<ActorRegistry>().GetAsync<LessonPublisher>();
Console.WriteLine(await publisher.Ask<Receipt>(lesson, TimeSpan.FromSeconds(60)));
await host.StopAsync();

public sealed class LessonPublisher : ReceiveActor
{
    private readonly ILoggingAdapter _log = Context.GetLogger();

    public LessonPublisher(ILessonEventSender sender)
    {
        // Passing Sender lets the handlers below reply to the actor that sent the lesson.
        Receive<LessonCompleted>(lesson => sender.SendAsync(lesson).PipeTo(Self, Sender));
        Receive<Receipt>(receipt =>
        {
            if (receipt is Rejected { Reason: not RejectReason.NoSubscription } rejected)
            {
                _log.Error("Event {0} was rejected as {1}: {2}", rejected.EventId, rejected.Reason, rejected.Detail);
            }

            Sender.Tell(receipt);
        });
        // The service is stopping, and no receipt has arrived. Resend the event after the restart.
        Receive<Status.Failure>(failure => Sender.Tell(failure));
    }
}
