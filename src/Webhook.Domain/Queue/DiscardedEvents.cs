using System.Globalization;
using System.Text;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Domain;

/// <summary>An event that was discarded without being delivered.</summary>
/// <param name="Number">The sequence number; 0 if unknown.</param>
/// <param name="EventId">The id; null if it is unknown or was erased.</param>
public readonly record struct DiscardedEvent(long Number, string? EventId);

/// <summary>Lists discarded events for the audit log.</summary>
public static class DiscardedEvents
{
    public const int MaxLength = 4_000;

    /// <summary>Room for the note that says what was left out.</summary>
    private const int NoteLength = 60;

    private const string Truncated = "list truncated";

    /// <summary>
    /// Returns <c>#4 first-id, #5 second-id</c>, or null if there are no events. A list that would be too long has ranges of
    /// sequence numbers instead, and says what it leaves out.
    /// </summary>
    public static string? Describe(IEnumerable<DiscardedEvent> discarded)
    {
        var events = discarded.Where(e => e != default).Distinct().OrderBy(e => e.Number).ToList();
        var all = string.Join(", ", events.Select(e => e.Number == 0 ? e.EventId : $"{Format(e)} {e.EventId}".TrimEnd()));
        if (all.Length <= MaxLength)
        {
            return all.Length == 0 ? null : all;
        }

        var text = new StringBuilder();
        var listed = 0;
        while (listed < events.Count)
        {
            var last = listed;
            while (last + 1 < events.Count && events[last].Number > 0 && events[last + 1].Number == events[last].Number + 1)
            {
                last++;
            }

            var range = last == listed ? Format(events[listed]) : $"{Format(events[listed])}-{Format(events[last])}";
            if (text.Length + range.Length > MaxLength - NoteLength)
            {
                break;
            }

            text.Append(listed == 0 ? "" : ", ").Append(range);
            listed = last + 1;
        }

        return listed == events.Count
            ? $"{text} (ids omitted)"
            : string.Create(CultureInfo.InvariantCulture, $"{text} ({Truncated}: {events.Count - listed} more)");
    }

    /// <summary>Returns the events with an id in a text from <see cref="Describe"/>, and whether every event has one.</summary>
    public static (List<(string EventId, long Number)> Events, bool IsComplete) ParseIds(string text)
    {
        var entries = text.Split(", ");
        var events = entries.Select(Parse).Where(e => Ids.CheckEventId(e.EventId) is null).ToList();
        return (events, events.Count == entries.Length);

        static (string EventId, long Number) Parse(string entry) =>
            entry.Split(' ') is [['#', ..] number, var id] ? (id, EventReference.ParseNumber(number) ?? 0) : (entry, 0);
    }

    /// <summary>Returns the sequence numbers in a text from <see cref="Describe"/>. A truncated list has no end.</summary>
    public static List<(long First, long Last)> ParseNumbers(string text)
    {
        var ranges = new List<(long First, long Last)>();
        foreach (var entry in text.Split(", "))
        {
            var ends = entry.Split(' ')[0].Split('-');
            if (EventReference.ParseNumber(ends[0]) is { } first && EventReference.ParseNumber(ends[^1]) is { } last)
            {
                ranges.Add((first, entry.Contains(Truncated, StringComparison.Ordinal) ? long.MaxValue : last));
            }
        }

        return ranges;
    }

    internal static string? DescribeAll(EventQueue held) =>
        Describe(held.Queued.Values.Concat(held.Parked.Values).Select(e => new DiscardedEvent(e.Number, e.EventId)));

    private static string Format(DiscardedEvent e) =>
        e.Number == 0 ? e.EventId! : string.Create(CultureInfo.InvariantCulture, $"#{e.Number}");
}
