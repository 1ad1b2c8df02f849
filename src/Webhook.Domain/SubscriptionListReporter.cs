using System.Text.Json.Serialization;

namespace Webhook.Domain;

/// <summary>
/// Keeps the subscription's row in the subscription list up to date. Most changes are written immediately. The queued count,
/// the last delivery and the filter's results can change with every event, so they are written only after they have been stale
/// for five seconds. The last delivery counts as stale once it is off by a minute.
/// </summary>
internal sealed class SubscriptionListReporter(
    string id, TimeSpan passivateAfter, MemoryBudget.Share memory, ISubscriptionEffects effects)
{
    /// <summary>The maximum length of a text column that all supported databases accept.</summary>
    private const int MaxTextLength = 250;

    private static readonly TimeSpan CountDelay = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan DeliveryPrecision = TimeSpan.FromMinutes(1);

    /// <summary>The row's last known contents. Null until the row is first written or compared.</summary>
    private RowFields? _fields;

    /// <summary>The queued count in the stored row.</summary>
    private int _undelivered;

    /// <summary>The last delivery in the stored row, in UTC ticks; 0 for none.</summary>
    private long _deliveredAt;

    /// <summary>The filter's results in the stored row.</summary>
    private FilterResults? _filterResults;

    /// <summary>The record number at which the row was last written only because it was stale.</summary>
    private long _refreshedRecord;

    private bool _isTimerSet;

    /// <summary>Whether the stored count was correct at any time since the timer was set.</summary>
    private bool _wasCorrect;

    /// <summary>When (in UTC ticks) to stop assuming that the stored row is correct; 0 once the row has been written.</summary>
    private long _assumedUntil;

    /// <summary>The last state that was checked for changes.</summary>
    private SubscriptionState? _lastChecked;

    /// <summary>
    /// After recovery, assumes that an idle subscription's row is correct, since it was written at passivation. The row is
    /// rewritten at the next passivation, or on the first change after the idle timeout. A recent delivery suggests that the node
    /// crashed, so in that case the row is written immediately.
    /// </summary>
    public void AssumeRowIsCurrent(SubscriptionState durable, DateTimeOffset now)
    {
        var wasPassivated = durable.DeliveredAt is not { } delivered || now - delivered >= passivateAfter;
        if (wasPassivated && durable.Generation > 0 && durable.Held.Count == 0 && GetFields(durable, now).Phase == Phase.Idle)
        {
            _lastChecked = durable;
            _deliveredAt = durable.DeliveredAt?.UtcTicks ?? 0;
            _filterResults = durable.FilterResults;
            _assumedUntil = (now + passivateAfter).UtcTicks;
        }
    }

    /// <summary>Writes the row if it is out of date.</summary>
    /// <param name="durable">The state to show.</param>
    /// <param name="now">The current time.</param>
    /// <param name="isSending">
    /// Whether an event is being delivered or recorded. A count that is off by one is then tolerated, since most deliveries
    /// finish quickly. If the node cannot send, as without file handles, the count stays off until it can.
    /// </param>
    /// <param name="always">Whether to write the row even if it is unchanged.</param>
    public void Report(SubscriptionState durable, DateTimeOffset now, bool isSending = false, bool always = false)
    {
        always |= _assumedUntil > 0 && now.UtcTicks >= _assumedUntil;
        // An unchanged state can change its phase over time only while a retry is scheduled.
        if (durable.Generation == 0 || (!always && ReferenceEquals(durable, _lastChecked) && durable.Retry is null))
        {
            return;
        }

        if (_assumedUntil > 0)
        {
            _fields ??= GetFields(_lastChecked!, now);
        }

        _lastChecked = durable;
        var fields = GetFields(durable, now);
        var undelivered = durable.Held.Queued.Count;
        // An empty queue is reported immediately.
        if (!always && _fields == fields && (undelivered > 0 || _undelivered == 0))
        {
            _wasCorrect |= undelivered == _undelivered;
            if (!_isTimerSet && (Math.Abs(undelivered - _undelivered) > (isSending ? 1 : 0) || IsStale(durable)))
            {
                SetTimer();
            }

            return;
        }

        (_fields, _undelivered, _assumedUntil) = (fields, undelivered, 0);
        _deliveredAt = durable.DeliveredAt?.UtcTicks ?? 0;
        _filterResults = durable.FilterResults;
        effects.UpdateList(new SubscriptionListRow(
            id,
            Truncation.Shorten(durable.Settings!.Host, MaxTextLength),
            fields.Phase.ToString(),
            undelivered,
            durable.Held.Parked.Count,
            SubscriptionViews.NextDueAt(durable, memory.Turn),
            fields.Generation,
            durable.LastRecord)
        {
            Customer = fields.Customer,
            Name = fields.Name,
            PausedBy = fields.PausedBy,
            CustomerPausedAt = durable.IsCancelled ? null : durable.CustomerPausedAt,
            EventTypes = fields.Selection.List,
            FailingSince = fields.FailingSince == 0 ? null : new DateTimeOffset(fields.FailingSince, TimeSpan.Zero),
            HasContact = fields.HasContact,
            LastError = fields.LastError is null ? null : Truncation.Shorten(DescribeError(durable), MaxTextLength),
            LastDeliveredAt = durable.DeliveredAt,
            OldestQueuedAt = durable.Held.OldestQueuedAt,
            Facts = new ListedFacts(
                fields.IsEndpointWorking,
                fields.Deferred,
                durable.Held.Bytes,
                FilterFacts.From(durable.FilterResults, durable.Settings.Selection),
                CertificateExpiries.From(
                    CertificateView.OfChain(fields.Tls?.ClientCertificate), CertificateView.OfEach(fields.Tls?.TrustedCa))),
        });
    }

    /// <summary>
    /// Writes the row before passivation, unless the timer has written this state. An occasional event thus costs only one write.
    /// </summary>
    public void Passivating(SubscriptionState durable, DateTimeOffset now) =>
        Report(durable, now, always: durable.LastRecord != _refreshedRecord);

    /// <summary>Handles the timer: writes the row if it has been stale ever since the timer was set.</summary>
    public void CountTimerFired(SubscriptionState durable, DateTimeOffset now)
    {
        _isTimerSet = false;
        if (IsStale(durable))
        {
            Report(durable, now, always: true);
            _refreshedRecord = durable.LastRecord;
        }
        else if (!_wasCorrect)
        {
            CorrectCount(durable, now);
        }
        else if (durable.Held.Queued.Count != _undelivered)
        {
            SetTimer();
        }
    }

    /// <summary>Writes the row if its queued count is wrong, even by one, or if it is stale.</summary>
    public void CorrectCount(SubscriptionState durable, DateTimeOffset now)
    {
        if (durable.Held.Queued.Count != _undelivered || IsStale(durable))
        {
            Report(durable, now, always: true);
        }
    }

    private bool IsStale(SubscriptionState durable) =>
        durable.DeliveredAt?.UtcTicks - _deliveredAt >= DeliveryPrecision.Ticks
        || (!ReferenceEquals(durable.FilterResults, _filterResults)
            && FilterFacts.From(durable.FilterResults, durable.Settings!.Selection)
            != FilterFacts.From(_filterResults, durable.Settings.Selection));

    private void SetTimer()
    {
        (_isTimerSet, _wasCorrect) = (true, false);
        effects.SetTimer(SubscriptionTimer.ListCount, CountDelay);
    }

    private static string DescribeError(SubscriptionState durable) =>
        OperatorHint.AddTo(SubscriptionViews.LastErrorSummary(durable), SubscriptionViews.LastErrorKind(durable))
        ?? LastRefusal(durable)!;

    /// <summary>The latest error of a deferred or parked event; null if there is no such event.</summary>
    private static string? LastRefusal(SubscriptionState durable) =>
        (durable.Held.LastDeferred ?? durable.Held.LastParked) is { } held
            ? SubscriptionViews.ReasonFor(durable, held)?.Summary
                ?? "Some events were not delivered. See their attempts for details."
            : null;

    private RowFields GetFields(SubscriptionState durable, DateTimeOffset now)
    {
        var phase = SubscriptionViews.PhaseOf(durable, 0, now);
        return new RowFields(
            phase == Phase.Delivering ? Phase.Idle : phase,
            durable.Held.Parked.Count,
            durable.Settings!.CallbackUrl,
            SubscriptionViews.NextDueAt(durable, memory.Turn)?.UtcTicks ?? 0,
            durable.Generation,
            durable.FailingSince?.UtcTicks ?? 0,
            durable.Settings.ContactEmail is not null,
            durable.LastError ?? LastRefusal(durable),
            durable.LastError is null,
            durable.Held.Deferred.Count,
            durable.FilterResults?.PassesNothing(durable.Settings.Selection) == true,
            durable.Settings.Selection,
            durable.Settings.Tls,
            durable.Settings.Customer,
            durable.Settings.Name,
            Pauses.From(durable));
    }

    /// <summary>The fields whose change triggers an immediate write. Times are UTC ticks, with 0 for none.</summary>
    private readonly record struct RowFields(
        Phase Phase, int Parked, string Url, long DueAt, int Generation, long FailingSince, bool HasContact, string? LastError,
        bool IsEndpointWorking, int Deferred, bool FilterPassesNothing, TypeSelection Selection, TlsSettings? Tls,
        string? Customer, string? Name, IReadOnlyList<PauseOwner>? PausedBy);
}

