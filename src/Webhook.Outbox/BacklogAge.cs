using System.Globalization;

namespace Webhook.Outbox;

/// <summary>
/// Estimates how long events have been unsent, although their rows have no timestamp. Each mark records when the ids up to its
/// own were first seen in the outbox. The marks are stored in row 0, so the age survives restarts and all instances agree on it.
/// The payload's <c>completed_at</c> is no substitute, because imported and resent events are old from the start.
/// </summary>
internal sealed class BacklogAge
{
    public static readonly BacklogAge Empty = new([]);

    private const int MaxMarks = 64;

    private readonly List<(long Id, long Seconds)> _marks;

    private BacklogAge(List<(long Id, long Seconds)> marks) => _marks = marks;

    /// <summary>When the oldest unsent event was first seen; null if there is none.</summary>
    public DateTimeOffset? OldestSeenAt => _marks.Count == 0 ? null : DateTimeOffset.FromUnixTimeSeconds(_marks[0].Seconds);

    /// <summary>Reads the result of <see cref="ToString"/>, and ignores anything else.</summary>
    public static BacklogAge Parse(string text)
    {
        var marks = new List<(long, long)>();
        foreach (var mark in text.Split(' '))
        {
            if (mark.Split(':') is [var first, var second]
                && long.TryParse(first, CultureInfo.InvariantCulture, out var id)
                && uint.TryParse(second, CultureInfo.InvariantCulture, out var seconds))
            {
                marks.Add((id, seconds));
            }
        }

        return new BacklogAge(marks);
    }

    /// <summary>When the unsent event with this row id was first seen.</summary>
    public DateTimeOffset SeenAt(long id) => DateTimeOffset.FromUnixTimeSeconds(_marks.Find(mark => mark.Id >= id).Seconds);

    /// <summary>Records the lowest and highest id that are unsent now.</summary>
    public BacklogAge Observe(long oldest, long newest, DateTimeOffset now)
    {
        var seconds = now.ToUnixTimeSeconds();
        var marks = _marks.FindAll(mark => mark.Id >= oldest);
        if (marks.Count == 0 || marks[^1].Id < newest)
        {
            marks.Add((newest, seconds));
        }

        if (marks.Count > MaxMarks)
        {
            // Without its mark, an event seems as young as the next mark. Drop the mark for which that error matters least.
            marks.RemoveAt(Enumerable.Range(1, marks.Count - 2)
                .MinBy(i => (marks[i + 1].Seconds - marks[i - 1].Seconds) / Math.Max(1.0, seconds - marks[i - 1].Seconds)));
        }

        return new BacklogAge(marks);
    }

    public override string ToString() =>
        string.Join(' ', _marks.Select(mark => string.Create(CultureInfo.InvariantCulture, $"{mark.Id}:{mark.Seconds}")));
}
