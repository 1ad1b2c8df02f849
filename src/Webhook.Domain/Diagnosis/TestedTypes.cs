using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Domain;

/// <summary>The types that an endpoint check sends, and the selected types that it leaves out.</summary>
/// <param name="Sent">The first type also serves for the duplicate and the forgeries. Empty if no type can be tested.</param>
/// <param name="LeftOut">The other selected types.</param>
internal sealed record TestedTypes(IReadOnlyList<TestedType> Sent, IReadOnlyList<UncheckedType> LeftOut)
{
    /// <summary>Each type takes up to three requests, and a check has a time limit.</summary>
    public const int MaxOthers = 5;

    private const string Untried = "The transformation could not be tried, because the platform has no example of this type.";

    /// <summary>The reply to a test of a type that fails <see cref="CanTest"/>.</summary>
    public static readonly CommandRejected NoExample =
        new(CommandError.Conflict, EventType.Field, $"{Untried} No test was sent. Real events are not affected.");

    public static bool IsNoExample(CommandRejected rejected) =>
        rejected is { Reason: CommandError.Conflict, Field: EventType.Field };

    /// <summary>On made-up data, a working transformation would fail, or send null in place of its values.</summary>
    public static bool CanTest(DeliveryPolicy policy, TypeSelection selection, string type) =>
        selection.For(type).Transformation is null || EventTypeRules.HasExample(policy, type);

    /// <summary>Lessons come first, and then the types that have an example.</summary>
    public static TestedTypes Choose(DeliveryPolicy policy, TypeSelection selection)
    {
        var byTestability = selection.Types.ToLookup(type => CanTest(policy, selection, type));
        var ordered = byTestability[true]
            .Select(type => new TestedType(type, EventTypeRules.SampleOf(policy, type), !EventTypeRules.HasExample(policy, type)))
            .OrderBy(type => type.Name != EventType.Lesson).ThenBy(type => type.IsMadeUp)
            .ToList();
        var tooMany = $"A check sends at most {1 + MaxOthers} types. Send a test of each remaining type.";
        return new TestedTypes(
            [.. ordered.Take(1 + MaxOthers)],
            [
                .. ordered.Skip(1 + MaxOthers).Select(type => new UncheckedType(type.Name, tooMany)),
                .. byTestability[false].Select(type => new UncheckedType(type, Untried)),
            ]);
    }
}

/// <param name="Name">The event type.</param>
/// <param name="Sample">The event to send, before any transformation.</param>
/// <param name="IsMadeUp">Whether the catalog has no example, so that the event lacks the data of real events.</param>
internal sealed record TestedType(string Name, ReadOnlyMemory<byte> Sample, bool IsMadeUp);
