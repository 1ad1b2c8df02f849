using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using Webhook.Messages;

namespace Webhook.Domain;

/// <summary>
/// Finds traits that refused events share and no delivered event has. These are only correlations: the endpoint's owner knows the
/// actual reason.
/// </summary>
public static class EventComparison
{
    /// <summary>Reporting more differences would bury the strongest.</summary>
    public const int MaxDifferences = 3;

    /// <summary>
    /// The nesting depth to compare, as in <c>user.custom_fields.Department</c>. Deeper objects are compared as values.
    /// </summary>
    private const int Depth = 3;

    private const int MaxValueLength = 60;

    /// <summary>The significance threshold for traits that rarely vary by chance.</summary>
    private const double Possible = 0.25;

    /// <summary>
    /// Like <see cref="Find"/>, but compares each type only with itself, because types differ in their fields anyway. Only
    /// deliveries since the first refusal count, because an endpoint can stop accepting a type. If none of them has the type, the
    /// type is the difference.
    /// </summary>
    /// <returns>The differences, and the number of delivered events that were compared.</returns>
    public static (IReadOnlyList<EventDifference> Differences, int Accepted) FindByType(
        IReadOnlyCollection<ComparedEvent> refused, IReadOnlyCollection<ComparedEvent> accepted, string called = "refused",
        IReadOnlyCollection<JsonElement>? outage = null)
    {
        ArgumentNullException.ThrowIfNull(refused);
        ArgumentNullException.ThrowIfNull(accepted);
        if (refused.Concat(accepted).All(e => TypeOf(e.Payload) == EventType.Lesson))
        {
            return (Find(PayloadsOf(refused), PayloadsOf(accepted), called, outage), accepted.Count);
        }

        var delivered = accepted.ToLookup(e => TypeOf(e.Payload));
        var found = new List<EventDifference>();
        foreach (var same in refused.GroupBy(e => TypeOf(e.Payload)))
        {
            var type = same.Key;
            // A few events may have been refused earlier, for another reason.
            var latest = same.Where(e => DeliveredSince([e], delivered[type]).Count == 0).ToList();
            if (latest.Count * 2 <= same.Count())
            {
                found.AddRange(Find(PayloadsOf(same), DeliveredSince(same, delivered[type]), $"{called} {type}", outage)
                    .Select(difference => difference with { Type = type }));
                continue;
            }

            var others = DeliveredSince(latest, accepted);
            // If a type that used to be delivered is failing too, the endpoint may be refusing everything.
            var mayBeOutage = outage?.Select(TypeOf).Intersect(others.Select(TypeOf)).Any() == true;
            if (!mayBeOutage && others.Count > 0 && latest.Count >= Math.Min(refused.Count, 2)
                && Chance(latest.Count, refused.Count, others.Count) <= Possible)
            {
                var subject = DescribeCount(latest.Count, refused.Count, called);
                found.Add(new EventDifference(DifferenceKind.Value, EventType.Field, latest.Count, $"{subject} “{type}” in "));
            }
        }

        var strongest = found.OrderByDescending(difference => difference.Events).Take(MaxDifferences);
        return ([.. strongest], DeliveredSince(refused, accepted).Count);
    }

