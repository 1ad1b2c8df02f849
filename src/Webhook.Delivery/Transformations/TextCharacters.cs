using System.Globalization;
using System.Text;

namespace Webhook.Delivery.Transformations;

/// <summary>The characters of a text, for slices, <c>length()</c> and <c>reverse()</c>, found in linear time.</summary>
/// <remarks>
/// Stored expressions rely on the library's definition. A grapheme that starts with a surrogate pair is one character. In any
/// other grapheme, each UTF-16 code unit is a character.
/// </remarks>
internal static class TextCharacters
{
    /// <summary>Counts up to <paramref name="limit"/> characters, and charges the walk to the meter, if there is one.</summary>
    public static int Count(string text, int limit = int.MaxValue, WorkMeter? meter = null)
    {
        var runs = new RunReader(text, limit);
        while (runs.MoveNext())
        {
            meter?.Charge(runs.Cost);
        }

        return Math.Min(runs.Characters, limit);
    }

    /// <summary>
    /// Returns the original text at consecutive positions, which must exist. Half a surrogate pair at either end is left out.
    /// </summary>
    public static string Substring(string text, SlicePositions positions, WorkMeter meter)
    {
        if (positions.Count == 0)
        {
            return "";
        }

        meter.Charge(positions.Count);
        var first = (int)positions.First;
        var stop = first + positions.Count;
        int? start = null;
        var runs = new RunReader(text, stop);
        while (runs.MoveNext())
        {
            meter.Charge(runs.Cost);
            if (start is null && first < runs.Characters)
            {
                start = runs.OffsetOf(first);
            }
        }

        var selected = text.AsSpan(start!.Value..runs.OffsetOf(stop));
        if (char.IsLowSurrogate(selected[0]))
        {
            selected = selected[1..];
        }

        if (!selected.IsEmpty && char.IsHighSurrogate(selected[^1]))
        {
            selected = selected[..^1];
        }

        return selected.ToString();
    }

    /// <summary>
    /// Returns the characters at the given positions, which must exist. A character that starts with a surrogate pair loses
    /// everything after that pair, such as an emoji's skin tone.
    /// </summary>
    /// <exception cref="TransformationException">One of the characters is half of a surrogate pair.</exception>
    public static string Select(string text, SlicePositions positions, WorkMeter? meter = null)
    {
        if (positions.Count == 0)
        {
            return "";
        }

        meter?.Charge(positions.Count);
        var step = Math.Abs(positions.Step);
        var next = Math.Min(positions[0], positions[positions.Count - 1]);
        var last = Math.Max(positions[0], positions[positions.Count - 1]);
        var selected = new char[Math.Min(2 * positions.Count, text.Length)];
        var length = 0;
        var runs = new RunReader(text, (int)last + 1);
        while (runs.MoveNext())
        {
            meter?.Charge(runs.Cost);
            for (; next <= last && next < runs.Characters; next += step)
            {
                var character = runs.Get((int)next);
                var offset = positions.Step > 0 ? length : selected.Length - length - character.Utf16SequenceLength;
                length += character.EncodeToUtf16(selected.AsSpan(offset));
            }
        }

        return new string(selected, positions.Step > 0 ? 0 : selected.Length - length, length);
    }

    /// <summary>Reads one run at a time: either a surrogate pair, or code units that are a character each.</summary>
    private struct RunReader(string text, int limit)
    {
        private int _start;
        private int _end;
        private bool _isPair;

        /// <summary>The number of characters up to the end of this run.</summary>
        public int Characters { get; private set; }

        /// <summary>The work that it took to find this run.</summary>
        public int Cost { get; private set; }

        public bool MoveNext()
        {
            if (_end == text.Length || Characters >= limit)
            {
                return false;
            }

            _start = _end;
            _isPair = char.IsSurrogatePair(text, _start);
            var rest = text.AsSpan(_start);
            var needed = Math.Min(rest.Length, limit - Characters);

            // Finding graphemes is slow, and matters only next to a surrogate.
            var surrogate = _isPair ? 0 : rest[..needed].IndexOfAnyInRange('\ud800', '\udfff');
            var skipped = surrogate < 0 ? needed : StartOfGraphemeBefore(rest, surrogate);
            var walked = surrogate < 0 ? 0 : StringInfo.GetNextTextElementLength(rest[skipped..]);

            _end += skipped + walked;
            Characters += _isPair ? 1 : skipped + walked;
            Cost = (skipped / WorkMeter.SearchedPerUnit) + walked;
            return true;
        }

        /// <summary>The index in the text at which a character of this run, or the character after it, starts.</summary>
        public readonly int OffsetOf(int position) => _isPair && position < Characters ? _start : _end - (Characters - position);

        /// <summary>Returns a character of this run, by its position in the text.</summary>
        public readonly Rune Get(int position)
        {
            if (_isPair)
            {
                return new Rune(text[_start], text[_start + 1]);
            }

            return Rune.TryCreate(text[OffsetOf(position)], out var character)
                ? character
                : throw new TransformationException("The expression cannot split an emoji in this event's text.");
        }

        private static int StartOfGraphemeBefore(ReadOnlySpan<char> text, int offset)
        {
            var start = Math.Max(offset - 1, 0);
            while (start > 0 && StringInfo.GetNextTextElementLength(text.Slice(start - 1, 2)) == 2)
            {
                start--;
            }

            return start;
        }
    }
}
