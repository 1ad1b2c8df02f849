using System.IO.Hashing;

namespace Webhook.Domain;

/// <summary>
/// 128 bits of a payload, by XXH128: tell the same event sent again from another under its id. They find a mistake of a sender;
/// they do not stand against one who looks for two payloads with the same bits, and would be answered that the second is there
/// already.
/// </summary>
/// <param name="High">The first eight bytes.</param>
/// <param name="Low">The next eight bytes.</param>
public readonly record struct PayloadHash(ulong High, ulong Low)
{
    /// <summary>Hashes the bytes of a rendered payload.</summary>
    public static PayloadHash Of(ReadOnlySpan<byte> payload)
    {
        var hash = XxHash128.HashToUInt128(payload);
        return new PayloadHash((ulong)(hash >> 64), (ulong)hash);
    }
}
