using System.Buffers;
using System.Text;

namespace Webhook.Domain;

/// <summary>An event id in memory: 17 bytes for a lower-case UUID, and UTF-8 for any other id.</summary>
internal static class PackedId
{
    private const int UuidLength = 36;
    private const int PackedUuidBytes = 17;

    /// <summary>Starts a packed UUID. UTF-8 never has this byte.</summary>
    private const byte UuidMarker = 0xFF;

    private static readonly SearchValues<char> UuidCharacters = SearchValues.Create("0123456789abcdef-");

    public static int GetLength(string eventId) => IsUuid(eventId) ? PackedUuidBytes : Encoding.UTF8.GetByteCount(eventId);

    /// <summary>Returns the part of <paramref name="destination"/> that was written.</summary>
    public static ReadOnlySpan<byte> Pack(string eventId, Span<byte> destination)
    {
        if (!IsUuid(eventId))
        {
            return destination[..Encoding.UTF8.GetBytes(eventId, destination)];
        }

        destination[0] = UuidMarker;
        Guid.ParseExact(eventId, "D").TryWriteBytes(destination[1..]);
        return destination[..PackedUuidBytes];
    }

    public static string Unpack(ReadOnlySpan<byte> id) =>
        id is [UuidMarker, .. var uuid] ? new Guid(uuid).ToString() : Encoding.UTF8.GetString(id);

    /// <summary><see cref="Guid"/> also parses capitals and <c>0x</c> prefixes, but those are different ids.</summary>
    private static bool IsUuid(ReadOnlySpan<char> id) =>
        id.Length == UuidLength && !id.ContainsAnyExcept(UuidCharacters) && Guid.TryParseExact(id, "D", out _);
}
