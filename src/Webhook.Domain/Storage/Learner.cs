using System.Globalization;
using System.IO.Hashing;
using System.Text.Json;

namespace Webhook.Domain;

/// <summary>Whose lesson a payload tells of.</summary>
/// <param name="Name">May be empty.</param>
/// <param name="Email">Empty if there is none.</param>
public sealed record Learner(string Name, string Email)
{
    private const int Shown = 80;

    /// <summary>Bytes of JSON for one character, where it is escaped.</summary>
    private const int CharacterBytes = 6;

    /// <summary>As lists show it: a name may be as long as a payload.</summary>
    public Learner ForList() =>
        Name.Length > Shown || Email.Length > Shown
            ? new Learner(WholeCharacters.Shorten(Name, Shown), WholeCharacters.Shorten(Email, Shown))
            : this;

    /// <summary>The most that it has on its way between nodes, in bytes.</summary>
    internal int BytesAtMost => 40 + (CharacterBytes * (Name.Length + Email.Length));

    /// <summary>The learner in a payload; null where it names none, as notifications to operators do.</summary>
    public static Learner? In(ReadOnlyMemory<byte> payload) =>
        FieldsIn(payload) is var (name, email, _) ? new Learner(name, email) : null;

    /// <summary>Tells learners apart by <c>user.id</c>; null where a payload names none.</summary>
    public static ulong? KeyIn(ReadOnlyMemory<byte> payload)
    {
        try
        {
            var reader = new Utf8JsonReader(payload.Span);
            return reader.Read() && Find(ref reader, "user"u8) && Find(ref reader, "id"u8)
                ? XxHash3.HashToUInt64(reader.ValueSpan)
                : null;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    /// <summary>Whether a search for <paramref name="text"/> finds an event; <c>#17</c> is that with the number 17.</summary>
    public static bool IsFound(string text, string eventId, long number, Learner? learner)
    {
        ArgumentNullException.ThrowIfNull(text);
        ArgumentNullException.ThrowIfNull(eventId);
        return Has(eventId)
            || (text.StartsWith('#') && text.AsSpan(1).SequenceEqual(number.ToString(CultureInfo.InvariantCulture)))
            || (learner is not null && (Has(learner.Name) || Has(learner.Email)));

        bool Has(string value) => value.Contains(text, StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>By what a payload names its learner: empty where it does not say, and null where there is no learner.</summary>
    internal static (string Name, string Email, string Id)? FieldsIn(ReadOnlyMemory<byte> payload)
    {
        try
        {
            var reader = new Utf8JsonReader(payload.Span);
            if (!reader.Read() || !Find(ref reader, "user"u8) || reader.TokenType != JsonTokenType.StartObject)
            {
                return null;
            }

            var (name, email, id) = ("", "", "");
            while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
            {
                var (isName, isEmail, isId) =
                    (reader.ValueTextEquals("name"u8), reader.ValueTextEquals("email"u8), reader.ValueTextEquals("id"u8));
                reader.Read();
                if (reader.TokenType == JsonTokenType.String && (isName || isEmail || isId))
                {
                    var text = reader.GetString()!;
                    (name, email, id) = (isName ? text : name, isEmail ? text : email, isId ? text : id);
                }

                reader.Skip();
            }

            return (name, email, id);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            // Whatever is held can be listed.
            return null;
        }
    }

    /// <summary>Goes to the value with this name in the object that the reader is at.</summary>
    private static bool Find(ref Utf8JsonReader reader, ReadOnlySpan<byte> name)
    {
        if (reader.TokenType != JsonTokenType.StartObject)
        {
            return false;
        }

        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var isWanted = reader.ValueTextEquals(name);
            reader.Read();
            if (isWanted)
            {
                return true;
            }

            reader.Skip();
        }

        return false;
    }
}
