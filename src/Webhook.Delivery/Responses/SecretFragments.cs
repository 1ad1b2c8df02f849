using System.Runtime.InteropServices;
using System.Text;
using static Webhook.Delivery.SecretForm;

namespace Webhook.Delivery;

/// <summary>
/// Redacts the fragments that a text shares with any form of the secrets. The time is linear in the lengths of both.
/// </summary>
/// <remarks>
/// A table of all fragments would take about a megabyte for a JWT. So each text gets a small table of candidates instead. An
/// anchor is a run of four letters, and the forms have one at every fifth letter, so every fragment contains exactly one. A
/// fragment is a candidate only if its anchor and both of its halves may occur in the text.
/// </remarks>
internal sealed class SecretFragments(string[] secrets)
{
    private const int AnchorLength = sizeof(ulong) / sizeof(char);
    private const int AnchorSpacing = FragmentLength - AnchorLength + 1;

    /// <summary>Created on first use, since many responses are too short to need them.</summary>
    private volatile SecretForm[]? _forms;

    public int Bytes { get; private set; }

    public string Redact(string text)
    {
        if (secrets.Length == 0)
        {
            return text;
        }

        var letters = LettersOf(text);
        if (letters.Length < FragmentLength)
        {
            return text;
        }

        var anchors = new AnchorFilter(stackalloc ulong[AnchorFilter.Words]);
        for (var at = 0; at + AnchorLength <= letters.Length; at++)
        {
            anchors.Add(letters, at);
        }

        return FindCandidates(anchors) is { Count: > 0 } candidates ? Replace(text, letters, candidates) : text;
    }

    private SecretForm[] CreateForms()
    {
        var forms = CreateAll(secrets);
        Bytes = forms.Sum(form => form.Bytes);
        return forms;
    }

    /// <summary>Maps each candidate to whether it is sensitive; null if no anchor occurs in the text.</summary>
    private Dictionary<string, bool>? FindCandidates(AnchorFilter anchors)
    {
        Dictionary<string, bool>? candidates = null;
        _forms ??= CreateForms();
        foreach (var form in _forms)
        {
            var letters = form.Letters;
            for (var anchor = AnchorSpacing - 1; anchor + AnchorLength <= letters.Length; anchor += AnchorSpacing)
            {
                if (anchors.MayContain(letters, anchor))
                {
                    candidates ??= new(StringComparer.Ordinal);
                    AddFragmentsAround(anchor, form, anchors, candidates);
                }
            }
        }

        return candidates;
    }

    private static void AddFragmentsAround(int anchor, SecretForm form, AnchorFilter anchors, Dictionary<string, bool> candidates)
    {
        var fragments = candidates.GetAlternateLookup<ReadOnlySpan<char>>();
        var last = Math.Min(anchor, form.Letters.Length - FragmentLength);
        for (var at = anchor - AnchorSpacing + 1; at <= last; at++)
        {
            if (anchors.MayContain(form.Letters, at) && anchors.MayContain(form.Letters, at + AnchorLength))
            {
                fragments.TryAdd(form.Letters.AsSpan(at, FragmentLength), form.IsSensitive[at]);
            }
        }
    }

    /// <summary>Replaces each run of overlapping fragments, if one of them is sensitive.</summary>
    private static string Replace(string text, string letters, Dictionary<string, bool> candidates)
    {
        var fragments = candidates.GetAlternateLookup<ReadOnlySpan<char>>();
        var result = new StringBuilder();
        int[]? positions = null;
        var copied = 0;
        for (var at = 0; at + FragmentLength <= letters.Length;)
        {
            var next = at;
            var isSecret = false;
            while (next + FragmentLength <= letters.Length
                && fragments.TryGetValue(letters.AsSpan(next, FragmentLength), out var isSensitive))
            {
                isSecret |= isSensitive;
                next++;
            }

            if (!isSecret)
            {
                at = next + 1;
                continue;
            }

            positions ??= PositionsOfLetters(text);
            var end = next + FragmentLength - 1;
            result.Append(text, copied, positions[at] - copied).Append(SecretRedactor.Mark);
            copied = positions[end - 1] + 1;
            at = end;
        }

        return copied == 0 ? text : result.Append(text, copied, text.Length - copied).ToString();
    }

    private static int[] PositionsOfLetters(string text) =>
        [.. Enumerable.Range(0, text.Length).Where(at => char.IsLetterOrDigit(text[at]))];

    /// <summary>A Bloom filter of anchors, which sets two bits of one word for each.</summary>
    private readonly ref struct AnchorFilter(Span<ulong> words)
    {
        public const int Words = 1 << IndexBits;

        private const int IndexBits = 10;

        private readonly Span<ulong> _words = words;

        public void Add(string letters, int at)
        {
            var (index, mask) = Locate(letters, at);
            _words[index] |= mask;
        }

        public bool MayContain(string letters, int at)
        {
            var (index, mask) = Locate(letters, at);
            return (_words[index] & mask) == mask;
        }

        /// <summary>Uses Fibonacci hashing, whose high bits are the most random.</summary>
        private static (int Index, ulong Mask) Locate(string letters, int at)
        {
            var hash = MemoryMarshal.Read<ulong>(MemoryMarshal.AsBytes(letters.AsSpan(at, AnchorLength))) * 0x9E3779B97F4A7C15;
            return ((int)(hash >> (64 - IndexBits)), (1UL << (int)(hash >> 48)) | (1UL << (int)(hash >> 42)));
        }
    }
}
