using System.Text.Json;
using Webhook.Domain.Events;

namespace Webhook.Domain.Verification;

/// <summary>
/// Verifies one subscription's snapshot and records, which must come from one consistent read. It recovers the state as a node
/// does, and looks for missing records and corrupt payloads. <see cref="EventLedger"/> accounts for the events.
/// </summary>
/// <remarks>
/// Recovery needs every record after the snapshot. Earlier records are history, which sweeps delete oldest first. A record that a
/// sweep would not have kept therefore proves that all later records should exist.
/// </remarks>
/// <param name="report">Receives the findings.</param>
/// <param name="snapshot">The state in the latest snapshot, or the initial state if there is none.</param>
/// <param name="retainedSince">Events accepted before this time may have expired without a trace.</param>
internal sealed class JournalCheck(SubscriptionReport report, SubscriptionState snapshot, DateTimeOffset retainedSince)
{
    private const string Noun = "record";

    private readonly EventLedger _ledger = new(retainedSince);
    private readonly NumberSet _missing = new();
    private readonly NumberSet _unreadable = new();
    private readonly NumberSet _inapplicable = new();
    private readonly NumberSet _corruptPayloads = new();
    private NumberSet _missingHistory = new();

    // old data: 0.4
    /// <summary>Gaps before the first numbered event. Older versions kept writing after a failover, and left no marker.</summary>
    private NumberSet _missingEarlyHistory = new();

    private SubscriptionState? _recovered;
    private long _last;
    private bool _isUnswept;
    private bool _hasFailover;

    /// <summary>The state recovered so far.</summary>
    public SubscriptionState State => _recovered ?? snapshot;

    /// <summary>Adds the next record.</summary>
    /// <param name="position">The record number.</param>
    /// <param name="record">The record.</param>
    /// <param name="isRestored">Whether a node rewrote the record from memory after a failover.</param>
    public void Add(long position, SubscriptionEvent record, bool isRestored)
    {
        if (record is EventsSummarized)
        {
            AddDeleted(position);
            _ledger.Add(record, isUnswept: false, isRestored: false);
            return;
        }

        MoveTo(position, isGapExpected: isRestored);
        if (isRestored)
        {
            _hasFailover = true;
            _ledger.MarkFailover();
        }

        if (record is SubscriptionCreated)
        {
            _ledger.BeginGeneration();
        }

        if (record is SubscriptionCreated or SubscriptionRecreated or SettingsChanged or SubscriptionCancelled)
        {
            report.ChangedAt = record.At;
        }

        // Deleting a discarded payload can delete the whole record.
        if (record is EventDropped or SubscriptionCreated || (record is EventsErased erased && erased.GetKeys().Count > 0))
        {
            ForgetMissingHistory();
        }

        var parts = record.Parts;
        _isUnswept |= parts[0] is not (EventAccepted or ParkedEventReplayed or DeliveredEventReplayed);
        foreach (var part in parts)
        {
            _ledger.Add(part, _isUnswept, isRestored);
            if (!IsJsonOrEmpty(PayloadOf(part)))
            {
                _corruptPayloads.Add(position);
            }
        }

        if (position > snapshot.LastRecord)
        {
            Recover(position, record);
        }
    }

    /// <summary>Adds a record that a sweep has emptied or replaced with a summary.</summary>
    public void AddDeleted(long position)
    {
        MoveTo(position, isGapExpected: true);
        if (position > snapshot.LastRecord)
        {
            _missing.Add(position);
        }

        _isUnswept = false;
        ForgetMissingHistory();
        _ledger.MarkSwept();
    }

    /// <summary>Adds a record that cannot be deserialized.</summary>
    public void AddUnreadable(long position)
    {
        MoveTo(position, isGapExpected: false);
        _unreadable.Add(position);
    }

