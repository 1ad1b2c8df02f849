using System.IO.Hashing;

namespace Webhook.Domain;

/// <summary>
/// The XXH128 hash of a payload, which distinguishes a duplicate from a different event with the same id. It catches senders'
/// mistakes but is not cryptographic: a crafted collision would be reported as a duplicate.
/// </summary>
public readonly record struct PayloadHash(ulong High, ulong Low)
{
    public static PayloadHash Compute(ReadOnlySpan<byte> payload)
    {
        var hash = XxHash128.HashToUInt128(payload);
        return new PayloadHash((ulong)(hash >> 64), (ulong)hash);
    }
}
