using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Webhook.Domain;

/// <summary>
/// Finds what refused events have in common and no accepted one has. That is an observation: only the endpoint's owner knows why
/// it refuses them.
/// </summary>
public static class EventComparison
{
    /// <summary>Further ones would hide the strongest.</summary>
    public const int DifferencesAtMost = 3;

    /// <summary>Fields of fields, as in <c>user.custom_fields.Department</c>. What lies deeper is part of a value.</summary>
    private const int Depth = 3;

    private const int ShownCharacters = 60;

    /// <summary>The differences, the strongest first; none where they may well be chance.</summary>
    /// <param name="refused">Payloads that the endpoint refused.</param>
    /// <param name="accepted">Payloads that it accepted.</param>
    /// <param name="called">What the first are called in sentences.</param>
    public static IReadOnlyList<EventDifference> Find(
        IReadOnlyCollection<JsonElement> refused, IReadOnlyCollection<JsonElement> accepted, string called = "refused")
    {
        ArgumentNullException.ThrowIfNull(refused);
        ArgumentNullException.ThrowIfNull(accepted);
        if (refused.Count == 0 || accepted.Count == 0)
        {
            return [];
        }

        var (theirs, others) = (ByField(refused), ByField(accepted));
        // Of customers' own fields there may be thousands. Most are in a few events only, and tell nothing.
        var fields = others.Concat(theirs).Select(field => field.Key).Distinct()
            .Where(name => others[name].Count() == accepted.Count || IsCommon(theirs[name].Count(), refused.Count))
            .Select(name => new ComparedField(name, Fill(theirs[name], refused.Count), Fill(others[name], accepted.Count)))
            .ToList();
        // That all are of one lesson says less than that a field is missing.
        return Strongest(fields, field => field.Traits, called) is { Count: > 0 } found
            ? found
            : Strongest(fields, field => field.SharedValues, called);
    }

    private static IReadOnlyList<EventDifference> Strongest(
        IEnumerable<ComparedField> fields, Func<ComparedField, IEnumerable<Trait>> traitsOf, string called)
    {
        var found = new List<EventDifference>();
        foreach (var field in fields)
        {
            var (trait, events) = traitsOf(field)
                .Where(trait => !field.Accepted.Any(trait.IsIn))
                .Select(trait => (Trait: trait, Events: field.Refused.Count(trait.IsIn)))
                .Where(t =>
                    IsCommon(t.Events, field.Refused.Count)
                    && Chance(t.Events, field.Refused.Count, t.Trait.Compared) <= t.Trait.ChanceAtMost)
                .OrderByDescending(t => t.Events).FirstOrDefault();
            if (trait is not null)
            {
                var who = Who(events, field.Refused.Count, called);
                found.Add(new EventDifference(trait.Kind, field.Name, events, $"{who} {trait.Has} "));
            }
        }

        return
        [
            .. found
                .Where(d => !found.Exists(outer => d.Field.StartsWith($"{outer.Field}.", StringComparison.Ordinal)))
                .OrderByDescending(d => d.Events).ThenBy(d => d.Kind)
                .Take(DifferencesAtMost),
        ];
    }

    /// <summary>Whether enough of the refused events have it: an endpoint may have several reasons at a time.</summary>
    private static bool IsCommon(int events, int refused) => events >= Math.Min(refused, 2) && events * 2 >= refused;

    /// <summary>How likely it is that the <paramref name="events"/> with a trait are all among the refused by chance.</summary>
    private static double Chance(int events, int refused, int accepted) =>
        Enumerable.Range(0, events).Aggregate(1.0, (chance, i) => chance * (refused - i) / (refused + accepted - i));

    private static string Who(int events, int refused, string called) =>
        (events, refused) switch
        {
            (1, 1) => $"The {called} event has",
            (2, 2) => $"Both {called} events have",
            _ when events == refused => $"All {refused} {called} events have",
            _ => $"{events} of {refused} {called} events have",
        };

    private static ILookup<string, FieldValue> ByField(IEnumerable<JsonElement> payloads) =>
        payloads.SelectMany(payload => FieldsOf(payload, "", Depth)).ToLookup(field => field.Name, field => field.Value);

    /// <summary>One value for each event; null where the field is missing.</summary>
    private static List<FieldValue?> Fill(IEnumerable<FieldValue> values, int events) =>
        [.. values, .. Enumerable.Repeat<FieldValue?>(null, events - values.Count())];

