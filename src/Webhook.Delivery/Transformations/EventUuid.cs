using System.Security.Cryptography;
using System.Text;

namespace Webhook.Delivery.Transformations;

/// <summary>
/// A deterministic UUID (RFC 9562, version 5) derived from the subscription id and event id. It is the same for every attempt,
/// and receivers can compute it too.
/// </summary>
internal static class EventUuid
{
    /// <summary>Never change this namespace: every event's UUID depends on it.</summary>
    private static readonly Guid Namespace = new("e1686c14-e60e-41ee-bc11-9567f314c9c4");

    public static Guid Create(string subscriptionId, string eventId)
    {
        // The slash is an unambiguous separator, since ids cannot contain it.
        byte[] name = [.. Namespace.ToByteArray(bigEndian: true), .. Encoding.UTF8.GetBytes($"{subscriptionId}/{eventId}")];
#pragma warning disable CA5350 // UUID version 5 requires SHA-1. It is not used for security.
        var uuid = SHA1.HashData(name).AsSpan(0, 16);
#pragma warning restore CA5350
        uuid[6] = (byte)((uuid[6] & 0x0f) | 0x50);
        uuid[8] = (byte)((uuid[8] & 0x3f) | 0x80);
        return new Guid(uuid, bigEndian: true);
    }
}
