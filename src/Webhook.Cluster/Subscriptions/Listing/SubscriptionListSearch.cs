using System.Text;
using System.Text.RegularExpressions;
using LinqToDB;
using LinqToDB.Async;
using Webhook.Delivery;
using Webhook.Domain;
using Webhook.Messages;

namespace Webhook.Cluster.Subscriptions.Listing;

/// <summary>Queries the subscription list. In id order it uses keyset pagination, so every page is equally fast.</summary>
public sealed class SubscriptionListSearch(
    SubscriptionListTable table, IRejectedSubscriptions? rejections = null, DeliveryOptions? delivery = null,
    TimeProvider? clock = null, IStoppedReplays? replays = null)
{
    /// <summary>
    /// Returns a page of rows in ordinal id order: the first rows after <paramref name="after"/>, or the last rows before
    /// <paramref name="before"/>. Pass at most one of the two.
    /// </summary>
    public Task<IReadOnlyList<SubscriptionListRow>> PageAsync(
        SubscriptionListFilter filter,
        string? after,
        string? before,
        int limit,
        CancellationToken cancellationToken = default
    ) =>
        ReadAsync<IReadOnlyList<SubscriptionListRow>>(
            filter,
            async (rows, _) =>
            {
                if (before is not null)
                {
                    var backwards = await rows.Where(r => r.Id.CompareTo(before) < 0).OrderByDescending(r => r.Id).Take(limit)
                        .ToListAsync(cancellationToken);
                    backwards.Reverse();
                    return backwards.ConvertAll(r => r.ToRow());
                }

                if (after is not null)
                {
                    rows = rows.Where(r => r.Id.CompareTo(after) > 0);
                }

                var found = await rows.OrderBy(r => r.Id).Take(limit).ToListAsync(cancellationToken);
                return found.ConvertAll(r => r.ToRow());
            },
            cancellationToken);

    /// <summary>
    /// Returns a page of rows in any order. Pages by offset, because the sorted values change while a user pages through them.
    /// </summary>
    public Task<IReadOnlyList<SubscriptionListRow>> SortedAsync(
        SubscriptionListFilter filter,
        SubscriptionListOrder order,
        int skip,
        int limit,
        CancellationToken cancellationToken = default
    ) =>
        ReadAsync<IReadOnlyList<SubscriptionListRow>>(
            filter,
            async (rows, masked) =>
                (await order.Apply(rows, masked).Skip(skip).Take(limit).ToListAsync(cancellationToken))
                    .ConvertAll(r => r.ToRow()),
            cancellationToken);

    /// <summary>Returns the subscriptions with the longest outages, longest first.</summary>
    public Task<IReadOnlyList<SubscriptionListRow>> FailingLongestAsync(int limit) =>
        SortedAsync(new(Failing: true), SubscriptionListOrder.By(SubscriptionListColumn.Failing), skip: 0, limit);

    /// <summary>Returns the subscriptions that are furthest behind, furthest first.</summary>
    public Task<IReadOnlyList<SubscriptionListRow>> FurthestBehindAsync(int limit) => SortedAsync(
        new(Problem: StatusRules.NameOf(ProblemKind.Behind)), SubscriptionListOrder.By(SubscriptionListColumn.Oldest),
        skip: 0, limit);

    public Task<int> CountAsync(SubscriptionListFilter filter, CancellationToken cancellationToken = default) =>
        ReadAsync(filter, (rows, _) => rows.CountAsync(cancellationToken), cancellationToken);

    /// <summary>Counts the rows that a filter by type leaves out, because their types are unknown until a refresh.</summary>
    public Task<int> CountUncheckedAsync(SubscriptionListFilter filter, CancellationToken cancellationToken = default) =>
        filter.Type is null
            ? Task.FromResult(0)
            : ReadAsync(
                filter with { Type = null },
                (rows, _) => rows.CountAsync(r => (r.DetailsSequence ?? -1) != r.SequenceNumber, cancellationToken),
                cancellationToken);

    /// <summary>Counts the subscriptions for each of <see cref="ProblemQuery.Names"/>, in one query.</summary>
    public async Task<IReadOnlyDictionary<string, int>> CountProblemsAsync(CancellationToken cancellationToken = default) =>
        ProblemQuery.Count(await ReadAsync(
            new(),
            (_, masked) => masked.GroupBy(r => r.Mask).Select(g => new { g.Key, Count = g.Count() })
                .ToDictionaryAsync(g => g.Key, g => g.Count, cancellationToken),
            cancellationToken));

    /// <summary>Passes <paramref name="read"/> the filtered rows, both without and with their problems.</summary>
    private async Task<T> ReadAsync<T>(
        SubscriptionListFilter filter, Func<IQueryable<SubscriptionListRecord>, IQueryable<MaskedRow>, Task<T>> read,
        CancellationToken cancellationToken)
    {
        await (rejections?.EnsureAsync(cancellationToken) ?? Task.CompletedTask);
        await (replays?.EnsureAsync(cancellationToken) ?? Task.CompletedTask);
        return await table.ReadAsync(
            connection =>
            {
                var rows = connection.GetTable<SubscriptionListRecord>();
                var none = rows.Where(_ => false).Select(r => r.Id);
                var rejected = rejections?.GetIds(connection) ?? none;
                var now = (clock ?? TimeProvider.System).GetUtcNow();
                var filtered = filter.Apply(RowConditions.From(rows, delivery ?? new DeliveryOptions(), now), rejected);
                var masked = ProblemQuery.AddMasks(filtered, rejected, replays?.GetIds(connection) ?? none, now);
                if (filter.Problem is null)
                {
                    return read(filtered.Select(r => r.Row), masked);
                }

                masked = ProblemQuery.Where(masked, filter.Problem);
                return read(masked.Select(r => r.Row), masked);
            },
            cancellationToken);
    }
}