    /// <summary>Returns the differences that are unlikely to be chance, strongest first.</summary>
    /// <param name="refused">Payloads that the endpoint refused.</param>
    /// <param name="accepted">Payloads that were delivered.</param>
    /// <param name="called">The adjective for the refused events in the resulting sentences.</param>
    /// <param name="outage">
    /// Payloads that got the same response as the refused events, with no delivery since. The endpoint may be refusing
    /// everything, so a trait is reported only if all of them have it.
    /// </param>
    public static IReadOnlyList<EventDifference> Find(
        IReadOnlyCollection<JsonElement> refused, IReadOnlyCollection<JsonElement> accepted, string called = "refused",
        IReadOnlyCollection<JsonElement>? outage = null)
    {
        ArgumentNullException.ThrowIfNull(refused);
        ArgumentNullException.ThrowIfNull(accepted);
        if (refused.Count == 0 || accepted.Count == 0)
        {
            return [];
        }

        outage ??= [];
        var (refusedFields, acceptedFields, outageFields) = (ByField(refused), ByField(accepted), ByField(outage));
        // There can be thousands of custom fields. Most occur in too few events to be significant.
        var fields = acceptedFields.Concat(refusedFields).Select(field => field.Key).Distinct()
            .Where(name => acceptedFields[name].Count() == accepted.Count || IsCommon(refusedFields[name].Count(), refused.Count))
            .Select(name => new ComparedField(
                name, Fill(refusedFields[name], refused.Count), Fill(acceptedFields[name], accepted.Count),
                Fill(outageFields[name], outage.Count)))
            .ToList();
        // A shared value, such as the same lesson, is weaker evidence than a trait such as a missing field.
        return Strongest(fields, field => field.Traits, called) is { Count: > 0 } found
            ? found
            : Strongest(fields, field => field.SharedValues, called);
    }

    private static List<JsonElement> PayloadsOf(IEnumerable<ComparedEvent> events) => [.. events.Select(e => e.Payload)];

    /// <summary>The payloads that were delivered after the first of the refusals.</summary>
    private static List<JsonElement> DeliveredSince(IEnumerable<ComparedEvent> refused, IEnumerable<ComparedEvent> accepted)
    {
        var deliveries = refused.Select(e => e.LaterDeliveries).DefaultIfEmpty().Max();
        return PayloadsOf(accepted.Where(e => e.LaterDeliveries < deliveries));
    }

    private static string TypeOf(JsonElement payload) =>
        payload.TryGetProperty(EventType.Field, out var type) ? $"{type}" : EventType.Lesson;

    private static IReadOnlyList<EventDifference> Strongest(
        IEnumerable<ComparedField> fields, Func<ComparedField, IEnumerable<Trait>> traitsOf, string called)
    {
        var found = new List<EventDifference>();
        foreach (var field in fields)
        {
            var (trait, events) = traitsOf(field)
                .Where(trait => !field.Accepted.Any(trait.IsIn) && field.Outage.All(trait.IsIn))
                .Select(trait => (Trait: trait, Events: field.Refused.Count(trait.IsIn)))
                .Where(t =>
                    IsCommon(t.Events, field.Refused.Count)
                    && Chance(t.Events, field.Refused.Count, t.Trait.Compared) <= t.Trait.MaxChance)
                .OrderByDescending(t => t.Events).FirstOrDefault();
            if (trait is not null)
            {
                var subject = DescribeCount(events, field.Refused.Count, called);
                found.Add(new EventDifference(trait.Kind, field.Name, events, $"{subject} {trait.Has} "));
            }
        }

        return
        [
            .. found
                .Where(d => !found.Exists(outer => d.Field.StartsWith($"{outer.Field}.", StringComparison.Ordinal)))
                .OrderByDescending(d => d.Events).ThenBy(d => d.Kind)
                .Take(MaxDifferences),
        ];
    }

    /// <summary>Whether enough refused events have a trait. Half is enough, since an endpoint can have several reasons.</summary>
    private static bool IsCommon(int events, int refused) => events >= Math.Min(refused, 2) && events * 2 >= refused;

    /// <summary>The probability that all <paramref name="events"/> with a trait were refused by chance.</summary>
    private static double Chance(int events, int refused, int accepted) =>
        Enumerable.Range(0, events).Aggregate(1.0, (chance, i) => chance * (refused - i) / (refused + accepted - i));

    private static string DescribeCount(int events, int refused, string called) =>
        (events, refused) switch
        {
            (1, 1) => $"The {called} event has",
            (2, 2) => $"Both {called} events have",
            _ when events == refused => $"All {refused} {called} events have",
            _ => $"{events} of {refused} {called} events have",
        };