    private static IEnumerable<(string Name, FieldValue Value)> FieldsOf(JsonElement json, string path, int depth)
    {
        if (json.ValueKind != JsonValueKind.Object)
        {
            yield break;
        }

        foreach (var field in json.EnumerateObject().DistinctBy(f => f.Name))
        {
            var name = path + JmesPathOf(field.Name);
            var isOpened = depth > 1 && field.Value.ValueKind == JsonValueKind.Object;
            yield return (name, new FieldValue(field.Value, isOpened));
            foreach (var inner in isOpened ? FieldsOf(field.Value, $"{name}.", depth - 1) : [])
            {
                yield return inner;
            }
        }
    }

    /// <summary>A name as transformations write it.</summary>
    private static string JmesPathOf(string name) =>
        name.Length > 0 && !char.IsAsciiDigit(name[0]) && name.All(c => char.IsAsciiLetterOrDigit(c) || c == '_')
            ? name
            : $"\"{JsonEncodedText.Encode(name, JavaScriptEncoder.UnsafeRelaxedJsonEscaping)}\"";

    /// <summary>What a field is like in some events.</summary>
    /// <param name="Kind">What kind of difference it makes.</param>
    /// <param name="IsIn">Whether an event has it, by the field's value there; null where the field is missing.</param>
    /// <param name="Compared">How many accepted events could have had it.</param>
    /// <param name="ChanceAtMost">How likely chance may be: what differs a lot anyway must be seen more often.</param>
    /// <param name="Has">The words before the field's name.</param>
    private sealed record Trait(
        DifferenceKind Kind, Func<FieldValue?, bool> IsIn, int Compared, double ChanceAtMost, string Has);

    /// <summary>A field of all events on both sides.</summary>
    private sealed record ComparedField(string Name, IReadOnlyList<FieldValue?> Refused, IReadOnlyList<FieldValue?> Accepted)
    {
        private const double Possible = 0.25;
        private const double Unlikely = 0.05;
        private const double VeryUnlikely = 0.005;

        /// <summary>How many accepted events have a value there.</summary>
        private int Present => Accepted.Count(value => value is { IsEmpty: false });

        public IEnumerable<Trait> Traits
        {
            get
            {
                var (none, kind) = Refused.Contains(null) ? ("no", DifferenceKind.Missing) : ("an empty", DifferenceKind.Empty);
                yield return new(kind, value => value is null or { IsEmpty: true }, Accepted.Count, Possible, none);
                yield return new(DifferenceKind.Missing, value => value is null, Accepted.Count, Possible, "no");
                yield return new(DifferenceKind.Empty, value => value is { IsEmpty: true }, Accepted.Count, Possible, "an empty");
                yield return new(
                    DifferenceKind.Additional, value => value is { IsEmpty: false }, Accepted.Count, Possible, "a value in");
                foreach (var type in Refused.OfType<FieldValue>().Where(value => !value.IsEmpty).Select(v => v.Type).Distinct())
                {
                    yield return new(DifferenceKind.Type, value => value?.Type == type, Present, Possible, $"{type} in");
                }

                foreach (var mark in CharacterMarks.In(CharacterMarks.Of(Refused) & ~CharacterMarks.Of(Accepted)))
                {
                    var text = Refused.OfType<FieldValue>().First(value => (value.Marks & mark) != 0).Text;
                    yield return new(
                        DifferenceKind.Characters, value => ((value?.Marks ?? 0) & mark) != 0, Present,
                        CharacterMarks.IsGroup(mark) ? Possible : Unlikely, $"{CharacterMarks.Describe(mark, text)} in");
                }

                var longest = Accepted.Max(value => value?.Text.Length ?? 0);
                // One event is always the longest, and so has to be much longer.
                foreach (var (length, chance) in new[] { (longest, VeryUnlikely), ((2 * longest) + 10, Possible) })
                {
                    yield return new(
                        DifferenceKind.Longer, value => value?.Text.Length > length, Present, chance,
                        $"more than {length} characters in");
                }
            }
        }

        public IEnumerable<Trait> SharedValues => Refused.OfType<FieldValue>()
            .GroupBy(value => value.Text, StringComparer.Ordinal)
            .Where(same => same.Key.Length > 0 && same.Count() > 1 && IsCommon(same.Count(), Refused.Count))
            .Select(same => new Trait(
                DifferenceKind.Value, value => value?.Text == same.Key, Present, Unlikely,
                $"“{WholeCharacters.Shorten(same.Key, ShownCharacters)}” in"));
    }