/// <summary>The subscriptions to which an action applies. Only <see cref="All"/> includes cancelled subscriptions.</summary>
internal enum SubscriptionScope
{
    All,
    Active,

    /// <summary>Not paused by an operator.</summary>
    Pausable,

    /// <summary>Paused by an operator or suspended, or with a retry or a deferred event that is not due yet.</summary>
    Resumable,
}

/// <summary>Filters the subscription list.</summary>
/// <param name="Phase">A phase as returned by <see cref="ParsePhase"/>, or null for all phases.</param>
/// <param name="Text">
/// Words that must each occur in the id, host, name or customer, in any case; null or blank for no text filter. A URL selects its
/// exact host.
/// </param>
/// <param name="WithParked">Only subscriptions with parked events.</param>
/// <param name="MinEvents">Only subscriptions with at least this many events, excluding cancelled subscriptions.</param>
/// <param name="Failing">Only subscriptions that are failing or suspended.</param>
/// <param name="Problem">One of <see cref="ProblemQuery.Names"/>, or null for no such filter.</param>
/// <param name="Rejected">Only subscriptions with unresolved rejections.</param>
/// <param name="NearlyFull">Only subscriptions whose queue is nearly full, excluding cancelled subscriptions.</param>
/// <param name="Host">Only subscriptions with exactly this host, or this URL's host; null or blank for any host.</param>
public sealed partial record SubscriptionListFilter(
    string? Phase = null, string? Text = null, bool WithParked = false, int MinEvents = 0, bool Failing = false,
    string? Problem = null, bool Rejected = false, bool NearlyFull = false, string? Host = null)
{
    private const int MaxWords = 8;

    /// <summary>Punctuation around a pasted word, which no id or host contains.</summary>
    private static readonly char[] Punctuation = [.. ",;<>()\"'`“”‘’"];

    private static readonly string[] ActivePhases =
    [
        nameof(Domain.Phase.Idle),
        nameof(Domain.Phase.Waiting),
        nameof(Domain.Phase.Suspended),
    ];

    /// <summary>Only this customer's subscriptions; null for all.</summary>
    public string? Customer { get; init; }

    /// <summary>Leaves out the subscriptions that have no customer.</summary>
    public bool NeedsCustomer { get; init; }

    /// <summary>Only subscriptions that are known to receive this event type; null for all.</summary>
    public string? Type { get; init; }

    /// <summary>Leaves out the subscriptions that a bulk action cannot change.</summary>
    internal SubscriptionScope Scope { get; init; }

    [GeneratedRegex(@"^(localhost|\[[0-9a-f:.]+\]|[^.:/]+(\.[^.:/]+)+)(:[0-9]+$|(:[0-9]+)?/)", RegexOptions.IgnoreCase)]
    private static partial Regex HostWithPortOrPath { get; }

    private string[] Words =>
    [
        // Words beyond the limit stay together and match nothing: ignoring them would widen a bulk action.
        .. Clean(Text).Split((char[]?)null, MaxWords, StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .Select(typed => typed.Trim(Punctuation) is { Length: > 0 } trimmed ? trimmed : typed),
    ];

    /// <summary>The words of <see cref="Text"/> that may occur anywhere in the id, host, name or customer.</summary>
    internal IEnumerable<string> Fragments => Words.Where(word => !IsUrl(word));

    /// <summary>The hosts that must match exactly, without the rest of a URL, which can be secret.</summary>
    internal IEnumerable<string> ExactHosts =>
        (Clean(Host) is { Length: > 0 } host ? Words.Where(IsUrl).Prepend(host) : Words.Where(IsUrl))
            .Select(text => ParseUrl(text)?.Host ?? "(invalid host)");

    /// <summary>The host that stands in for a URL or a host with a port, because rows have only hosts; otherwise null.</summary>
    internal string? HostOfUrl => Words.Where(IsUrl).Append(Clean(Host))
        .Select(text => ParseUrl(text) is { } url && !url.Host.Equals(text, StringComparison.OrdinalIgnoreCase) ? url.Host : null)
        .FirstOrDefault(host => host is not null);

    /// <summary>Whether a subscription stops matching when it is paused.</summary>
    internal bool ExcludesPaused =>
        Failing
        || Phase is not (null or nameof(Domain.Phase.Paused))
        || Problem == StatusRules.NameOf(ProblemKind.Suspended)
        || Problem == StatusRules.NameOf(ProblemKind.Failing)
        || Problem == StatusRules.NameOf(ProblemKind.Behind);

    /// <summary>
    /// Parses a phase name case-insensitively, or returns null. Delivering maps to Idle, because the list is not updated for
    /// each event. <c>Enum.TryParse</c> would also accept numbers and comma-separated names.
    /// </summary>
    public static string? ParsePhase(string name) =>
        Array.Find(Enum.GetNames<Phase>(), phase => phase.Equals(name, StringComparison.OrdinalIgnoreCase)) is not { } found
            ? null
        : found == nameof(Domain.Phase.Delivering) ? nameof(Domain.Phase.Idle)
        : found;

    internal IQueryable<RowConditions> Apply(IQueryable<RowConditions> rows, IQueryable<string> rejected)
    {
        if (Scope != SubscriptionScope.All)
        {
            rows = rows.Where(r => r.Row.Phase != nameof(Domain.Phase.Cancelled));
        }

        if (Scope == SubscriptionScope.Pausable)
        {
            rows = rows.Where(r => r.Row.Phase != nameof(Domain.Phase.Paused) || r.IsPausedOnlyByCustomer);
        }

        if (Scope == SubscriptionScope.Resumable)
        {
            rows = rows.Where(r => !r.IsPausedOnlyByCustomer).Where(r =>
                r.Row.Phase != nameof(Domain.Phase.Idle) || r.IsEndpointFailing || !r.HasFacts || r.Row.Deferred > 0);
        }

        if (NeedsCustomer)
        {
            rows = rows.Where(r => r.Row.Customer != null && r.HasDetails);
        }

        if (Customer is { } customer)
        {
            rows = rows.Where(r => r.Row.Customer == customer && r.HasDetails);
        }

        if (Type is not null)
        {
            rows = WithType(rows, Type);
        }

        if (Rejected)
        {
            rows = rows.Where(r => rejected.Contains(r.Row.Id));
        }

        if (Phase is not null)
        {
            rows = rows.Where(r => r.Row.Phase == Phase);
        }

        if (WithParked)
        {
            rows = rows.Where(r => r.Row.Parked > 0);
        }

        if (MinEvents > 0)
        {
            rows = rows.Where(r =>
                r.Row.Undelivered + r.Row.Parked >= MinEvents && r.Row.Phase != nameof(Domain.Phase.Cancelled));
        }

        if (Failing)
        {
            rows = rows.Where(r => r.IsEndpointFailing && ActivePhases.Contains(r.Row.Phase));
        }

        if (NearlyFull)
        {
            rows = rows.Where(r => r.IsNearlyFull && r.Row.Phase != nameof(Domain.Phase.Cancelled));
        }

        foreach (var host in ExactHosts)
        {
            // An international name is stored as it was entered.
            string[] spellings = ParseUrl(host) is { } url ? [host, HostName.ToAscii(url) ?? host, HostName.ToUnicode(url)] : [];
            rows = rows.Where(r => spellings.Contains(r.Row.Host));
        }

        foreach (var word in Fragments)
        {
            // Some databases ignore case only in ASCII, and a name can start with a letter such as Ä.
            var capitalized = char.ToUpperInvariant(word[0]) + word[1..];
            rows = rows.Where(r =>
                r.Row.Id.Contains(word, StringComparison.OrdinalIgnoreCase)
                || r.Row.Host.Contains(word, StringComparison.OrdinalIgnoreCase)
                || r.Row.Customer!.Contains(word, StringComparison.OrdinalIgnoreCase)
                || r.Row.Name!.Contains(word, StringComparison.OrdinalIgnoreCase)
                || r.Row.Name!.Replace(capitalized, "") != r.Row.Name);
        }

        return rows;
    }

    /// <summary>Uses <c>REPLACE</c>, because that is case-sensitive on every database.</summary>
    private static IQueryable<RowConditions> WithType(IQueryable<RowConditions> rows, string type)
    {
        var name = $" {type} ";
        var withoutList = $" {EventType.Lesson} ";
        return
            from r in rows
            let types = r.Row.EventTypes ?? withoutList
            where r.HasDetails && r.Row.Id != Ids.Operations && types.Replace(name, "-") != types
            select r;
    }

    /// <summary>Removes invisible characters, except for spaces, and the joiners that names in some scripts contain.</summary>
    private static string Clean(string? text) => InvisibleCharacters.Trim(string.Concat((text ?? "").EnumerateRunes()
        .Where(rune => !InvisibleCharacters.IsInvisible(rune) || Rune.IsWhiteSpace(rune) || rune.Value is 0x200C or 0x200D)));

    private static bool HasScheme(string word) => word.Contains("://", StringComparison.Ordinal);

    private static bool IsUrl(string word) => HasScheme(word) || HostWithPortOrPath.IsMatch(word);

    private static Uri? ParseUrl(string text) =>
        Uri.TryCreate(HasScheme(text) ? text : $"https://{text}", UriKind.Absolute, out var url) && url.Host.Length > 0
            ? url
            : null;
}