    private static ILookup<string, FieldValue> ByField(IEnumerable<JsonElement> payloads) =>
        payloads.SelectMany(payload => Flatten(payload, "", Depth)).ToLookup(field => field.Name, field => field.Value);

    /// <summary>Pads the values to one for each event, with null for a missing field.</summary>
    private static List<FieldValue?> Fill(IEnumerable<FieldValue> values, int events) =>
        [.. values, .. Enumerable.Repeat<FieldValue?>(null, events - values.Count())];

    private static IEnumerable<(string Name, FieldValue Value)> Flatten(JsonElement json, string path, int depth)
    {
        if (json.ValueKind != JsonValueKind.Object)
        {
            yield break;
        }

        foreach (var field in json.EnumerateObject().DistinctBy(f => f.Name))
        {
            var name = path + ToJmesPath(field.Name);
            var isExpanded = depth > 1 && field.Value.ValueKind == JsonValueKind.Object;
            yield return (name, new FieldValue(field.Value, isExpanded));
            foreach (var inner in isExpanded ? Flatten(field.Value, $"{name}.", depth - 1) : [])
            {
                yield return inner;
            }
        }
    }

    /// <summary>Quotes a field name if JMESPath requires it.</summary>
    private static string ToJmesPath(string name) =>
        name.Length > 0 && !char.IsAsciiDigit(name[0]) && name.All(c => char.IsAsciiLetterOrDigit(c) || c == '_')
            ? name
            : $"\"{JsonEncodedText.Encode(name, JavaScriptEncoder.UnsafeRelaxedJsonEscaping)}\"";

    /// <summary>A property that a field has in some events.</summary>
    /// <param name="Kind">The kind of difference.</param>
    /// <param name="IsIn">Tests a field's value, which is null if the field is missing.</param>
    /// <param name="Compared">The number of delivered events that could have had the trait.</param>
    /// <param name="MaxChance">The significance threshold, which is stricter for traits that vary a lot anyway.</param>
    /// <param name="Has">The phrase that precedes the field's name in the description.</param>
    private sealed record Trait(
        DifferenceKind Kind, Func<FieldValue?, bool> IsIn, int Compared, double MaxChance, string Has);

