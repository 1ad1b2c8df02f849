using LinqToDB;
using Webhook.Domain;

namespace Webhook.Cluster.Subscriptions.Listing;

/// <summary>
/// The conditions of <see cref="StatusRules"/> in SQL, so that the database can filter, count and sort by status. Each row gets
/// a bit mask in which a worse problem has a higher bit. A cancelled subscription's mask is 0.
/// </summary>
public static class ProblemQuery
{
    /// <summary>Selects the subscriptions that have a problem.</summary>
    public const string Any = "any";

    /// <summary>Selects the healthy subscriptions.</summary>
    public const string None = "none";

    private const int Active = 1;
    private const int Paused = 2;
    private const int Incomplete = 4;

    private static readonly int Worst = Incomplete << Enum.GetValues<ProblemKind>().Length;
    private static readonly int Problems = Enum.GetValues<ProblemKind>().Sum(BitOf);

    /// <summary>The values of a <c>problem</c> filter.</summary>
    public static IReadOnlyList<string> Names { get; } =
        [.. Enum.GetValues<ProblemKind>().Select(StatusRules.NameOf), Any, None, StatusRules.Unknown];

    /// <summary>Returns the value as it is spelt in <see cref="Names"/>, or null.</summary>
    public static string? Parse(string text) =>
        Names.FirstOrDefault(name => name.Equals(text.Trim().Replace('-', '_'), StringComparison.OrdinalIgnoreCase));

    /// <summary>Keeps the rows that one of the <see cref="Names"/> selects. Any other name selects none.</summary>
    internal static IQueryable<MaskedRow> Where(IQueryable<MaskedRow> rows, string name)
    {
        var bits = name == Any ? Problems : Enum.GetValues<ProblemKind>().Where(k => StatusRules.NameOf(k) == name).Sum(BitOf);
        return name switch
        {
            None => rows.Where(r => r.Mask == Active),
            StatusRules.Unknown => rows.Where(r => r.Mask == Active + Incomplete),
            _ => rows.Where(r => (r.Mask & bits) != 0),
        };
    }

    internal static IQueryable<MaskedRow> AddMasks(
        IQueryable<RowConditions> rows, IQueryable<string> rejected, IQueryable<string> stoppedReplays, DateTimeOffset now)
    {
        var expiresBefore = now + StatusRules.CertificateWarningPeriod;
        return rows.Select(r => new MaskedRow
        {
            Row = r.Row,
            Mask = r.Row.Phase == nameof(Phase.Cancelled) ? 0 : Sum(
                r.Row.Phase == nameof(Phase.Paused) ? Active + Paused : Active,
                r.HasFacts && r.HasDetails ? 0 : Incomplete,
                r.Row.Phase == nameof(Phase.Suspended) ? BitOf(ProblemKind.Suspended) : 0,
                r.Row.Phase == nameof(Phase.Waiting) || (r.Row.Phase == nameof(Phase.Idle) && r.IsEndpointFailing)
                    ? BitOf(ProblemKind.Failing) : 0,
                r.IsFull ? BitOf(ProblemKind.QueueFull) : 0,
                rejected.Contains(r.Row.Id) ? BitOf(ProblemKind.Rejected) : 0,
                r.Row.Parked > 0 ? BitOf(ProblemKind.Parked) : 0,
                stoppedReplays.Contains(r.Row.Id) ? BitOf(ProblemKind.ReplayStopped) : 0,
                r.HasFacts && r.Row.Deferred > 0 ? BitOf(ProblemKind.Deferred) : 0,
                r.IsBehind ? BitOf(ProblemKind.Behind) : 0,
                r.HasFacts && r.Row.FilterLeftOut >= StatusRules.MinLeftOut ? BitOf(ProblemKind.FilterPassesNothing) : 0,
                r.HasFacts && r.Row.FilterFailingSince != null ? BitOf(ProblemKind.FilterFails) : 0,
                r.HasFacts && (r.Row.ClientCertificateExpiresAt <= expiresBefore || r.Row.TrustedCaExpiresAt <= expiresBefore)
                    ? BitOf(ProblemKind.CertificateExpiring) : 0),
        }).AsSubQuery();
    }

    /// <summary>Turns the number of subscriptions for each mask into the number for each of the <see cref="Names"/>.</summary>
    internal static Dictionary<string, int> Count(IReadOnlyDictionary<int, int> byMask)
    {
        var counts = Enum.GetValues<ProblemKind>().ToDictionary(StatusRules.NameOf, kind => CountWith(BitOf(kind)));
        counts[Any] = CountWith(Problems);
        counts[None] = byMask.GetValueOrDefault(Active);
        counts[StatusRules.Unknown] = byMask.GetValueOrDefault(Active + Incomplete);
        return counts;

        int CountWith(int bits) => byMask.Where(group => (group.Key & bits) != 0).Sum(group => group.Value);
    }

    private static int BitOf(ProblemKind kind) => Worst >> (int)kind;

    /// <summary>A flat sum. In a chain of <c>+</c>, linq2db translates each term many times, which slows startup.</summary>
    [Sql.Extension("({terms, ' + '})", ServerSideOnly = true, CanBeNull = false)]
    private static int Sum([ExprParameter] params int[] terms) => terms.Sum();
}

internal sealed class MaskedRow
{
    public required SubscriptionListRecord Row { get; init; }

    public int Mask { get; init; }
}
