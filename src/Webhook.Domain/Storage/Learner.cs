using System.IO.Hashing;
using System.Text.Json;

namespace Webhook.Domain;

/// <summary>The learner who completed the lesson.</summary>
/// <param name="Name">The learner's name; may be empty.</param>
/// <param name="Email">The learner's email address; empty if there is none.</param>
public sealed record Learner(string Name, string Email)
{
    private const int MaxDisplayLength = 80;

    /// <summary>The size of an escaped character in JSON.</summary>
    private const int CharacterBytes = 6;

    /// <summary>Truncates the name and email address for lists, since either can be as long as a payload.</summary>
    public Learner ForList() =>
        Name.Length > MaxDisplayLength || Email.Length > MaxDisplayLength
            ? new Learner(Truncation.Shorten(Name, MaxDisplayLength), Truncation.Shorten(Email, MaxDisplayLength))
            : this;

    /// <summary>An upper bound on the serialized size in messages between nodes.</summary>
    internal int MaxBytes => 40 + (CharacterBytes * (Name.Length + Email.Length));

    /// <summary>Hashes a payload's <c>user.id</c>. Returns null if the field is missing.</summary>
    /// <remarks>Runs while events are delivered, so it avoids the allocations of <see cref="EventFields"/>.</remarks>
    public static ulong? HashId(ReadOnlyMemory<byte> payload)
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

    /// <summary>Advances the reader to the value of the named property in the current object.</summary>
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