    /// <summary>One field's values in all refused and delivered events.</summary>
    private sealed record ComparedField(
        string Name, IReadOnlyList<FieldValue?> Refused, IReadOnlyList<FieldValue?> Accepted, IReadOnlyList<FieldValue?> Outage)
    {
        private const double Unlikely = 0.05;
        private const double VeryUnlikely = 0.005;

        /// <summary>The number of delivered events with a non-empty value.</summary>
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

                foreach (var mark in CharacterMarks.In(CharacterMarks.From(Refused) & ~CharacterMarks.From(Accepted)))
                {
                    var text = Refused.OfType<FieldValue>().First(value => (value.Marks & mark) != 0).Text;
                    yield return new(
                        DifferenceKind.Characters, value => ((value?.Marks ?? 0) & mark) != 0, Present,
                        CharacterMarks.IsGroup(mark) ? Possible : Unlikely, $"{CharacterMarks.Describe(mark, text)} in");
                }

                var longest = Accepted.Max(value => value?.Text.Length ?? 0);
                // One event is always the longest by chance, so a single long value is significant only if it is much longer.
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
                $"“{Truncation.Shorten(same.Key, MaxValueLength)}” in"));
    }

    /// <summary>The comparable properties of a field's value.</summary>
    private sealed class FieldValue
    {
        /// <summary>
        /// <paramref name="isExpanded"/> means that the value is an object whose fields are compared individually.
        /// </summary>
        public FieldValue(JsonElement json, bool isExpanded)
        {
            Text = isExpanded ? "" : json.ValueKind == JsonValueKind.String ? json.GetString()! : json.GetRawText();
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
            Marks = json.ValueKind == JsonValueKind.String ? CharacterMarks.From(Text) : 0;
        }

        public string Text { get; }

        public string Type { get; }

        public bool IsEmpty { get; }

        public UInt128 Marks { get; }
    }

    /// <summary>
    /// A bit set of the special characters in a text. Each ASCII character other than a letter or digit has its own bit. The
    /// unused bits for letters mark non-ASCII groups that often break applications and databases.
    /// </summary>
    private static class CharacterMarks
    {
        private static readonly UInt128 Invisible = UInt128.One << 'A';
        private static readonly UInt128 BeyondAscii = UInt128.One << 'B';
        private static readonly UInt128 BeyondLatin1 = UInt128.One << 'C';
        private static readonly UInt128 FourBytes = UInt128.One << 'D';
        private static readonly UInt128 Groups = Invisible | BeyondAscii | BeyondLatin1 | FourBytes;

        public static UInt128 From(string text)
        {
            var marks = UInt128.Zero;
            foreach (var character in text.EnumerateRunes())
            {
                marks |= From(character);
            }

            return marks;
        }

        /// <summary>The special characters that occur in any of the values.</summary>
        public static UInt128 From(IEnumerable<FieldValue?> values) =>
            values.Aggregate(UInt128.Zero, (marks, value) => marks | (value?.Marks ?? 0));

        /// <summary>Enumerates the set bits, with non-ASCII groups before individual ASCII characters.</summary>
        public static IEnumerable<UInt128> In(UInt128 marks) =>
            Enumerable.Range(0, 128).Select(bit => UInt128.One << bit).Where(mark => (marks & mark) != 0)
                .OrderByDescending(IsGroup);

        public static bool IsGroup(UInt128 mark) => (mark & Groups) != 0;

        /// <summary>Describes the first character in <paramref name="text"/> that sets <paramref name="mark"/>.</summary>
        public static string Describe(UInt128 mark, string text)
        {
            var character = text.EnumerateRunes().First(c => (From(c) & mark) != 0);
            var name = InvisibleCharacters.IsInvisible(character) ? InvisibleCharacters.NameOf(character) : $"“{character}”";
            return IsGroup(mark) ? $"characters such as {name}" : name;
        }

        private static UInt128 From(Rune character) =>
            character.IsAscii
                ? Rune.IsLetterOrDigit(character) ? 0 : UInt128.One << character.Value
                : BeyondAscii
                    | (InvisibleCharacters.IsInvisible(character) ? Invisible : 0)
                    | (character.Value > 0xFF ? BeyondLatin1 : 0)
                    | (character.IsBmp ? 0 : FourBytes);
    }
}

/// <summary>A refused or delivered event.</summary>
/// <param name="Payload">The event's JSON.</param>
/// <param name="LaterDeliveries">The number of deliveries since the event's first refusal, or since its delivery.</param>
public readonly record struct ComparedEvent(JsonElement Payload, long LaterDeliveries);

/// <summary>A trait that refused events share and no delivered event has.</summary>
/// <param name="Kind">The kind of difference.</param>
/// <param name="Field">The field's path, in JMESPath syntax.</param>
/// <param name="Events">How many of the compared refused events have the trait.</param>
/// <param name="Observation">The description, up to the field's path.</param>
public sealed record EventDifference(
    DifferenceKind Kind, string Field, int Events, [property: JsonIgnore] string Observation)
{
    /// <summary>The difference as a sentence.</summary>
    public string Text => $"{Observation}{Field}.";

    /// <summary>The type whose events were compared. Omitted if all events are lessons, or the type is the difference.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Type { get; init; }
}

/// <summary>How refused events differ from delivered events, from strongest to weakest evidence.</summary>
public enum DifferenceKind
{
    /// <summary>The field is missing.</summary>
    Missing,

    /// <summary>The field is empty.</summary>
    Empty,

    /// <summary>The field has a value only in refused events.</summary>
    Additional,

    /// <summary>The field has a different JSON type.</summary>
    Type,

    /// <summary>The field contains characters that delivered events do not.</summary>
    Characters,

    /// <summary>The field's value is longer.</summary>
    Longer,

    /// <summary>The refused events share a value that no delivered event has.</summary>
    Value,
}