    /// <summary>Completes the report.</summary>
    /// <param name="listed">The last record according to the subscription list, which is written after the journal.</param>
    public void Close(long listed)
    {
        var lostTail = new NumberSet();
        lostTail.Add(_last + 1, Math.Max(listed, snapshot.LastRecord));
        Note(report.Damage, _missing, "Recovery needs records that are missing, or a snapshot that covers them");
        Note(report.Damage, lostTail, "The latest records are missing");
        Note(report.Damage, _unreadable, "Records are corrupt, or were written by a newer version");
        Note(report.Damage, _inapplicable, "Records contradict the state before them");
        Note(report.Damage, _corruptPayloads, "Payloads are not valid JSON");
        Note(report.Damage, _missingHistory, "Records are missing from the event history");
        if (_ledger.HasUnnumbered)
        {
            Note(report.Warnings, _missingEarlyHistory, "The event history has gaps, probably from a failover before 0.5.0");
        }
        else
        {
            Note(report.Damage, _missingEarlyHistory, "Records are missing from the event history");
        }

        if (_hasFailover)
        {
            report.Warnings.Add("An earlier failover lost records. A node restored the queued and parked events from memory.");
        }

        CheckState();
        _ledger.Close(State, report);
    }

    private static void Note(List<string> findings, NumberSet records, string problem)
    {
        if (records.Count > 0)
        {
            findings.Add($"{problem}: {records.Describe(Noun)}.");
        }
    }

    private static ReadOnlyMemory<byte> PayloadOf(SubscriptionEvent part) => part switch
    {
        EventAccepted e => e.Payload,
        ParkedEventReplayed e => e.Payload,
        DeliveredEventReplayed e => e.Payload,
        SubscriptionCreated or SubscriptionRecreated or SettingsChanged or SubscriptionCancelled or SubscriptionPaused
            or SubscriptionResumed or CustomerPauseBegan or CustomerPauseEnded or EventsAccepted or EventsDelivered
            or EventRefused or TransformationFailed or AttemptFailed or EventDropped or EventsErased or EventsNumbered
            or EventsSummarized or OperatorsNotified => default,
    };

    private static bool IsJsonOrEmpty(ReadOnlyMemory<byte> payload)
    {
        try
        {
            var reader = new Utf8JsonReader(payload.Span, new JsonReaderOptions { MaxDepth = int.MaxValue });
            return payload.IsEmpty || (reader.Read() && reader.TrySkip() && !reader.Read());
        }
        catch (JsonException)
        {
            return false;
        }
    }

    private void MoveTo(long position, bool isGapExpected)
    {
        _missing.Add(Math.Max(_last, snapshot.LastRecord) + 1, position - 1);
        if (_isUnswept && !isGapExpected)
        {
            var history = _ledger.HasNumbered ? _missingHistory : _missingEarlyHistory;
            history.Add(_last + 1, Math.Min(position - 1, snapshot.LastRecord));
        }

        // A sweep may have deleted the creation record.
        if (_last < snapshot.CreationRecord && position >= snapshot.CreationRecord)
        {
            _ledger.BeginGeneration();
        }

        _last = position;
    }

    private void ForgetMissingHistory() => (_missingHistory, _missingEarlyHistory) = (new NumberSet(), new NumberSet());

    private void Recover(long position, SubscriptionEvent record)
    {
        try
        {
            _recovered = RecoveryRules.Apply(State, record, position);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // Whatever the exception, it would stop a node's recovery too.
            _inapplicable.Add(position);
        }
    }

    private void CheckState()
    {
        var corrupt = snapshot.Held.Queued.Values.Concat(snapshot.Held.Parked.Values)
            .Count(e => PayloadHash.Compute(e.Payload.Span) != e.Hash);
        if (corrupt > 0)
        {
            report.Damage.Add($"The snapshot has payloads that do not match their hashes: {corrupt}.");
        }

        if (State.Settings is { Host: "" })
        {
            report.Damage.Add("The callback URL is invalid.");
        }
    }
}
