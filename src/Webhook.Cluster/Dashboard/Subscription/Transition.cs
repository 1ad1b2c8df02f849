using Webhook.Domain;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>A phase transition in the state diagram. For display only; the rules are in <c>Webhook.Domain</c>.</summary>
/// <param name="From">The source phase.</param>
/// <param name="To">The target phase.</param>
/// <param name="When">A description of the trigger.</param>
/// <param name="Path">The arrow's SVG path data.</param>
internal sealed record Transition(Phase From, Phase To, string When, string Path)
{
    private const string Paused = "an operator pauses delivery";
    private const string Cancelled = "an operator cancels the subscription";

    private static readonly Transition[] All =
    [
        new(
            Phase.Idle, Phase.Delivering, "an event is accepted or replayed, or a deferred event is due", "M116 22H242"),
        new(Phase.Delivering, Phase.Idle, "no more events are due", "M244 36H118"),
        new(Phase.Delivering, Phase.Waiting, "an attempt fails", "M288 48V96"),
        new(
            Phase.Waiting, Phase.Delivering,
            "the retry is due, you choose Retry now, or the URL or credentials change", "M312 98V50"),
        new(Phase.Waiting, Phase.Suspended, "the last retry fails", "M244 118H118"),
        new(
            Phase.Suspended, Phase.Delivering,
            "a new event arrives, you retry or replay, or the URL or credentials change",
            "M96 98 252 47"),
        new(Phase.Paused, Phase.Delivering, "an operator resumes delivery", "M352 190V46"),
        new(Phase.Cancelled, Phase.Idle, "the subscription is reactivated", "M8 190V46"),
        new(Phase.Idle, Phase.Paused, Paused, "M108 44 250 192"),
        new(Phase.Delivering, Phase.Paused, Paused, "M258 47C226 90 226 150 258 189"),
        new(Phase.Waiting, Phase.Paused, Paused, "M300 138V186"),
        new(Phase.Suspended, Phase.Paused, Paused, "M110 132 246 196"),
        new(Phase.Idle, Phase.Cancelled, Cancelled, "M102 47C134 90 134 150 102 189"),
        new(Phase.Delivering, Phase.Cancelled, Cancelled, "M252 44 110 192"),
        new(Phase.Waiting, Phase.Cancelled, Cancelled, "M250 132 114 196"),
        new(Phase.Suspended, Phase.Cancelled, Cancelled, "M60 138V186"),
        new(Phase.Paused, Phase.Cancelled, Cancelled, "M244 208H118"),
    ];

    /// <summary>The transitions from <paramref name="phase"/>, with pause and cancel last.</summary>
    public static IEnumerable<Transition> OutOf(Phase phase) => All.Where(t => t.From == phase);

    /// <summary>The arrows to draw. To avoid clutter, pause and cancel are drawn only from the current phase.</summary>
    public static IEnumerable<Transition> ArrowsFor(Phase phase) =>
        All.Where(t => t.From == phase || t.To is not (Phase.Paused or Phase.Cancelled));
}
