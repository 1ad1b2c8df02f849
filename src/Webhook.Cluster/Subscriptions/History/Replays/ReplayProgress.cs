using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>What a replay has queued and left out so far.</summary>
public sealed class ReplayProgress
{
    private readonly ConcurrentDictionary<(string EventId, long Number), bool> _expired = new();

    /// <summary>Boxed, so that the thread that stores the position never reads half of a change.</summary>
    private volatile StrongBox<ReplayPosition> _position = new();

    public int Queued { get; set; }

    public int AlreadyQueued { get; set; }

    /// <summary>The whole time range; null for a replay by id, and until the replay has begun.</summary>
    public ReplayRange? Range { get; set; }

    /// <summary>Whether the replay was started on a page, which has a button to continue it.</summary>
    public bool IsOnPage { get; init; }

    /// <summary>The part of a time range that may have events which are not queued yet; null for a replay by id.</summary>
    public ReplayRange? Rest { get; set; }

    /// <summary>The id of a time range's stored status; null until the replay has begun.</summary>
    public string? ReplayId { get; set; }

    /// <summary>The event of a time range up to which nothing is left to queue.</summary>
    public ReplayPosition Position
    {
        get => _position.Value;
        set => _position = new(value);
    }

    /// <summary>Whether another node has continued the replay, because it took this node for gone.</summary>
    public bool IsTakenOver { get; set; }

    /// <summary>How many expired events the earlier runs of a continued replay have counted.</summary>
    public int ExpiredEarlier { get; set; }

    public int Expired => Math.Min(ExpiredEarlier + _expired.Count, Replayer.MaxCount);

    /// <summary>Why the replay stopped before its request ended; null if it did not.</summary>
    public CommandRejected? Stop { get; private set; }

    /// <summary>Set if the replay outlasts its request. Gives the reason for an early stop, or null, and never fails.</summary>
    public Task<CommandRejected?>? Background { get; set; }

    /// <summary>How many events the current filter has left out.</summary>
    public int Filtered { get; set; }

    /// <summary>How many events were skipped, because their type is not selected.</summary>
    public int Unselected { get; set; }

    public DateTimeOffset? UncountedUntil { get; set; }

    public DateTimeOffset? OldestFilteredAt { get; set; }

    public static string? DescribeAlreadyQueued(Replayed replayed) =>
        replayed.AlreadyQueued == 0
            ? null
            : $"{CountText.Count(replayed.AlreadyQueued, "event was", "events were")} already queued.";

    /// <summary>Says what the current filter left out of a replay; null if nothing.</summary>
    public static string? DescribeFiltered(Replayed replayed) => replayed.Filtered switch
    {
        0 => null,
        1 => "The current filter leaves out 1 event in this range.",
        var count => $"The current filter leaves out {count:N0} events in this range.",
    };

    /// <summary>Says how many events of unselected types a replay skipped; null if none.</summary>
    public static string? DescribeUnselected(Replayed replayed) => replayed.Unselected switch
    {
        0 => null,
        1 => "1 event in this range is skipped, because its type is not selected.",
        var count => $"{count:N0} events in this range are skipped, because their types are not selected.",
    };

    /// <summary>Says what a replay left out; null if nothing expired.</summary>
    public static string? DescribeExpired(Replayed replayed)
    {
        var count = replayed.Expired >= Replayer.MaxCount || replayed.UncountedUntil is not null ? "At least " : "";
        return replayed switch
        {
            { Expired: 1 } => $"{count}1 event in this range cannot be replayed, because its payload has expired.",
            { Expired: > 1 } =>
                $"{count}{replayed.Expired:N0} events in this range cannot be replayed, because their payloads have expired.",
            { UncountedUntil: { } until } =>
                $"Events delivered before {until.UtcDateTime:yyyy-MM-dd HH:mm} UTC may have expired, and cannot be replayed.",
            _ => null,
        };
    }

    /// <summary>Says what a replay did not queue, followed by <paramref name="more"/>; null if there is nothing to say.</summary>
    public static string? Describe(Replayed replayed, string? more)
    {
        string?[] notes =
        [
            DescribeAlreadyQueued(replayed), DescribeExpired(replayed), DescribeFiltered(replayed), DescribeUnselected(replayed),
            more,
        ];
        var detail = string.Join(' ', notes.OfType<string>());
        return detail.Length > 0 ? detail : null;
    }

    public void Add(Replayed reply)
    {
        Queued += reply.Queued;
        AlreadyQueued += reply.AlreadyQueued;
    }

    /// <summary>Says why the replay stopped, and how to continue it.</summary>
    public string DescribeStop(CommandRejected reason)
    {
        if (Rest is not { } rest || Queued + AlreadyQueued == 0 || IsTakenOver || reason.Is(ReplayRules.Ended))
        {
            return reason.Detail;
        }

        if (IsOnPage)
        {
            return $"{reason.Detail} To queue the rest, choose Continue replay above the events.";
        }

        // The format cuts off ticks, which must not shorten the range.
        var until = rest.Until.AddTicks(TimeSpan.TicksPerMillisecond - 1);
        return $"{reason.Detail} To queue the rest, continue the replay {ReplayId}, or replay the range "
            + $"from {rest.Since.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss.fff}Z until {until.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss.fff}Z.";
    }

    /// <summary>Notes the reason for an early stop, and returns it with how far the replay got.</summary>
    public CommandRejected StopBecause(CommandRejected reason)
    {
        Stop = reason;
        var count = Queued == 0 ? "" : $"The replay stopped after queueing {CountText.Count(Queued, "event")}. ";
        return reason with { Detail = count + DescribeStop(reason) };
    }

    public void AddExpired(string eventId, long number)
    {
        if (_expired.Count < Replayer.MaxCount)
        {
            _expired[(eventId, number)] = true;
        }
    }

    public void RemoveExpired(string eventId, long number) => _expired.TryRemove((eventId, number), out _);

    /// <param name="more">Explains why the count is not final; null if it is.</param>
    public Replayed ToReply(string? more = null)
    {
        var reply = new Replayed(Queued, [])
        {
            AlreadyQueued = AlreadyQueued,
            Expired = Expired,
            Filtered = Filtered,
            Unselected = Unselected,
            UncountedUntil = UncountedUntil,
            OldestFilteredAt = OldestFilteredAt,
            HasMore = more is not null,
        };
        return reply with { Detail = Describe(reply, more) };
    }
}
