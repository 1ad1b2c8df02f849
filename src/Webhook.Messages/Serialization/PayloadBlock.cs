namespace Webhook.Messages.Serialization;

/// <summary>Builds the block of payloads that follows the header of a record with several events.</summary>
internal static class PayloadBlock
{
    /// <summary>Concatenates the payloads of <paramref name="items"/>.</summary>
    public static byte[] Concat<T>(IReadOnlyList<T> items, Func<T, ReadOnlyMemory<byte>> payloadOf)
    {
        var payloads = new byte[items.Sum(item => payloadOf(item).Length)];
        var at = 0;
        foreach (var item in items)
        {
            var payload = payloadOf(item);
            payload.CopyTo(payloads.AsMemory(at));
            at += payload.Length;
        }

        return payloads;
    }
}