/// <summary>A subscription's entry in the subscription list.</summary>
/// <param name="Id">The subscription's id.</param>
/// <param name="Host">The host name of the callback URL.</param>
/// <param name="Phase">The subscription's phase. <c>Idle</c> also covers <c>Delivering</c>.</param>
/// <param name="Undelivered">The number of queued events when the entry was last updated.</param>
/// <param name="Parked">The number of parked events when the entry was last updated.</param>
/// <param name="DueAt">
/// When the next retry or deferred event is due, in UTC; null if nothing is scheduled. In the past while the queue is waiting for
/// memory.
/// </param>
/// <param name="Generation">The subscription's generation.</param>
/// <param name="Record">
/// The record number that the entry reflects. An older entry never replaces a newer entry.
/// </param>
public sealed record SubscriptionListRow(
    string Id,
    string Host,
    string Phase,
    int Undelivered,
    int Parked,
    DateTimeOffset? DueAt,
    int Generation,
    [property: JsonPropertyName("sequence_number")] long Record)
{
    /// <summary>
    /// The kind of the worst problem. Without problems, <c>healthy</c>, <c>paused</c>, <c>cancelled</c>, or <c>unknown</c> until
    /// an entry that an older version wrote has been refreshed.
    /// </summary>
    public string Status { get; init; } = StatusRules.Unknown;

    /// <summary>The open problems, worst first.</summary>
    public IReadOnlyList<SubscriptionProblem> Problems { get; init; } = [];

    /// <summary>The id of the customer whose subscription this is. Omitted if there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Customer { get; init; }

    /// <summary>The name that pages and emails show. Omitted if there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Name { get; init; }

    /// <summary>Whose pauses are stopping delivery. Omitted unless the phase is <c>Paused</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<PauseOwner>? PausedBy { get; init; }

    /// <summary>When the customer's own pause began, in UTC. Omitted if there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? CustomerPausedAt { get; init; }

    /// <summary>
    /// The event types that are delivered. Omitted if there is no list, and until an entry that an older version wrote has been
    /// refreshed.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? EventTypes { get; init; }

    /// <summary>Null if a version before 0.9.0 wrote the row last.</summary>
    [JsonIgnore]
    public ListedFacts? Facts { get; init; }

    /// <summary>The time of the first failure since the last delivery, in UTC; null if there was none.</summary>
    public DateTimeOffset? FailingSince { get; init; }

    /// <summary>Whether the subscription has a contact email address for outage notifications.</summary>
    public bool HasContact { get; init; }

    /// <summary>Why the last attempt failed, or why an event is deferred or parked; null if there is no problem.</summary>
    public string? LastError { get; init; }

    /// <summary>When an event was last delivered, in UTC and accurate to a minute; null if no delivery is known.</summary>
    public DateTimeOffset? LastDeliveredAt { get; init; }

    /// <summary>When the oldest queued event was accepted or replayed, in UTC; null if nothing is queued.</summary>
    public DateTimeOffset? OldestQueuedAt { get; init; }

    /// <summary>The unresolved rejections. Omitted if there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RejectionSummary? Rejected { get; init; }

    /// <inheritdoc cref="StatusFacts.ReplayStoppedAt"/>
    internal DateTimeOffset? ReplayStoppedAt { get; init; }
}