    /// <summary>The value of a field, as far as it is compared.</summary>
    private sealed class FieldValue
    {
        /// <param name="json">The value.</param>
        /// <param name="isOpened">Whether its own fields are compared instead.</param>
        public FieldValue(JsonElement json, bool isOpened)
        {
            Text = isOpened ? "" : json.ValueKind == JsonValueKind.String ? json.GetString()! : json.GetRawText();
            Type = json.ValueKind switch
            {
                JsonValueKind.String => "text",
                JsonValueKind.Number => "a number",
                JsonValueKind.Object => "an object",
                JsonValueKind.Array => "a list",
                JsonValueKind.Null => "null",
                _ => "true or false",
            };
            IsEmpty = json.ValueKind switch
            {
                JsonValueKind.String => string.IsNullOrWhiteSpace(Text),
                JsonValueKind.Object => json.GetPropertyCount() == 0,
                JsonValueKind.Array => json.GetArrayLength() == 0,
                _ => json.ValueKind == JsonValueKind.Null,
            };
            Marks = json.ValueKind == JsonValueKind.String ? CharacterMarks.Of(Text) : 0;
        }

        public string Text { get; }

        public string Type { get; }

        public bool IsEmpty { get; }

        public UInt128 Marks { get; }
    }

    /// <summary>
    /// Which characters a text has, but for plain letters and digits: a bit for each sign of ASCII, and, where letters would be,
    /// for groups of others that programs and databases fail on.
    /// </summary>
    private static class CharacterMarks
    {
        private static readonly UInt128 Invisible = UInt128.One << 'A';
        private static readonly UInt128 BeyondAscii = UInt128.One << 'B';
        private static readonly UInt128 BeyondLatin1 = UInt128.One << 'C';
        private static readonly UInt128 FourBytes = UInt128.One << 'D';
        private static readonly UInt128 Groups = Invisible | BeyondAscii | BeyondLatin1 | FourBytes;

        public static UInt128 Of(string text)
        {
            var marks = UInt128.Zero;
            foreach (var character in text.EnumerateRunes())
            {
                marks |= Of(character);
            }

            return marks;
        }

        /// <summary>All that some of the values have.</summary>
        public static UInt128 Of(IEnumerable<FieldValue?> values) =>
            values.Aggregate(UInt128.Zero, (marks, value) => marks | (value?.Marks ?? 0));

        /// <summary>Each bit by itself, groups first.</summary>
        public static IEnumerable<UInt128> In(UInt128 marks) =>
            Enumerable.Range(0, 128).Select(bit => UInt128.One << bit).Where(mark => (marks & mark) != 0)
                .OrderByDescending(IsGroup);

        public static bool IsGroup(UInt128 mark) => (mark & Groups) != 0;

        /// <summary>The first character of <paramref name="text"/> with this mark, in words.</summary>
        public static string Describe(UInt128 mark, string text)
        {
            var character = text.EnumerateRunes().First(c => (Of(c) & mark) != 0);
            var name = InvisibleCharacters.IsInvisible(character) ? InvisibleCharacters.NameOf(character) : $"“{character}”";
            return IsGroup(mark) ? $"characters such as {name}" : name;
        }

        private static UInt128 Of(Rune character) =>
            character.IsAscii
                ? Rune.IsLetterOrDigit(character) ? 0 : UInt128.One << character.Value
                : BeyondAscii
                    | (InvisibleCharacters.IsInvisible(character) ? Invisible : 0)
                    | (character.Value > 0xFF ? BeyondLatin1 : 0)
                    | (character.IsBmp ? 0 : FourBytes);
    }
}

/// <summary>What refused events have in common, and no accepted one has.</summary>
/// <param name="Kind">In what they differ.</param>
/// <param name="Field">The field, as transformations name it.</param>
/// <param name="Events">How many of the refused events that were compared have it.</param>
/// <param name="Observation">The sentence that says so, up to the field.</param>
public sealed record EventDifference(
    DifferenceKind Kind, string Field, int Events, [property: JsonIgnore] string Observation)
{
    /// <summary>All in one sentence.</summary>
    public string Text => $"{Observation}{Field}.";
}

/// <summary>In what refused events can differ from accepted ones, the most telling first.</summary>
public enum DifferenceKind
{
    /// <summary>A field is not there.</summary>
    Missing,

    /// <summary>It is there without a value.</summary>
    Empty,

    /// <summary>It is there, and not in accepted events.</summary>
    Additional,

    /// <summary>It has another type of JSON.</summary>
    Type,

    /// <summary>Its text has other characters.</summary>
    Characters,

    /// <summary>Its text is longer.</summary>
    Longer,

    /// <summary>It has the same value in all, and another one in accepted events.</summary>
    Value,
}
