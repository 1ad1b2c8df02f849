using System.Text;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using Webhook.Messages;

namespace Webhook.Tests.Domain.Properties;

/// <summary>Gives a <see cref="RandomLife"/> events of three types and a changing list, and checks their receipts.</summary>
internal sealed class RandomTypes(TestSubscription subscription)
{
    private const string Lesson = "lesson.completed";

    private static readonly string[] Types = [Lesson, "course", "course.completed"];

    private static readonly string?[] Lists =
        [null, Lesson, "course", $"course {Lesson}", $"course.completed {Lesson}", $"course course.completed {Lesson}"];

    /// <summary>Each event id, and whether its type was selected when it was sent.</summary>
    private readonly HashSet<(string EventId, bool WasSelected)> _sent = [];

    public void Send(int number)
    {
        var type = Types[number % Types.Length];
        var eventId = $"e{number}";
        _sent.Add((eventId, Selects(subscription.Ahead.Settings, type)));
        subscription.Accept(eventId, type == Lesson ? Encoding.UTF8.GetBytes(eventId) : SampleEvent.Create(type));
    }

    public void ChangeList(int number) => subscription.Do(
        new PutSubscription(
            TestSubscription.Id, SettingsChange.None with { EventTypes = Lists[number % Lists.Length], WithoutLessons = true },
            Discard: null));

    public void Check()
    {
        var unselected = subscription.Answers.OfType<Rejected>().Where(rejected => rejected.Field == "type");
        Assert.All(unselected, receipt => Assert.Contains((receipt.EventId, false), _sent));
        SubscriptionSettings? settings = null;
        foreach (var record in subscription.Journal.SelectMany(e => e.Parts))
        {
            settings = record switch
            {
                SubscriptionCreated e => e.Settings,
                SubscriptionRecreated e => e.Settings,
                SettingsChanged e => e.Settings,
                _ => settings,
            };
            if (record is EventAccepted accepted)
            {
                var type = Types[int.Parse(accepted.EventId.AsSpan(1), null) % Types.Length];
                Assert.True(Selects(settings, type), $"{accepted.EventId} was stored although {type} was not selected.");
            }
        }
    }

    private static bool Selects(SubscriptionSettings? settings, string type) =>
        (settings?.EventTypes ?? [Lesson]).Contains(type);
}
