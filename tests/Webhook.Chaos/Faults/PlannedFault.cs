namespace Webhook.Chaos.Faults;

/// <summary>A fault to inject, or one step of an overlapping fault.</summary>
/// <param name="Kind">What happens.</param>
/// <param name="Pick">
/// Selects the node, modulo their number. If it is even, a restarting database stops gracefully, and a standby takes over the
/// primary's address.
/// </param>
/// <param name="Pause">The delay before a fault. For a step, the delay from the start of its fault.</param>
/// <param name="Duration">How long the fault lasts, a killed node stays down, or a failover leaves no primary.</param>
internal sealed record PlannedFault(FaultKind Kind, int Pick, TimeSpan Pause, TimeSpan Duration)
{
    /// <summary>The steps of an overlapping fault; null for other faults.</summary>
    public (PlannedFault First, PlannedFault Second)? Overlap { get; init; }

    public FaultVariant Variant => new(Kind, FaultKinds.Database.Contains(Kind) ? Duration : null);

    public string Name => string.Join(" + ", Steps().Select(step => step.Variant));

    public IReadOnlyList<PlannedFault> Steps() => Overlap is var (first, second) ? [first, second] : [this with { Pause = TimeSpan.Zero }];
}

/// <summary>A kind of fault, with its length if it hits only the database.</summary>
internal readonly record struct FaultVariant(FaultKind Kind, TimeSpan? Length)
{
    public override string ToString() => Length is { } length ? $"{Kind} {length.TotalSeconds:0} s" : $"{Kind}";
}
